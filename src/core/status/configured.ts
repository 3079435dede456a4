/**
 * What the configuration file says and the rules in force do not. A cluster is founded with the policy and the nodes of
 * its files. From then on only orders change its rules.
 */

import type { Trouble } from "../messages/postgres_facts.js";
import { inForce } from "../ruleset/in_force.js";
import type { Policy } from "../ruleset/policy.js";
import { policyText } from "../ruleset/policy.js";
import type { NodeId, Ruleset, RulesetRecord } from "../ruleset/ruleset.js";
import { memberOf, PRIORITY_DEFAULT, priorityOf } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";

/** A policy as it stands in the file: YAML takes JSON, and reads better with fewer quotes. */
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

/** What a file or the rules say of a member, in a few words. */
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

/** The members of which a file says something else than the rules in force; empty if there are none. */
export function membersThatDiffer(file: readonly MemberWritten[], rules: readonly MemberWritten[]): string {
  const differing = file.flatMap((node) => {
    const member = rules.find(({ id }) => id === node.id);
    if (member === undefined) return [];
    const [written, now] = [memberText(node), memberText(member)];
    return now === written ? [] : [`${node.id}: ${written} (in force: ${now})`];
  });
  const more = differing.length > NAMED_MAX ? [`${differing.length - NAMED_MAX} more`] : [];
  return [...differing.slice(0, NAMED_MAX), ...more].join("; ");
}

const NAMED_MAX = 4;

const PUT_IN_FORCE =
  "`quorate policy set FILE` puts the rules of a file in force; if the file was mended since the sidecar started, restart the sidecar";

/** An administrator who writes another policy or other labels believes in copies that are not made: that is a trouble. */
export function rulesIgnored({ config, volatile }: State): readonly Trouble[] {
  const rules = decidedRules(volatile.postgres.rulesets);
  if (rules === undefined) return NOTHING_IGNORED;
  const before = lastIgnored.get(config);
  if (before !== undefined && before.rules === rules) return before.troubles;
  const troubles = ignoredBy(config, rules);
  lastIgnored.set(config, { rules, troubles });
  return troubles;
}

/** The last result of each sidecar: the decided rules stay the same object, also when new records repeat them. */
const lastIgnored = new WeakMap<State["config"], { readonly rules: Ruleset; readonly troubles: readonly Trouble[] }>();

const NOTHING_IGNORED: readonly Trouble[] = [];

function ignoredBy(config: State["config"], rules: Ruleset): readonly Trouble[] {
  const { initial } = config;
  const troubles: Trouble[] = [];
  if (policyText(rules.policy) !== policyText(initial.policy))
    troubles.push({
      code: "policy_ignored",
      text: `its file says \`policy: ${policyWritten(initial.policy)}\`, but the policy in force is ${policyWritten(rules.policy)}`,
      next: PUT_IN_FORCE,
    });
  const members = rules.cohort.map((m) => ({ ...m, lead: m.eligible, priority: priorityOf(m) }));
  const written = initial.nodes.map((node) => ({
    ...node,
    lead: node.lead !== false && node.witness !== true,
    priority: priorityOf(node),
  }));
  // The node itself tells of it: the order that ends it differs from the one that puts a file in force.
  const inMaintenance = written.filter((node) => {
    const member = members.find(({ id }) => id === node.id);
    return node.lead && member?.lead === false && memberText({ ...member, lead: true }) === memberText(node);
  });
  if (inMaintenance.some(({ id }) => id === config.self))
    troubles.push({
      code: "in_maintenance",
      text: `${config.self} does not lead, as for a maintenance, although its file lets it`,
      next: `\`quorate maintenance ${config.self} --end\` lets it lead again; leave it as it is while \`quorate move\` is under way`,
    });
  const differ = membersThatDiffer(
    written.filter((node) => !inMaintenance.includes(node)),
    members,
  );
  if (differ !== "")
    troubles.push({
      code: "members_ignored",
      text: `its file says other things of members than the rules in force: ${differ}`,
      next: PUT_IN_FORCE,
    });
  return troubles;
}

function decidedRules(records: readonly RulesetRecord[]): Ruleset | undefined {
  const rules = inForce(records);
  return rules?.newestDecided === true ? rules.newest : undefined;
}

/** Logs what the file says in vain, whenever the rules change. */
export function noteConfigured(ctx: StepContext): void {
  const { rulesets } = ctx.postgres;
  const before = ctx.before.postgres.rulesets;
  if (rulesets === before) return;
  const [was, now] = [decidedRules(before), decidedRules(rulesets)];
  if (now === undefined || was === now || JSON.stringify(was) === JSON.stringify(now)) return;
  for (const { code, text, next } of rulesIgnored(ctx.state())) ctx.note("warn", code, `${text}; next: ${next}`);
  const named = ctx.config.initial.nodes.map(({ id }) => id);
  const unnamed = now.cohort.map(({ id }) => id).filter((id) => !named.includes(id));
  const extra = named.filter((id) => memberOf(now, id) === undefined);
  const differences = [
    ...(unnamed.length === 0 ? [] : [`does not name ${unnamed.join(", ")}`]),
    ...(extra.length === 0 ? [] : [`names ${extra.join(", ")}, no member (quorate join would make it one)`]),
  ];
  if (differences.length > 0)
    ctx.note("info", "members_differ", `the members are not those of its file, which ${differences.join(" and ")}`);
}
