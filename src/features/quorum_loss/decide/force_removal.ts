/** Checks the preconditions of a force-removal and determines which commits may be lost. Performs no I/O. */

import { rulesetsFromStatus } from "../../../admin_client/analysis/what_if.js";
import { newRefusal } from "../../../admin_client/refusal.js";
import type { StatusResponse } from "../../../admin_client/sidecars/status_query.js";
import { buildRemainingRuleset } from "../../../core/proposal/force_remove.js";
import { equivalenceClasses, findExtremalSets } from "../../../core/quorum/equivalence_classes.js";
import { satisfied } from "../../../core/quorum/policy.js";
import type { Policy } from "../../../core/ruleset/policy.js";
import type { NodeId, Ruleset } from "../../../core/ruleset/ruleset.js";
import { parseLsn } from "../../../core/wal/lsn.js";
import type { Refusal } from "../../../json_output/operation_schemas.js";
import type { StatusJson } from "../../../json_output/schemas.js";
import type { ForceRemovalJson } from "../schema.js";

export type PlanJson = NonNullable<ForceRemovalJson["plan"]>;
type NodeJson = StatusJson["nodes"][number];

export interface ForceRemovalPlan {
  /** The specified nodes that are members. */
  readonly gone: readonly NodeId[];
  /** The remaining member with the most recent WAL. */
  readonly asked: NodeId;
  /** The remaining members on the newest timeline. Others may have commits that an earlier failover discarded. */
  readonly onNewestTimeline: readonly NodeId[];
  readonly ruleset: Ruleset;
  readonly json: PlanJson;
}

export type PlanResult =
  { readonly ok: true; readonly plan: ForceRemovalPlan } | { readonly ok: false; readonly refusal: Refusal };

export interface PlanInput {
  readonly nodes: readonly NodeId[];
  readonly policy: Policy | null;
  /** The members listed in the configuration file. */
  readonly configured: readonly NodeId[];
  /** Observers do not count toward the quorum, but one of them may have the most recent WAL. */
  readonly observers: readonly NodeId[];
}

/** @param responses from all configured nodes. At least one node that is not being removed must have responded. */
export function planForceRemoval(
  responses: readonly StatusResponse[],
  { nodes, policy, configured, observers }: PlanInput,
): PlanResult {
  const statuses = responses
    .filter(({ id }) => !nodes.includes(id))
    .flatMap(({ status }) => (status === null ? [] : [status]));
  const running = checkNamedNodes(responses, nodes, []);
  if (running !== null) return { ok: false, refusal: running };
  const stranded = [...new Set(statuses.flatMap(({ blocked }) => blocked?.stranded ?? []))];
  const left = responses.filter(({ id }) => !nodes.includes(id) && !stranded.includes(id));
  const newest = nodeWithNewestWal(left, (node) => node.member !== false || observers.includes(node.id));
  const rulesets = newest === null ? null : rulesetsFromStatus(newest.status);
  const [present] = rulesets ?? [];
  if (newest === null || rulesets === null || present === undefined)
    return refused(
      "no_cluster",
      "no responding node has a ruleset (members and durability policy)",
      [],
      "if a node has a data directory, start its sidecar and run quorate force-remove --keep NODE; otherwise restore a backup",
    );
  const strandedRulesets = responses.flatMap(({ id, status }) =>
    status !== null && stranded.includes(id) ? (rulesetsFromStatus(status) ?? []) : [],
  );
  const members = [
    ...new Set([...rulesets, ...strandedRulesets].flatMap(({ members }) => members.map(({ id }) => id))),
  ].sort();
  const unresponsive = checkNamedNodes(responses, nodes, [...members, ...configured]);
  if (unresponsive !== null) return { ok: false, refusal: unresponsive };
  const gone = members.filter((id) => nodes.includes(id));
  if (gone.length === 0)
    return refused(
      "target_unknown",
      `not a member: ${joinNames(nodes)}; the members are ${members.join(", ")}`,
      [],
      ONLY_LOST_HINT,
    );
  const reduced = buildRemainingRuleset(
    present,
    gone.map((id) => ({ id, incarnation: "" })),
    policy,
  );
  if (!reduced.ok) return refused("invalid_ruleset", reduced.fault.reason, [], reduced.fault.nextStep);
  const remaining = reduced.ruleset.members.map(({ id }) => id);
  const asked = nodeWithNewestWal(left, ({ id }) => remaining.includes(id))?.id ?? newest.id;
  const json = {
    remaining,
    policy: policyToJson(reduced.ruleset.policy),
    ...lossOf(statuses, [...rulesets, ...strandedRulesets], [...gone, ...stranded, ...nonVoters(left, remaining)]),
    ...(stranded.length === 0 ? {} : { stranded }),
    newest: { node: newest.id, timeline: newest.node.timeline, flush_lsn: newest.node.flush_lsn },
    last_heard: gone.map((id) => lastKnownPosition(statuses, id, newest.node)),
  };
  const onNewestTimeline = remaining.filter(
    (id) => nodeWithNewestWal(left, (node) => node.id === id)?.node.timeline === newest.node.timeline,
  );
  return { ok: true, plan: { gone, asked, onNewestTimeline, ruleset: reduced.ruleset, json } };
}

/** Refuses unless the named nodes are down, and all other members respond. */
export function checkNamedNodes(
  responses: readonly StatusResponse[],
  nodes: readonly NodeId[],
  members: readonly NodeId[],
): Refusal | null {
  const running = responses
    .flatMap(({ id, status }) => (nodes.includes(id) ? [] : (status?.nodes ?? [])))
    .filter((node) => nodes.includes(node.id) && isRunningMember(node));
  if (running.length > 0)
    return newRefusal(
      "not_gone",
      `cannot force-remove a running node: ${joinNames(running.map(({ id }) => id))}`,
      ONLY_LOST_HINT,
    );
  const unresponsive = [...new Set(members)].filter(
    (id) => !nodes.includes(id) && responses.find((response) => response.id === id)?.status == null,
  );
  if (unresponsive.length === 0) return null;
  return newRefusal(
    "not_possible",
    `no response from ${joinNames(unresponsive)}, which would remain in the cluster`,
    `start ${joinNames(unresponsive)}, or add any node that is also permanently lost to the command`,
    unresponsive,
  );
}

/** A member that does not vote, as after damage to its WAL, may lack commits that it has acknowledged. */
function nonVoters(responses: readonly StatusResponse[], members: readonly NodeId[]): NodeId[] {
  return responses
    .filter(({ id, status }) => members.includes(id) && !status?.nodes.some((node) => node.id === id && node.voter))
    .map(({ id }) => id);
}

function lossOf(statuses: readonly StatusJson[], rulesets: readonly Ruleset[], lost: NodeId[]) {
  if (statuses.some(({ blocked }) => blocked?.code === "commits_missing"))
    return { lost_with: [lost], commits_missing: true };
  return { lost_with: uniqueSets(rulesets.flatMap((ruleset) => quorumsWithin(ruleset, lost))) };
}

const ONLY_LOST_HINT = "specify only members that are permanently lost";

function refused(code: string, reason: string, missing: readonly NodeId[], next_step: string): PlanResult {
  return { ok: false, refusal: newRefusal(code, reason, next_step, missing) };
}

/** A wiped node that runs under its old name is a new incarnation, so the former member still counts as lost. */
function isRunningMember({ reachable, member }: NodeJson): boolean {
  return reachable && member !== false;
}

function policyToJson(policy: Policy): PlanJson["policy"] {
  return typeof policy === "string" ? policy : { ...policy };
}

interface WalHolder {
  readonly id: NodeId;
  readonly status: StatusJson;
  readonly node: NodeJson;
}

function nodeWithNewestWal(
  responses: readonly StatusResponse[],
  counts: (node: NodeJson) => boolean,
): WalHolder | null {
  const holders = responses.flatMap(({ id, status }) => {
    const node = status?.nodes.find((entry) => entry.id === id);
    return status == null || node === undefined || !counts(node) || status.ruleset === null
      ? []
      : [{ id, status, node }];
  });
  return holders.reduce<WalHolder | null>((a, b) => (a !== null && !isNewer(b.node, a.node) ? a : b), null);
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
  const leaders = ruleset.members.filter(({ id, eligible }) => eligible && gone.includes(id)).map(({ id }) => id);
  return findExtremalSets("smallest", equivalenceClasses([ruleset], gone), (set) =>
    leaders.some((leader) => set.includes(leader) && satisfied(ruleset, leader, new Set(set))),
  );
}

function uniqueSets(sets: readonly NodeId[][]): NodeId[][] {
  return [...new Map(sets.map((set) => [set.join(), set])).values()];
}

/** The last WAL position of a lost node, as recorded by the responding nodes. */
function lastKnownPosition(
  statuses: readonly StatusJson[],
  id: NodeId,
  newest: NodeJson,
): PlanJson["last_heard"][number] {
  const observed = statuses.flatMap(({ nodes }) => nodes).filter((node) => node.id === id && node.flush_lsn !== null);
  const last = observed.reduce<NodeJson | null>((a, b) => (a !== null && !isNewer(b, a) ? a : b), null);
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

export function joinNames(ids: readonly NodeId[]): string {
  return [...new Set(ids)].join(" and ");
}
