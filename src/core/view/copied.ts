/** Whether this node runs on a copy of its `data_dir`, and which members have not yet recorded the relocation. */

import { lookUp } from "../look_up.js";
import type { Move } from "../messages/nodes.js";
import { kindsOf, setsThatPass } from "../quorum/alike.js";
import { revokes } from "../quorum/sufficiency.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { membersHeard, rulesKnown } from "./membership.js";
import { isFresh } from "./peers.js";

/** An operator creates this file in the state directory to attest that no other copy will ever run. */
export const ONLY_COPY = "only-copy";

/**
 * Whether a duplicate instance of this node may still count. Until that is ruled out, this one neither votes nor
 * follows.
 */
export function isCopied({ config, durable }: Pick<State, "config" | "durable">): boolean {
  return config.place !== undefined && durable.place !== undefined && durable.place !== config.place;
}

/**
 * Whether every commit and election needs a member that has recorded the relocation, or all other members have recorded
 * it. The latter is sufficient where a small quorum makes the former impossible.
 */
export function isKnownToHaveMoved(state: State): boolean {
  const aware = awareOfMove(state);
  return mayElectIt(state).every((id) => aware.has(id)) || revokesAll(state, aware);
}

/** The smallest set of members that must record the relocation before this instance may vote. */
export function unawareOfMove(state: State): readonly NodeId[] {
  const aware = awareOfMove(state);
  const unaware = mayElectIt(state).filter((id) => !aware.has(id));
  const kinds = kindsOf(rulesKnown(state)?.rulesInForce ?? [], unaware);
  return setsThatPass("smallest", kinds, (more) => revokesAll(state, new Set([...aware, ...more])))[0] ?? unaware;
}

function awareOfMove(state: State): ReadonlySet<NodeId> {
  return new Set(membersHeard(state).flatMap(([id]) => (isAware(state, id) ? [id] : [])));
}

function mayElectIt(state: State): readonly NodeId[] {
  const { self, initial } = state.config;
  const named = rulesKnown(state)?.rulesInForce.flatMap(({ cohort }) => cohort) ?? initial.nodes;
  return [...new Set(named.map(({ id }) => id))].filter((id) => id !== self).sort();
}

/**
 * Requires revocation, because a leader that has not recorded the relocation may need fewer nodes for a commit than an
 * election does.
 */
function revokesAll(state: State, aware: ReadonlySet<NodeId>): boolean {
  return rulesKnown(state)?.rulesInForce.every((ruleset) => revokes(ruleset, aware)) ?? false;
}

function isAware(state: State, id: NodeId): boolean {
  const { incarnation, moved } = state.durable;
  const peer = lookUp(state.volatile.peers, id);
  return (
    isFresh(state, peer) &&
    peer.status.seen.some(
      (seen) => seen.node === state.config.self && seen.incarnation === incarnation && sameMove(seen.moved, moved),
    )
  );
}

// Which instance is the node after a relocation of its `data_dir` (docs/development/protocol.md#copied-nodes).

/**
 * Two instances that relocated independently have the same number. The location breaks the tie, so that all nodes
 * choose the same one.
 */
export function isNewer(move: Move, than: Move | undefined): boolean {
  if (than === undefined || move.number !== than.number) return move.number > (than?.number ?? 0);
  return move.place > than.place;
}

function sameMove(a: Move | undefined, b: Move | undefined): boolean {
  return a?.number === b?.number && a?.place === b?.place;
}

/** Extracts only the relocation fields of a record. */
export function moveIn({ number, place, term, sidecarStart }: Move): Move {
  return { number, place, term, sidecarStart };
}

/**
 * Whether a peer may be a stale instance that has not received its node's last relocation. Its acks must not count,
 * because unreachable nodes may hold an election with the other instance.
 */
export function isUnawareOfItsMove({ durable, volatile }: Pick<State, "durable" | "volatile">, id: NodeId): boolean {
  const known = durable.moves?.find((move) => move.node === id);
  const status = lookUp(volatile.peers, id)?.status;
  return known !== undefined && status?.incarnation === known.incarnation && isNewer(known, status.moved);
}
