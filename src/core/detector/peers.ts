/**
 * Tracks what peers report in their statuses: the last contact, the last promise, and whether the cluster exists. The
 * recorded promises reveal a peer that was reverted to a snapshot.
 */

import { TERM_REAL_MAX } from "../limits.js";
import { lookUp, withEntry } from "../lookup.js";
import {
  type NodeStatus,
  type PeerRecord,
  type PromiseRecord,
  type Relocation,
  SIDECAR_START_UNKNOWN,
} from "../messages/nodes.js";
import { type Incarnation, memberOf, type NodeId } from "../ruleset/ruleset.js";
import { sameFields } from "../shallow_equal.js";
import { lastContactMsOf } from "../state/clock.js";
import { hasLostPromise } from "../state/durable.js";
import type { Peer } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { mayCoordinate, newestTrustedRulesets } from "../view/membership.js";
import { isNewerRelocation, relocationOf, sameRelocation } from "../view/relocation.js";
import { isRemoved } from "../view/standing.js";
import { isFromCopy } from "../view/supervision.js";
import { isAwaited } from "../view/timeout_scaling.js";
import { TERM_NONE } from "../wal/position.js";

/**
 * Tracks and logs whether this node is a member. A node in no ruleset in effect is an observer or was removed. It
 * follows and promises like a member, but coordinates no election and never counts toward the quorum.
 */
export function trackMembership(ctx: StepContext): void {
  const notMember = !mayCoordinate(ctx.state(), ctx.self, ctx.durable.incarnation);
  if (notMember === ctx.volatile.notMember) return;
  ctx.set({ notMember });
  if (notMember && !isRemoved(ctx)) {
    const named =
      newestTrustedRulesets(ctx.state())?.all.some((ruleset) => memberOf(ruleset, ctx.self) !== undefined) ?? true;
    const consequence =
      named || ctx.config.automatic?.membership === true
        ? "it does not start elections or count toward the quorum"
        : `waiting for \`quorate join ${ctx.self}\``;
    ctx.logEvent("info", "outside", `this node is not a member of the cluster: ${consequence}`, {});
  }
  if (!notMember) ctx.logEvent("info", "inside", "this node is a member of the cluster", {});
}

/**
 * Records that the cluster exists, so that this node never bootstraps another. An established leader or a decided
 * ruleset proves it; a failed bootstrap has neither.
 */
export function recordClusterExists(ctx: StepContext, status: NodeStatus): void {
  const { hadData, sawCluster, adopting } = ctx.durable;
  // Adopted data has no ruleset yet, and must not bootstrap a second cluster either.
  if ((hadData && adopting == null) || sawCluster === true) return;
  if (!status.established && !status.rulesets.some((record) => record.state === "decided")) return;
  ctx.persist({ sawCluster: true });
  ctx.logEvent(
    "info",
    "saw_cluster",
    `${status.node} reports that the cluster exists; bootstrap is permanently disabled on this node, ` +
      "so that it cannot create a second cluster",
    {
      peer: status.node,
    },
  );
}

/** Stores a peer's status and the last promise that the peer has reported. */
export function recordPeerStatus(ctx: StepContext, id: NodeId, status: NodeStatus): void {
  const known = lookUp(ctx.volatile.peers, id) ?? newPeer(ctx, id);
  // Time spent waiting for this node's reply does not count against a coordinator, which still needs time to use the
  // reply.
  const resetsElectionTimer =
    known.status?.electing !== status.electing || (status.electing > TERM_NONE && isAwaited(ctx));
  const isReal = known.seen !== null && known.seen.term <= TERM_REAL_MAX;
  const seen = isReal && known.seen?.incarnation === status.incarnation ? known.seen : null;
  const lostPromise = seen !== null && isForgotten(status, seen);
  if (lostPromise && !known.lostPromise) {
    ctx.logEvent(
      "error",
      "peer_from_the_past",
      `${id} was restored from a snapshot: it reports a promise for term ${status.promise}, but its promise for ` +
        `term ${seen.term} is missing. The node cannot vote until it has caught up.`,
      {
        peer: id,
        promise: Number(status.promise),
        before: Number(seen.term),
      },
    );
  }
  const updated: Peer = {
    id,
    status: known.status !== null && isRenewal(known.status, status) ? known.status : status,
    connected: true,
    lost: null,
    electingSinceMs: resetsElectionTimer ? ctx.nowMs : known.electingSinceMs,
    // Keep the record of a lost promise until the peer repeats it.
    seen: lostPromise || (seen !== null && status.promise < seen.term) ? seen : reportedPromise(id, status, seen),
    lostPromise,
    predecessor: predecessorOf(ctx, known, status),
  };
  if (!sameFields(known, updated)) ctx.set({ peers: withEntry(ctx.volatile.peers, id, updated) });
}

/** Records when the previous instance was last reachable, if this status is the first from another one. */
function predecessorOf(
  ctx: StepContext,
  { id, status: before, predecessor }: Peer,
  status: NodeStatus,
): Peer["predecessor"] {
  if (before === null) return predecessor;
  const isOther = before.incarnation !== status.incarnation || (isFromCopy(status) && !isFromCopy(before));
  return isOther ? { lastContactMs: lastContactMsOf(ctx.before, id) } : predecessor;
}

/** Whether a status differs only in its lease fields, which `exchangeLease` reads from the message itself. */
function isRenewal(previous: NodeStatus, current: NodeStatus): boolean {
  if (previous === current) return true;
  if (Object.keys(previous).length !== Object.keys(current).length) return false;
  for (const name in current) {
    const key = name as keyof NodeStatus;
    if (previous[key] !== current[key] && key !== "leaseAsk" && key !== "leaseGrant") return false;
  }
  return true;
}

/**
 * Whether a peer has lost a promise that it reported earlier. A lower promise from the same sidecar process proves
 * nothing, because that status is merely older.
 */
function isForgotten(status: NodeStatus, seen: PeerRecord & { readonly under: string }): boolean {
  return seen.term > status.promise ? status.sidecarStart !== seen.under : hasLostPromise(status.promises, seen);
}

/**
 * @param before The previous record for this incarnation. It is returned if nothing changed, so that `===` detects
 * changes.
 */
function reportedPromise(id: NodeId, status: NodeStatus, before: Peer["seen"]): NonNullable<Peer["seen"]> {
  const { incarnation, promise, promises, sidecarStart } = status;
  const last = promises.at(-1);
  const made: PromiseRecord = last?.term === promise ? last : { term: promise, sidecarStart: SIDECAR_START_UNKNOWN };
  if (
    before !== null &&
    before.term === made.term &&
    before.sidecarStart === made.sidecarStart &&
    before.under === sidecarStart
  )
    return before;
  return { node: id, incarnation, ...made, end: null, under: sidecarStart };
}

export function markPeerDisconnected(ctx: StepContext, id: NodeId, reason: string, unsupportedVersion?: string): void {
  const known = lookUp(ctx.volatile.peers, id) ?? newPeer(ctx, id);
  const version = unsupportedVersion === undefined ? {} : { unsupportedVersion };
  ctx.set({ peers: { ...ctx.volatile.peers, [id]: { ...known, connected: false, lost: reason, ...version } } });
}

function newPeer(ctx: StepContext, id: NodeId): Peer {
  return {
    id,
    status: null,
    connected: false,
    lost: null,
    electingSinceMs: ctx.nowMs,
    seen: null,
    lostPromise: false,
    predecessor: undefined,
  };
}

/**
 * Records each other node's last relocation (design/rejoining.md#copied-nodes). Members persist it, because a
 * stale instance may appear after they restart and while the current one is unreachable. They also propagate it,
 * because a node may reach only one of the instances.
 */
export function recordRelocations(ctx: StepContext, { node, incarnation, moved, seen, role }: NodeStatus): void {
  if (moved !== undefined) recordRelocation(ctx, node, incarnation, moved, role === "follower");
  for (const record of seen)
    if (record.moved !== undefined) recordRelocation(ctx, record.node, record.incarnation, record.moved);
}

/**
 * @param isFromFollower the relocated instance itself reports this. A stored record may lack `hasOwnSlot`, and is
 * passed on like that, so only this report can change it.
 */
function recordRelocation(
  ctx: StepContext,
  node: NodeId,
  incarnation: Incarnation,
  move: Relocation,
  isFromFollower = false,
): void {
  const rules = newestTrustedRulesets(ctx.state());
  // Without the incarnation check, records of a member that has since been wiped would circulate forever.
  if (node === ctx.self || rules === undefined || memberOf(rules.newest, node)?.incarnation !== incarnation) return;
  const kept = ctx.durable.moves ?? [];
  const before = kept.find((entry) => entry.node === node);
  const changesSlot = isFromFollower && sameRelocation(move, before) && move.hasOwnSlot !== before?.hasOwnSlot;
  if (before?.incarnation === incarnation && !isNewerRelocation(move, before) && !changesSlot) return;
  ctx.persist({
    moves: [...kept.filter((entry) => entry.node !== node), { node, incarnation, ...relocationOf(move) }],
  });
}
