/** The plan of a ruleset change: the required replicas and tolerated failures before, during and after it. */

import { renderFields, renderTable } from "../../cli/output/render.js";
import type { RulesetChangePlan } from "../../core/messages/admin_requests.js";
import type { EnforcedSetting } from "../../core/messages/informational.js";
import {
  type FailureScenario,
  failureScenarios,
  faultToleranceOf,
  jointToleratedFailures,
} from "../../core/quorum/fault_tolerance.js";
import { regionSettingsOf } from "../../core/ruleset/home.js";
import { type Member, type NodeId, priorityOf, type Ruleset } from "../../core/ruleset/ruleset.js";
import { formatMemberSettings, formatPolicyYaml } from "../../core/status/config_drift.js";
import { homeJson } from "../../json_output/home_json.js";
import type { PolicyJson } from "../../json_output/membership.js";

type PlanJson = NonNullable<PolicyJson["plan"]>;

export function planJson({ before, after, enforced }: RulesetChangePlan): PlanJson {
  return {
    before: rulesetJson(before, enforced.before),
    joint: {
      ...commitRequirement(enforced.joint),
      failover_survives: jointToleratedFailures([before, after], membersOf(before, after)),
      setting: settingJson(enforced.joint),
    },
    after: rulesetJson(after, enforced.after),
  };
}

function membersOf(...rulesets: readonly Ruleset[]): NodeId[] {
  return [...new Set(rulesets.flatMap(({ members }) => members.map(({ id }) => id)))];
}

function rulesetJson(ruleset: Ruleset, setting: EnforcedSetting | null): PlanJson["before"] {
  const { copies, followers, nodes } = faultToleranceOf(ruleset);
  return {
    policy: typeof ruleset.policy === "string" ? ruleset.policy : { ...ruleset.policy },
    ...homeJson(ruleset),
    members: ruleset.members.map(memberJson),
    copies,
    commits_survive: followers,
    failover_survives: nodes,
    setting: settingJson(setting),
  };
}

/** During a change, the requirement is derived from `synchronous_standby_names`: any N of the listed standbys. */
function commitRequirement(setting: EnforcedSetting | null): Pick<PlanJson["joint"], "copies" | "commits_survive"> {
  const needed = Number(/^ANY (\d+) /.exec(setting?.names ?? "")?.[1]);
  if (setting === null || Number.isNaN(needed)) return { copies: null, commits_survive: null };
  return { copies: needed + 1, commits_survive: (setting.names.match(/"[^"]+"/g) ?? []).length - needed };
}

function settingJson(setting: EnforcedSetting | null): PlanJson["joint"]["setting"] {
  return setting === null ? null : { ...setting };
}

function memberJson(member: Member) {
  const { id, labels, eligible } = member;
  return { id, labels: { ...labels }, lead: eligible, priority: priorityOf(member) };
}

/** Formats a table with one row each for the current ruleset, the transition and the new ruleset. */
export function planText(plan: RulesetChangePlan): string {
  const { before, joint, after } = planJson(plan);
  const row = (name: string, { policy, copies, commits_survive, failover_survives, setting }: PlanJson["before"]) => [
    ...[
      name,
      typeof policy === "string" ? policy : formatPolicyYaml(plan[name === "current" ? "before" : "after"].policy),
    ],
    ...[`${copies}`, failuresText(commits_survive), failuresText(failover_survives), settingText(setting)],
  ];
  const head = [
    "ruleset",
    "policy",
    "copies",
    "standby failures tolerated",
    "failover tolerates",
    "synchronous standbys",
  ];
  const transition = [
    ...["transition", "both", `${joint.copies ?? "-"}`],
    ...[joint.commits_survive === null ? "-" : failuresText(joint.commits_survive)],
    ...[failuresText(joint.failover_survives), settingText(joint.setting)],
  ];
  const rows = [row("current", before), transition, row("new", after)];
  const losses = lossLines(failureScenarios(plan.after), plan.after.members.length);
  return [renderTable(head, rows), ...homeChanged(plan), ...membersChanged(plan), "", renderFields(losses)].join("\n");
}

/** Formats `synchronous_standby_names` without the term suffix of each name. */
function settingText(setting: EnforcedSetting | null): string {
  if (setting === null) return "cannot be enforced";
  return `${setting.names.replace(/"([^"@]+)@\d+"/g, "$1")}${setting.exact ? "" : " (stricter than the policy)"}`;
}

function homeChanged({ before, after }: RulesetChangePlan): string[] {
  const [was, is] = [before, after]
    .map(regionSettingsOf)
    .map((regions) => (regions === null ? "none" : `${regions.home} with ${regions.failover} failover`));
  return was === is ? [] : [`home region: ${was} -> ${is}`];
}

function membersChanged({ before, after }: RulesetChangePlan): string[] {
  const was = new Map(before.members.map((member) => [member.id, formatMemberSettings(memberJson(member))]));
  const is = new Map(after.members.map((member) => [member.id, formatMemberSettings(memberJson(member))]));
  return [...new Set([...was.keys(), ...is.keys()])].sort().flatMap((id) => {
    const [old, now] = [was.get(id), is.get(id)];
    if (old === now) return [];
    return [`${id}: ${old ?? "not a member"} -> ${now ?? "not a member"}`];
  });
}

/** The maximum number of node sets listed in one line. */
const MAX_LISTED_SETS = 4;

/**
 * Describes the effect of node and zone failures on writes, with one line per kind of failure, such as `one node lost`.
 */
export function lossLines(losses: readonly FailureScenario[], members: number): [string, string][] {
  const kinds = new Map<string, FailureScenario[]>();
  for (const loss of losses) {
    // Skip the loss of the whole cluster.
    if (loss.lost.length === members) continue;
    const kind = loss.label === undefined ? NODES[loss.lost.length - 1] : `one ${loss.label.key} lost`;
    if (kind !== undefined) kinds.set(kind, [...(kinds.get(kind) ?? []), loss]);
  }
  return [...kinds].map(([kind, group]) => [kind, outcomeOf(group)]);
}

const NODES = ["one node lost", "two nodes lost"];

function outcomeOf(losses: readonly FailureScenario[]): string {
  const tolerated = losses.filter(({ elections }) => elections);
  const withoutFailover = losses.filter(({ elections, commits }) => !elections && commits);
  const stalled = losses.filter(({ elections, commits }) => !elections && !commits);
  const all = [
    [tolerated, "writes continue"],
    [withoutFailover, "writes continue if the leader survives, but failover is impossible"],
    [stalled, "writes block"],
  ] as const;
  const [most, ...others] = [...all].filter(([group]) => group.length > 0).sort(([a], [b]) => b.length - a.length);
  if (most === undefined) return "";
  return [most[1], ...others.map(([group, what]) => `without ${listLosses(group)}: ${what}`)].join("; ");
}

function listLosses(losses: readonly FailureScenario[]): string {
  const names = losses.map(({ lost, label }) =>
    label === undefined ? lost.join(" and ") : `${label.key} ${label.value}`,
  );
  const more = names.length - MAX_LISTED_SETS;
  return more > 0
    ? `${names.slice(0, MAX_LISTED_SETS).join(", ")} or ${more === 1 ? "one" : more} more`
    : names.join(", or ");
}

function failuresText(count: number): string {
  return count === 0 ? "none" : `any ${count}`;
}
