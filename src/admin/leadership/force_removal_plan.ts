/** Checks the preconditions of a force-removal and determines which commits may be lost. Performs no I/O. */

import type { GiveUpJson } from "../../api/operation_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import { parseLsn } from "../../core/log/lsn.js";
import { rulesWithout } from "../../core/proposal/give_up.js";
import { kindsOf, setsThatPass } from "../../core/quorum/alike.js";
import { satisfied } from "../../core/quorum/policy.js";
import type { Policy } from "../../core/ruleset/policy.js";
import type { NodeId, Ruleset } from "../../core/ruleset/ruleset.js";
import { policyWritten } from "../../core/status/configured.js";
import { outlookText } from "../../core/status/outlook.js";
import { describeSets, rulesOf } from "../analysis/what_if.js";
import type { Answer } from "../sidecars/status_query.js";

type Refusal = NonNullable<GiveUpJson["refusal"]>;
type PlanJson = NonNullable<GiveUpJson["plan"]>;
type NodeJson = StatusJson["nodes"][number];

export interface GiveUpPlan {
  /** The specified nodes that are members. */
  readonly gone: readonly NodeId[];
  /** The remaining member with the most recent WAL. */
  readonly asked: NodeId;
  readonly rules: Ruleset;
  readonly json: PlanJson;
}

export type Planned =
  | { readonly ok: true; readonly plan: GiveUpPlan }
  | { readonly ok: false; readonly refusal: Refusal };

export interface Named {
  readonly nodes: readonly NodeId[];
  readonly policy: Policy | null;
  /** The members listed in the configuration file. */
  readonly configured: readonly NodeId[];
  /** Observers do not count toward the quorum, but one of them may have the most recent WAL. */
  readonly observers: readonly NodeId[];
}

/** @param answers from all configured nodes. At least one node that is not being removed must have responded. */
export function planGiveUp(answers: readonly Answer[], { nodes, policy, configured, observers }: Named): Planned {
  const told = answers
    .filter(({ id }) => !nodes.includes(id))
    .flatMap(({ status }) => (status === null ? [] : [status]));
  const heard = told.flatMap((status) => status.nodes).filter((node) => nodes.includes(node.id) && isThere(node));
  if (heard.length > 0)
    return refused(
      "not_gone",
      `cannot force-remove a running node: ${names(heard.map(({ id }) => id))}`,
      [],
      ONLY_GONE,
    );
  const left = answers.filter(({ id }) => !nodes.includes(id));
  const newest = newestLog(left, (node) => node.member !== false || observers.includes(node.id));
  const rules = newest === null ? null : rulesOf(newest.status);
  const [present] = rules ?? [];
  if (newest === null || rules === null || present === undefined)
    return refused(
      "no_cluster",
      "no responding node has a ruleset (members and durability policy)",
      [],
      "start a node that has the cluster's data",
    );
  const members = [...new Set(rules.flatMap(({ cohort }) => cohort.map(({ id }) => id)))].sort();
  const silent = [...new Set([...members, ...configured])].filter(
    (id) => !nodes.includes(id) && answers.find((answer) => answer.id === id)?.status == null,
  );
  if (silent.length > 0)
    return refused(
      "not_possible",
      `no response from ${names(silent)}, which would remain in the cluster`,
      silent,
      `start ${names(silent)}, or add any node that is also permanently lost to the command`,
    );
  const gone = members.filter((id) => nodes.includes(id));
  if (gone.length === 0)
    return refused(
      "target_unknown",
      `not a member: ${names(nodes)}; the members are ${members.join(", ")}`,
      [],
      ONLY_GONE,
    );
  const made = rulesWithout(
    present,
    gone.map((id) => ({ id, incarnation: "" })),
    policy,
  );
  if (!made.ok) return refused("invalid_ruleset", made.fault.reason, [], made.fault.nextStep);
  const remaining = made.ruleset.cohort.map(({ id }) => id);
  const asked = newestLog(left, ({ id }) => remaining.includes(id))?.id ?? newest.id;
  const json = {
    remaining,
    policy: written(made.ruleset.policy),
    lost_with: rules.flatMap((ruleset) => quorumsWithin(ruleset, gone)),
    newest: { node: newest.id, timeline: newest.node.timeline, flush_lsn: newest.node.flush_lsn },
    last_heard: gone.map((id) => lastHeard(told, id, newest.node)),
  };
  return { ok: true, plan: { gone, asked, rules: made.ruleset, json } };
}

const ONLY_GONE = "specify only members that are permanently lost";

function refused(code: string, reason: string, missing: readonly NodeId[], next_step: string): Planned {
  return { ok: false, refusal: { code, reason, missing: [...missing], next_step } };
}

/** A wiped node that runs under its old name is a new incarnation, so the former member still counts as lost. */
function isThere({ reachable, member }: NodeJson): boolean {
  return reachable && member !== false;
}

function written(policy: Policy): PlanJson["policy"] {
  return typeof policy === "string" ? policy : { ...policy };
}

interface Newest {
  readonly id: NodeId;
  readonly status: StatusJson;
  readonly node: NodeJson;
}

function newestLog(answers: readonly Answer[], counts: (node: NodeJson) => boolean): Newest | null {
  const logs = answers.flatMap(({ id, status }) => {
    const node = status?.nodes.find((one) => one.id === id);
    return status == null || node === undefined || !counts(node) || status.ruleset === null
      ? []
      : [{ id, status, node }];
  });
  return logs.reduce<Newest | null>((a, b) => (a !== null && !isNewer(b.node, a.node) ? a : b), null);
}

function isNewer(a: Pick<NodeJson, "timeline" | "flush_lsn">, b: Pick<NodeJson, "timeline" | "flush_lsn">): boolean {
  const [timelines, lsns] = [(a.timeline ?? 0) - (b.timeline ?? 0), lsnOf(a) - lsnOf(b)];
  return timelines > 0 || (timelines === 0 && lsns > 0n);
}

function lsnOf({ flush_lsn }: Pick<NodeJson, "flush_lsn">): bigint {
  return flush_lsn === null ? 0n : parseLsn(flush_lsn);
}

/** The minimal sets of removed nodes that form a quorum, and so may hold the only copies of an acknowledged commit. */
function quorumsWithin(ruleset: Ruleset, gone: readonly NodeId[]): NodeId[][] {
  const leaders = ruleset.cohort.filter(({ id, eligible }) => eligible && gone.includes(id)).map(({ id }) => id);
  return setsThatPass("smallest", kindsOf([ruleset], gone), (set) =>
    leaders.some((leader) => set.includes(leader) && satisfied(ruleset, leader, new Set(set))),
  );
}

/** The last WAL position of a lost node, as recorded by the responding nodes. */
function lastHeard(told: readonly StatusJson[], id: NodeId, newest: NodeJson): PlanJson["last_heard"][number] {
  const seen = told.flatMap(({ nodes }) => nodes).filter((node) => node.id === id && node.flush_lsn !== null);
  const last = seen.reduce<NodeJson | null>((a, b) => (a !== null && !isNewer(b, a) ? a : b), null);
  if (last === null) return { node: id, timeline: null, flush_lsn: null, seen_age_ms: null, ahead_bytes: null };
  const { timeline, flush_lsn, seen_age_ms } = last;
  const ahead = timeline === newest.timeline ? lsnOf(last) - lsnOf(newest) : null;
  return {
    node: id,
    timeline,
    flush_lsn,
    seen_age_ms,
    ahead_bytes: ahead === null ? null : Math.max(0, Number(ahead)),
  };
}

export function planText({ gone, rules, json }: GiveUpPlan): string {
  const { remaining, lost_with, newest, last_heard } = json;
  const left = remaining.length === 1 ? `${remaining[0]} continues alone` : `${names(remaining)} continue`;
  return [
    `${names(gone)} will be removed permanently, and ${left} with the policy ${policyWritten(rules.policy)}: ` +
      `${outlookText(rules)}`,
    lost_with.length === 0
      ? "no data loss: every acknowledged commit is on a remaining node"
      : "possible data loss: acknowledged commits that no remaining node has will be lost. A commit could be " +
        `acknowledged by ${describeSets(lost_with)} alone`,
    `most recent remaining WAL: ${newest.node}, timeline ${newest.timeline ?? "?"}, up to ` +
      `${newest.flush_lsn ?? "?"}${remaining.includes(newest.node) ? "" : " (an observer: the next leader fetches the WAL from it)"}`,
    ...last_heard.map(heardText),
  ].join("\n");
}

function heardText({ node, timeline, flush_lsn, seen_age_ms, ahead_bytes }: PlanJson["last_heard"][number]): string {
  if (flush_lsn === null) return `${node}: last WAL position is unknown to all responding nodes`;
  const age = seen_age_ms === null ? "some time" : `${Math.round(seen_age_ms / 1000)} s`;
  const more =
    ahead_bytes === null
      ? `on timeline ${timeline}`
      : ahead_bytes === 0
        ? "not ahead of the remaining WAL"
        : `${ahead_bytes} bytes ahead of the remaining WAL`;
  return `${node}: last contact ${age} ago, at ${flush_lsn}, ${more}; any later writes are unknown`;
}

function names(ids: readonly NodeId[]): string {
  return [...new Set(ids)].join(" and ");
}
