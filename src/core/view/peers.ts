/** Which peers are reachable, and which have lost a promise or have no vote. */

import { lookUp } from "../lookup.js";
import type { NodeStatus, PeerRecord, RecruitReply } from "../messages/nodes.js";
import { isPreviousRelease } from "../releases.js";
import type { Incarnation, NodeId } from "../ruleset/ruleset.js";
import { sameFields } from "../shallow_equal.js";
import { isUnresponsiveFor } from "../state/clock.js";
import { hasLostPromise } from "../state/durable.js";
import type { Peer, State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";

/** Whether a peer is connected and its last status is younger than `detect`. */
export function isFresh(state: State, peer: Peer | undefined): peer is Peer & { readonly status: NodeStatus } {
  return peer?.status != null && peer.connected && !isUnresponsiveFor(state, peer, state.config.timings.detectMs);
}

/** This node's record of a peer; null if it has no information about it. */
export function peerRecordOf(state: State, id: NodeId): PeerRecord | null {
  const moved = state.durable.moves?.find((move) => move.node === id);
  const seen = lookUp(state.volatile.peers, id)?.seen ?? moved;
  if (seen === undefined) return null;
  const { node, incarnation, term, sidecarStart } = seen;
  return {
    node,
    incarnation,
    term,
    sidecarStart,
    end: lookUp(state.volatile.leading?.catchUpTargets, id)?.end ?? null,
    ...(moved?.incarnation === incarnation ? { moved } : {}),
  };
}

/** This node's records of all peers, as published. Returns the previous array if they are unchanged. */
export function allPeerRecords(state: State): readonly PeerRecord[] {
  const { volatile, durable } = state;
  const seen: PeerRecord[] = [];
  const add = (id: NodeId): void => {
    const record = peerRecordOf(state, id);
    if (record !== null) seen.push(record);
  };
  for (const id in volatile.peers) add(id);
  for (const { node } of durable.moves ?? []) if (lookUp(volatile.peers, node) === undefined) add(node);
  seen.sort((a, b) => (a.node < b.node ? -1 : 1));
  const before = peerRecordCache.get(state.config);
  if (before?.length === seen.length && before.every((record, i) => sameFields(record, seen[i] as PeerRecord)))
    return before;
  peerRecordCache.set(state.config, seen);
  return seen;
}

const peerRecordCache = new WeakMap<State["config"], readonly PeerRecord[]>();

/**
 * Whether a recruited node has lost a promise that this node or another recruited node has on record. Its position then
 * proves nothing. Promises above `term` are ignored, because they may be newer than the reply.
 */
export function replyShowsLostPromise(
  state: State,
  id: NodeId,
  replies: Readonly<Record<NodeId, RecruitReply>>,
  term: bigint,
): boolean {
  const { incarnation, promises } = lookUp(replies, id) ?? {};
  const reported = Object.values(replies).flatMap((reply) => reply.seen.filter((s) => s.node === id));
  return [peerRecordOf(state, id), ...reported].some(
    (seen) =>
      seen?.incarnation === incarnation &&
      [seen, seen?.moved].some((promise) => promise && promise.term <= term && hasLostPromise(promises ?? [], promise)),
  );
}

/** Whether a peer has no vote: it reports so, or it has lost a promise that this node has on record. */
export function isNonVoter(peer: Peer | undefined): boolean {
  return peer !== undefined && (peer.lostPromise || peer.status?.voter === false);
}

/** Whether a status or reply has a full or a conditional vote. */
export function reportsVote({ voter, conditionalVote }: Pick<NodeStatus, "voter" | "conditionalVote">): boolean {
  return voter || conditionalVote === true;
}

/** The incarnation that currently uses this name; undefined if the node is unreachable. */
export function reportedIncarnation(ctx: StepContext, id: NodeId): Incarnation | undefined {
  if (id === ctx.self) return ctx.durable.incarnation;
  const peer = lookUp(ctx.volatile.peers, id);
  return isFresh(ctx.state(), peer) ? peer.status.incarnation : undefined;
}

/** Like `isNonVoter`, except that a position-only or conditional vote counts. */
export function isUncounted(peer: Peer | undefined): boolean {
  if (peer?.status == null) return isNonVoter(peer);
  return peer.lostPromise || (!reportsVote(peer.status) && peer.status.rewindsFrom === undefined);
}

export function runsBesidePreviousRelease({ volatile }: Pick<State, "volatile">): boolean {
  return Object.values(volatile.peers).some(
    ({ connected, status }) => connected && isPreviousRelease(status?.facts.quorateVersion),
  );
}
