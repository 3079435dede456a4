/** The plan of a ruleset change: the required replicas and tolerated failures before, during and after it. */

import type { PolicyJson } from "../../api/ruleset_schemas.js";
import type { Enforced } from "../../core/messages/informational.js";
import type { RulesPlan } from "../../core/messages/operators.js";
import { jointLossesLeft, type Loss, lossesOf, survivalOf } from "../../core/quorum/survival.js";
import { type Member, type NodeId, priorityOf, type Ruleset } from "../../core/ruleset/ruleset.js";
import { memberText, policyWritten } from "../../core/status/configured.js";
import { renderFields, renderTable } from "./render.js";

type PlanJson = NonNullable<PolicyJson["plan"]>;

export function planJson({ before, after, enforced }: RulesPlan): PlanJson {
  return {
    before: rulesJson(before, enforced.before),
    joint: {
      ...neededBy(enforced.joint),
      failover_survives: jointLossesLeft([before, after], membersOf(before, after)),
      setting: settingJson(enforced.joint),
    },
    after: rulesJson(after, enforced.after),
  };
}

function membersOf(...rulesets: readonly Ruleset[]): NodeId[] {
  return [...new Set(rulesets.flatMap(({ cohort }) => cohort.map(({ id }) => id)))];
}

function rulesJson(ruleset: Ruleset, setting: Enforced | null): PlanJson["before"] {
  const { copies, followers, nodes } = survivalOf(ruleset);
  return {
    policy: typeof ruleset.policy === "string" ? ruleset.policy : { ...ruleset.policy },
    members: ruleset.cohort.map(memberJson),
    copies,
    commits_survive: followers,
    failover_survives: nodes,
    setting: settingJson(setting),
  };
}

/** During a change, the requirement is derived from `synchronous_standby_names`: any N of the listed standbys. */
function neededBy(setting: Enforced | null): Pick<PlanJson["joint"], "copies" | "commits_survive"> {
  const needed = Number(/^ANY (\d+) /.exec(setting?.names ?? "")?.[1]);
  if (setting === null || Number.isNaN(needed)) return { copies: null, commits_survive: null };
  return { copies: needed + 1, commits_survive: (setting.names.match(/"[^"]+"/g) ?? []).length - needed };
}

function settingJson(setting: Enforced | null): PlanJson["joint"]["setting"] {
  return setting === null ? null : { ...setting };
}

function memberJson(member: Member) {
  const { id, labels, eligible } = member;
  return { id, labels: { ...labels }, lead: eligible, priority: priorityOf(member) };
}

/** Formats a table with one row each for the current ruleset, the transition and the new ruleset. */
export function planText(plan: RulesPlan): string {
  const { before, joint, after } = planJson(plan);
  const row = (name: string, { policy, copies, commits_survive, failover_survives, setting }: PlanJson["before"]) => [
    ...[
      name,
      typeof policy === "string" ? policy : policyWritten(plan[name === "current" ? "before" : "after"].policy),
    ],
    ...[`${copies}`, `any ${commits_survive}`, `any ${failover_survives}`, settingText(setting)],
  ];
  const head = [
    "ruleset",
    "policy",
    "copies",
    "standby failures tolerated",
    "failover tolerates",
    "synchronous standbys",
  ];
  const meanwhile = [
    ...["transition", "both", `${joint.copies ?? "-"}`],
    ...[joint.commits_survive === null ? "-" : `any ${joint.commits_survive}`],
    ...[`any ${joint.failover_survives}`, settingText(joint.setting)],
  ];
  const rows = [row("current", before), meanwhile, row("new", after)];
  const losses = lossLines(lossesOf(plan.after), plan.after.cohort.length);
  return [renderTable(head, rows), ...membersChanged(plan), "", renderFields(losses)].join("\n");
}

/** Formats `synchronous_standby_names` without the term suffix of each name. */
function settingText(setting: Enforced | null): string {
  if (setting === null) return "cannot be enforced";
  return `${setting.names.replace(/"([^"@]+)@\d+"/g, "$1")}${setting.exact ? "" : " (stricter than the policy)"}`;
}

function membersChanged({ before, after }: RulesPlan): string[] {
  const was = new Map(before.cohort.map((member) => [member.id, memberText(memberJson(member))]));
  const is = new Map(after.cohort.map((member) => [member.id, memberText(memberJson(member))]));
  return [...new Set([...was.keys(), ...is.keys()])].sort().flatMap((id) => {
    const [old, now] = [was.get(id), is.get(id)];
    if (old === now) return [];
    return [`${id}: ${old ?? "not a member"} -> ${now ?? "not a member"}`];
  });
}

/** The maximum number of node sets listed in one line. */
const NAMED_MAX = 4;

/**
 * Describes the effect of node and zone failures on writes, with one line per kind of failure, such as `one node lost`.
 */
export function lossLines(losses: readonly Loss[], members: number): [string, string][] {
  const kinds = new Map<string, Loss[]>();
  for (const loss of losses) {
    // Skip the loss of the whole cluster.
    if (loss.lost.length === members) continue;
    const kind = loss.label === undefined ? NODES[loss.lost.length - 1] : `one ${loss.label.key} lost`;
    if (kind !== undefined) kinds.set(kind, [...(kinds.get(kind) ?? []), loss]);
  }
  return [...kinds].map(([kind, some]) => [kind, outcomeOf(some)]);
}

const NODES = ["one node lost", "two nodes lost"];

function outcomeOf(losses: readonly Loss[]): string {
  const on = losses.filter(({ elections }) => elections);
  const led = losses.filter(({ elections, commits }) => !elections && commits);
  const stalled = losses.filter(({ elections, commits }) => !elections && !commits);
  const all = [
    [on, "writes continue"],
    [led, "writes continue if the leader survives, but failover is impossible"],
    [stalled, "writes block"],
  ] as const;
  const [most, ...others] = [...all].filter(([some]) => some.length > 0).sort(([a], [b]) => b.length - a.length);
  if (most === undefined) return "";
  return [most[1], ...others.map(([some, what]) => `without ${named(some)}: ${what}`)].join("; ");
}

function named(losses: readonly Loss[]): string {
  const names = losses.map(({ lost, label }) =>
    label === undefined ? lost.join(" and ") : `${label.key} ${label.value}`,
  );
  const more = names.length - NAMED_MAX;
  return more > 0
    ? `${names.slice(0, NAMED_MAX).join(", ")} or ${more === 1 ? "one" : more} more`
    : names.join(", or ");
}
