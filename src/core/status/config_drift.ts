/**
 * Detects differences between the configuration file and the ruleset in effect. The configured policy and nodes are
 * used only at bootstrap. Afterwards, only administrative requests change the ruleset.
 */

import { withHint } from "../failure.js";
import type { Problem } from "../messages/postgres_facts.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { hasOwnEligibility, regionSettingsOf } from "../ruleset/home.js";
import type { Policy } from "../ruleset/policy.js";
import { policyText } from "../ruleset/policy.js";
import type { NodeId, RegionSettings, Ruleset, RulesetRecord } from "../ruleset/ruleset.js";
import { memberOf, PRIORITY_DEFAULT, priorityOf } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";

/** Formats a policy for a configuration file: JSON, which is valid YAML, without unnecessary quotes. */
export function formatPolicyYaml(policy: Policy): string {
  if (typeof policy === "string") return policy;
  return JSON.stringify(policy, abbreviateZones, 1)
    .replace(/"([A-Za-z_][\w.-]*)"/g, "$1")
    .replace(/\s+/g, " ");
}

function abbreviateZones(_: string, value: unknown): unknown {
  const isSpread = typeof value === "object" && value !== null && "spread" in value && "at_least" in value;
  return isSpread && value.spread === "zone" ? { zones: value.at_least } : value;
}

/** The attributes of a member, from a configuration file or a ruleset. */
export interface MemberSettings {
  readonly id: NodeId;
  readonly labels: Readonly<Record<string, string>>;
  readonly lead: boolean;
  readonly priority: number;
}

/**
 * With automatic membership, marks a member that is ineligible because of `lead: false`. Only such a member is made
 * eligible again: any other was made ineligible by `quorate maintenance` or an online migration, and must stay so.
 */
export const LEAD_LABEL = "quorate.lead";

export function formatMemberSettings({ labels, lead, priority }: MemberSettings): string {
  const labelTexts = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  if (labelTexts.length === 0) labelTexts.push("no labels");
  const ranks = priority === PRIORITY_DEFAULT ? [] : [`priority ${priority}`];
  return [...labelTexts.sort(), ...(lead ? [] : ["never leads"]), ...ranks].join(", ");
}

/** Describes the members whose configuration differs from the ruleset in effect; empty if there are none. */
export function describeMemberDifferences(file: readonly MemberSettings[], rules: readonly MemberSettings[]): string {
  const differing = file.flatMap((node) => {
    const member = rules.find(({ id }) => id === node.id);
    if (member === undefined) return [];
    const [configured, now] = [formatMemberSettings(node), formatMemberSettings(member)];
    return now === configured ? [] : [`${node.id}: ${configured} (in effect: ${now})`];
  });
  const more = differing.length > LISTED_MAX ? [`${differing.length - LISTED_MAX} more`] : [];
  return [...differing.slice(0, LISTED_MAX), ...more].join("; ");
}

const LISTED_MAX = 4;

/** Null if the section `regions` is in effect. Another home is no difference, because the file's is the initial one. */
export function describeRegionsDifference(
  file: RegionSettings | undefined,
  rules: RegionSettings | null,
): string | null {
  if (file?.failover === rules?.failover) return null;
  const configured = file === undefined ? "no section `regions`" : `\`regions\` with ${file.failover} failover`;
  const now = rules === null ? "no home region" : `home region ${rules.home} with ${rules.failover} failover`;
  return `has ${configured}, but the cluster has ${now}`;
}

const APPLY_HINT =
  "run `quorate policy set FILE` to apply the configuration; if the file was corrected after the sidecar " +
  "started, restart the sidecar";

/**
 * Reports a configured policy or labels that are not in effect. This is a problem because the administrator may rely on
 * copies that do not exist.
 */
export function configDriftProblems({ config, volatile }: State): readonly Problem[] {
  const rules = decidedRuleset(volatile.postgres.rulesets);
  if (rules === undefined) return NO_PROBLEMS;
  const before = driftCache.get(config);
  if (before !== undefined && before.rules === rules) return before.problems;
  // With automatic membership, the leader's sidecar reports what it has not applied yet.
  const isManual = config.automatic?.membership !== true;
  const problems = detectDrift(config, rules).filter(({ code }) => isManual || code === "in_maintenance");
  driftCache.set(config, { rules, problems });
  return problems;
}

/** The last result for each sidecar. The decided ruleset remains the same object even when new records repeat it. */
const driftCache = new WeakMap<State["config"], { readonly rules: Ruleset; readonly problems: readonly Problem[] }>();

const NO_PROBLEMS: readonly Problem[] = [];

function detectDrift(config: State["config"], rules: Ruleset): readonly Problem[] {
  const { initial } = config;
  const problems: Problem[] = [];
  if (policyText(rules.policy) !== policyText(initial.policy))
    problems.push({
      code: "policy_ignored",
      text:
        `the configuration file has \`policy: ${formatPolicyYaml(initial.policy)}\`, but the policy in effect is ` +
        `${formatPolicyYaml(rules.policy)}`,
      next: APPLY_HINT,
    });
  const regions = describeRegionsDifference(initial.regions, regionSettingsOf(rules));
  if (regions !== null)
    problems.push({ code: "policy_ignored", text: `the configuration file ${regions}`, next: APPLY_HINT });
  const members = rules.members.map((m) => ({ ...m, lead: hasOwnEligibility(m), priority: priorityOf(m) }));
  const configured = initial.nodes.map((node) => ({
    ...node,
    lead: node.lead !== false && node.witness !== true,
    priority: priorityOf(node),
  }));
  // Maintenance mode is reported separately, by the node itself, because a different command ends it.
  const inMaintenance = configured.filter((node) => {
    const member = members.find(({ id }) => id === node.id);
    if (!node.lead || member?.lead !== false) return false;
    if (config.automatic?.membership === true) return !Object.hasOwn(member.labels, LEAD_LABEL);
    return formatMemberSettings({ ...member, lead: true }) === formatMemberSettings(node);
  });
  if (inMaintenance.some(({ id }) => id === config.self))
    problems.push({
      code: "in_maintenance",
      text:
        `${config.self} is in maintenance mode: it is not eligible to be leader, although its configuration file ` +
        "allows it",
      next:
        `run \`quorate maintenance ${config.self} --end\` to make it eligible again, but not while \`quorate ` +
        `migrate\` is in progress`,
    });
  const differ = describeMemberDifferences(
    configured.filter((node) => !inMaintenance.includes(node)),
    members,
  );
  if (differ !== "")
    problems.push({
      code: "members_ignored",
      text: `member settings in the configuration file differ from the ruleset in effect: ${differ}`,
      next: APPLY_HINT,
    });
  return problems;
}

function decidedRuleset(records: readonly RulesetRecord[]): Ruleset | undefined {
  const rules = effectiveRulesetsOf(records);
  return rules?.newestDecided === true ? rules.newest : undefined;
}

/** Logs the configuration that is not in effect, whenever the ruleset changes. */
export function logConfigDrift(ctx: StepContext): void {
  const { rulesets } = ctx.postgres;
  const before = ctx.before.postgres.rulesets;
  if (rulesets === before) return;
  const [was, now] = [decidedRuleset(before), decidedRuleset(rulesets)];
  if (now === undefined || was === now || JSON.stringify(was) === JSON.stringify(now)) return;
  for (const { code, text, next } of configDriftProblems(ctx.state()))
    ctx.logEvent("warn", code, withHint(text, next, "open"));
  if (ctx.config.automatic?.membership === true) return;
  const named = ctx.config.initial.nodes.map(({ id }) => id);
  const omitted = now.members.map(({ id }) => id).filter((id) => !named.includes(id));
  const extra = named.filter((id) => memberOf(now, id) === undefined);
  const differences = [
    ...(omitted.length === 0 ? [] : [`omits ${omitted.join(", ")}`]),
    ...(extra.length === 0 ? [] : [`lists non-members: ${extra.join(", ")} (use quorate join to add them)`]),
  ];
  if (differences.length > 0)
    ctx.logEvent(
      "info",
      "members_differ",
      `cluster membership differs from the configuration file, which ${differences.join(" and ")}`,
    );
}
