/**
 * Reports whether a node is a voter and, if not, why. Combines the node's own status with what this node has observed.
 */

import { lookUp } from "../../core/lookup.js";
import type { NodeStatus } from "../../core/messages/nodes.js";
import type { EffectiveRulesets } from "../../core/ruleset/effective_rulesets.js";
import type { Member, NodeId } from "../../core/ruleset/ruleset.js";
import { memberOf } from "../../core/ruleset/ruleset.js";
import type { State } from "../../core/state/state.js";
import { LSN_ZERO } from "../../core/wal/lsn.js";

/** This node's view of a peer. */
export interface PeerObservation {
  readonly status: NodeStatus | null;
  readonly ageMs: number | null;
  readonly reachable: boolean;
  readonly lost: string | null;
}

const WIPED_REASON =
  "node was wiped and restarted under the same name, and cannot vote until it has caught up and the leader has " +
  "automatically readmitted it";

const RESTORED_REASON =
  "node was restored from a snapshot and has lost election promises, so it cannot vote until it has caught up";

/** `isOtherIncarnation` is true if the ruleset lists a different incarnation of this node. */
export function lookUpMembership(id: NodeId, status: NodeStatus | null, rulesets: EffectiveRulesets | undefined) {
  const member = rulesets === undefined ? undefined : memberOf(rulesets.newest, id);
  const isOtherIncarnation = status !== null && member !== undefined && member.incarnation !== status.incarnation;
  return { member, isOtherIncarnation };
}

export function voteJson(
  state: State,
  id: NodeId,
  entry: PeerObservation | undefined,
  rulesets: EffectiveRulesets | undefined,
) {
  const status = entry?.status ?? null;
  const { member, isOtherIncarnation } = lookUpMembership(id, status, rulesets);
  const isRestored = lookUp(state.volatile.peers, id)?.lostPromise === true;
  const counts = !isOtherIncarnation && !isRestored && (rulesets === undefined || member !== undefined);
  const nonVoterReason = (): string | null => {
    // A node that has found unmanaged data reports its own hint.
    if (isOtherIncarnation && status?.unmanaged === undefined) return appendNodeReason(WIPED_REASON, entry);
    if (isRestored) return appendNodeReason(RESTORED_REASON, entry);
    if (entry?.reachable !== true) return status?.whyNot ?? describeUnreachable(state, id, entry, rulesets);
    return describeAwaitingJoin(state, status, rulesets, member) ?? status?.whyNot ?? null;
  };
  return { voter: counts && status?.voter === true, why_not: nonVoterReason() };
}

/**
 * Appends what keeps the node from catching up, such as a conflicting directory or a full disk. Only the node itself
 * can detect that.
 */
function appendNodeReason(reason: string, entry: PeerObservation | undefined): string {
  const nodeReason = entry?.reachable === true ? entry.status?.whyNot : null;
  return nodeReason == null ? reason : `${reason}; current state: ${nodeReason}`;
}

/** A node that is not in the ruleset receives neither passwords nor data until an operator adds it. */
function describeAwaitingJoin(
  { config, volatile }: State,
  status: NodeStatus | null,
  rulesets: EffectiveRulesets | undefined,
  member: Member | undefined,
) {
  if (status === null || rulesets === undefined || member !== undefined || status.streaming) return null;
  if (config.observers.includes(status.node) || volatile.leading?.invited.includes(status.node)) return null;
  if (status.postgres === "cloning" || status.postgres === "rewinding") return null;
  // A node that has data may have a different problem, which it reports itself.
  if (status.whyNot !== null && (status.position.lsn > LSN_ZERO || status.unmanaged !== undefined)) return null;
  if (config.automatic?.membership === true)
    return "node is not a member; the leader adds it if the configuration of all members lists it";
  return `node is not a member and is waiting for \`quorate join ${status.node}\``;
}

/** Describes why a node is unreachable, as far as this node can determine. */
function describeUnreachable(
  { volatile }: State,
  id: NodeId,
  entry: PeerObservation | undefined,
  rulesets: EffectiveRulesets | undefined,
): string {
  const removalRuleset = rulesets?.forceRemovedBy;
  const reportedIncarnation = entry?.status?.incarnation;
  if (
    removalRuleset?.forceRemoved?.some(
      (node) => node.id === id && (reportedIncarnation === undefined || node.incarnation === reportedIncarnation),
    ) === true
  )
    return `node was force-removed in term ${removalRuleset.number.term} or earlier; start it only where it can reach the leader, then run quorate readmit`;
  // Measured from the last status, because a sidecar that is stopped permanently announces a restart too.
  const backWithinMs = (entry?.status?.backWithinMs ?? 0) - (entry?.ageMs ?? 0);
  if (backWithinMs > 0)
    return (
      `sidecar is restarting and is expected back within ${Math.ceil(backWithinMs / 1000)} s; PostgreSQL is still ` +
      "running"
    );
  const { receiver, streaming } = volatile.postgres;
  const streamingSuffix = streaming && receiver?.leader === id ? "; PostgreSQL on that node is still sending WAL" : "";
  const lost =
    entry?.lost ?? (entry?.status == null ? "no heartbeat has ever been received" : "heartbeats have stopped");
  return `sidecar is unreachable: ${lost}${streamingSuffix}`;
}
