/** A change of the rules before it is made: what each side of it needs and survives. */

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

/** While the rules change, the setting alone says what a commit needs: any so many of the followers that it names. */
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

/** A line for the rules of now, for the time of the change, and for the rules that are wanted. */
export function planText(plan: RulesPlan): string {
  const { before, joint, after } = planJson(plan);
  const row = (name: string, { policy, copies, commits_survive, failover_survives, setting }: PlanJson["before"]) => [
    ...[name, typeof policy === "string" ? policy : policyWritten(plan[name === "now" ? "before" : "after"].policy)],
    ...[`${copies}`, `any ${commits_survive}`, `any ${failover_survives}`, settingText(setting)],
  ];
  const head = [
    "rules",
    "policy",
    "copies",
    "followers lost, writes go on",
    "nodes lost, one can lead",
    "Postgres waits for",
  ];
  const meanwhile = [
    ...["meanwhile", "both", `${joint.copies ?? "-"}`],
    ...[joint.commits_survive === null ? "-" : `any ${joint.commits_survive}`],
    ...[`any ${joint.failover_survives}`, settingText(joint.setting)],
  ];
  const rows = [row("now", before), meanwhile, row("then", after)];
  const losses = lossLines(lossesOf(plan.after), plan.after.cohort.length);
  return [renderTable(head, rows), ...membersChanged(plan), "", renderFields(losses)].join("\n");
}

/** Without the term that each name has in the setting. */
function settingText(setting: Enforced | null): string {
  if (setting === null) return "cannot be enforced";
  return `${setting.names.replace(/"([^"@]+)@\d+"/g, "$1")}${setting.exact ? "" : " (stricter than the rules)"}`;
}

function membersChanged({ before, after }: RulesPlan): string[] {
  const was = new Map(before.cohort.map((member) => [member.id, memberText(memberJson(member))]));
  const is = new Map(after.cohort.map((member) => [member.id, memberText(memberJson(member))]));
  return [...new Set([...was.keys(), ...is.keys()])].sort().flatMap((id) => {
    const [old, now] = [was.get(id), is.get(id)];
    if (old === now) return [];
    return [`${id}: ${old ?? "no member"} -> ${now ?? "no member"}`];
  });
}

/** Sets that one line names: people do not read a longer list. */
const NAMED_MAX = 4;

/** `one node lost`, and what becomes of writes. */
/** What the losses of nodes and zones do to writes, in a line for each kind of loss. */
export function lossLines(losses: readonly Loss[], members: number): [string, string][] {
  const kinds = new Map<string, Loss[]>();
  for (const loss of losses) {
    // Two of two nodes are the whole cluster.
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
    [on, "writes go on"],
    [led, "writes go on if the leader is not among them, and no other can be elected"],
    [stalled, "writes stop"],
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
