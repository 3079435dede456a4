/**
 * Detects differences between the configuration file and the ruleset in effect. The configured policy and nodes are
 * used only at bootstrap. Afterwards, only administrative requests change the ruleset.
 */

import type { Trouble } from "../messages/postgres_facts.js";
import { inForce } from "../ruleset/in_force.js";
import type { Policy } from "../ruleset/policy.js";
import { policyText } from "../ruleset/policy.js";
import type { NodeId, Ruleset, RulesetRecord } from "../ruleset/ruleset.js";
import { memberOf, PRIORITY_DEFAULT, priorityOf } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";

/** Formats a policy for a configuration file: JSON, which is valid YAML, without unnecessary quotes. */
export function policyWritten(policy: Policy): string {
  if (typeof policy === "string") return policy;
  return JSON.stringify(policy, inShort, 1)
    .replace(/"([A-Za-z_][\w.-]*)"/g, "$1")
    .replace(/\s+/g, " ");
}

function inShort(_: string, value: unknown): unknown {
  const isSpread = typeof value === "object" && value !== null && "spread" in value && "at_least" in value;
  return isSpread && value.spread === "zone" ? { zones: value.at_least } : value;
}

/** The attributes of a member, from a configuration file or a ruleset. */
export interface MemberWritten {
  readonly id: NodeId;
  readonly labels: Readonly<Record<string, string>>;
  readonly lead: boolean;
  readonly priority: number;
}

export function memberText({ labels, lead, priority }: MemberWritten): string {
  const places = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  if (places.length === 0) places.push("no labels");
  const ranks = priority === PRIORITY_DEFAULT ? [] : [`priority ${priority}`];
  return [...places.sort(), ...(lead ? [] : ["never leads"]), ...ranks].join(", ");
}

/** Describes the members whose configuration differs from the ruleset in effect; empty if there are none. */
export function membersThatDiffer(file: readonly MemberWritten[], rules: readonly MemberWritten[]): string {
  const differing = file.flatMap((node) => {
    const member = rules.find(({ id }) => id === node.id);
    if (member === undefined) return [];
    const [written, now] = [memberText(node), memberText(member)];
    return now === written ? [] : [`${node.id}: ${written} (in effect: ${now})`];
  });
  const more = differing.length > NAMED_MAX ? [`${differing.length - NAMED_MAX} more`] : [];
  return [...differing.slice(0, NAMED_MAX), ...more].join("; ");
}

const NAMED_MAX = 4;

const PUT_IN_FORCE =
  "run `quorate policy set FILE` to apply the configuration; if the file was corrected after the sidecar " +
  "started, restart the sidecar";

/**
 * Reports a configured policy or labels that are not in effect. This is a problem because the administrator may rely on
 * copies that do not exist.
 */
export function rulesIgnored({ config, volatile }: State): readonly Trouble[] {
  const rules = decidedRules(volatile.postgres.rulesets);
  if (rules === undefined) return NOTHING_IGNORED;
  const before = lastIgnored.get(config);
  if (before !== undefined && before.rules === rules) return before.troubles;
  const troubles = ignoredBy(config, rules);
  lastIgnored.set(config, { rules, troubles });
  return troubles;
}

/** The last result for each sidecar. The decided ruleset remains the same object even when new records repeat it. */
const lastIgnored = new WeakMap<State["config"], { readonly rules: Ruleset; readonly troubles: readonly Trouble[] }>();

const NOTHING_IGNORED: readonly Trouble[] = [];

function ignoredBy(config: State["config"], rules: Ruleset): readonly Trouble[] {
  const { initial } = config;
  const troubles: Trouble[] = [];
  if (policyText(rules.policy) !== policyText(initial.policy))
    troubles.push({
      code: "policy_ignored",
      text:
        `the configuration file has \`policy: ${policyWritten(initial.policy)}\`, but the policy in effect is ` +
        `${policyWritten(rules.policy)}`,
      next: PUT_IN_FORCE,
    });
  const members = rules.cohort.map((m) => ({ ...m, lead: m.eligible, priority: priorityOf(m) }));
  const written = initial.nodes.map((node) => ({
    ...node,
    lead: node.lead !== false && node.witness !== true,
    priority: priorityOf(node),
  }));
  // Maintenance mode is reported separately, by the node itself, because a different command ends it.
  const inMaintenance = written.filter((node) => {
    const member = members.find(({ id }) => id === node.id);
    return node.lead && member?.lead === false && memberText({ ...member, lead: true }) === memberText(node);
  });
  if (inMaintenance.some(({ id }) => id === config.self))
    troubles.push({
      code: "in_maintenance",
      text:
        `${config.self} is in maintenance mode: it is not eligible to be leader, although its configuration file ` +
        "allows it",
      next:
        `run \`quorate maintenance ${config.self} --end\` to make it eligible again, but not while \`quorate ` +
        `move\` is in progress`,
    });
  const differ = membersThatDiffer(
    written.filter((node) => !inMaintenance.includes(node)),
    members,
  );
  if (differ !== "")
    troubles.push({
      code: "members_ignored",
      text: `member settings in the configuration file differ from the ruleset in effect: ${differ}`,
      next: PUT_IN_FORCE,
    });
  return troubles;
}

function decidedRules(records: readonly RulesetRecord[]): Ruleset | undefined {
  const rules = inForce(records);
  return rules?.newestDecided === true ? rules.newest : undefined;
}

/** Logs the configuration that is not in effect, whenever the ruleset changes. */
export function noteConfigured(ctx: StepContext): void {
  const { rulesets } = ctx.postgres;
  const before = ctx.before.postgres.rulesets;
  if (rulesets === before) return;
  const [was, now] = [decidedRules(before), decidedRules(rulesets)];
  if (now === undefined || was === now || JSON.stringify(was) === JSON.stringify(now)) return;
  for (const { code, text, next } of rulesIgnored(ctx.state())) ctx.note("warn", code, `${text}. Hint: ${next}`);
  const named = ctx.config.initial.nodes.map(({ id }) => id);
  const unnamed = now.cohort.map(({ id }) => id).filter((id) => !named.includes(id));
  const extra = named.filter((id) => memberOf(now, id) === undefined);
  const differences = [
    ...(unnamed.length === 0 ? [] : [`omits ${unnamed.join(", ")}`]),
    ...(extra.length === 0 ? [] : [`lists non-members: ${extra.join(", ")} (use quorate join to add them)`]),
  ];
  if (differences.length > 0)
    ctx.note(
      "info",
      "members_differ",
      `cluster membership differs from the configuration file, which ${differences.join(" and ")}`,
    );
}
