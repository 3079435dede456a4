/** Which peers are reachable, and which have lost a promise or have no vote. */

import { lookUp } from "../look_up.js";
import type { NodeStatus, RecruitAnswer, Seen } from "../messages/nodes.js";
import type { Incarnation, NodeId } from "../ruleset/ruleset.js";
import { sameFields } from "../same_items.js";
import { isSilentFor } from "../state/clock.js";
import { hasForgotten } from "../state/durable.js";
import type { Peer, State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";

/** Whether a peer is connected and its last status is younger than `detect`. */
export function isFresh(state: State, peer: Peer | undefined): peer is Peer & { readonly status: NodeStatus } {
  return peer?.status != null && peer.connected && !isSilentFor(state, peer, state.config.timings.detectMs);
}

/** This node's record of a peer; null if it has no information about it. */
export function seenOf(state: State, id: NodeId): Seen | null {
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
export function allSeen(state: State): readonly Seen[] {
  const { volatile, durable } = state;
  const seen: Seen[] = [];
  const add = (id: NodeId): void => {
    const one = seenOf(state, id);
    if (one !== null) seen.push(one);
  };
  for (const id in volatile.peers) add(id);
  for (const { node } of durable.moves ?? []) if (lookUp(volatile.peers, node) === undefined) add(node);
  seen.sort((a, b) => (a.node < b.node ? -1 : 1));
  const before = lastSeen.get(state.config);
  if (before?.length === seen.length && before.every((one, i) => sameFields(one, seen[i] as Seen))) return before;
  lastSeen.set(state.config, seen);
  return seen;
}

const lastSeen = new WeakMap<State["config"], readonly Seen[]>();

/**
 * Whether a recruited node has lost a promise that this node or another recruited node has on record. Its position then
 * proves nothing. Promises above `term` are ignored, because they may be newer than the reply.
 */
export function isFromThePast(
  state: State,
  id: NodeId,
  answers: Readonly<Record<NodeId, RecruitAnswer>>,
  term: bigint,
): boolean {
  const { incarnation, promises } = lookUp(answers, id) ?? {};
  const told = Object.values(answers).flatMap((answer) => answer.seen.filter((s) => s.node === id));
  return [seenOf(state, id), ...told].some(
    (seen) =>
      seen?.incarnation === incarnation &&
      [seen, seen?.moved].some((made) => made && made.term <= term && hasForgotten(promises ?? [], made)),
  );
}

/** Whether a peer has no vote: it reports so, or it has lost a promise that this node has on record. */
export function isDoubted(peer: Peer | undefined): boolean {
  return peer !== undefined && (peer.forgotPromise || peer.status?.voter === false);
}

/** The incarnation that currently uses this name; undefined if the node is unreachable. */
export function shownIncarnation(ctx: StepContext, id: NodeId): Incarnation | undefined {
  if (id === ctx.self) return ctx.durable.incarnation;
  const peer = lookUp(ctx.volatile.peers, id);
  return isFresh(ctx.state(), peer) ? peer.status.incarnation : undefined;
}
