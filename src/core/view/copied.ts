/** Whether this node runs on a copy of its `data_dir`, and which members do not know it yet. */

import { lookUp } from "../look_up.js";
import type { Move } from "../messages/nodes.js";
import { kindsOf, setsThatPass } from "../quorum/alike.js";
import { revokes } from "../quorum/sufficiency.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { membersHeard, rulesKnown } from "./membership.js";
import { isFresh } from "./peers.js";

/** An operator makes this file in the state directory to say that no other copy of it will ever run. */
export const ONLY_COPY = "only-copy";

/** Another copy of this node may still count: until that is settled, this one neither votes nor follows. */
export function isCopied({ config, durable }: Pick<State, "config" | "durable">): boolean {
  return config.place !== undefined && durable.place !== undefined && durable.place !== config.place;
}

/**
 * Whether no commit and no election can succeed without a member that knows of the move, or all members know: that is enough
 * where few copies make a quorum.
 */
export function isKnownToHaveMoved(state: State): boolean {
  const aware = awareOfMove(state);
  return mayElectIt(state).every((id) => aware.has(id)) || revokesAll(state, aware);
}

/** The fewest members that have to hear of the move before this copy may vote. */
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

/** A leader that has not heard of the move may need fewer nodes for a commit than an election takes. */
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

// Which copy of a node is the node, after it has moved with its `data_dir` (docs/development/protocol.md#copied-nodes).

/** Two copies that moved without a word of each other have the same number: all nodes then take the same one for the node. */
export function isNewer(move: Move, than: Move | undefined): boolean {
  if (than === undefined || move.number !== than.number) return move.number > (than?.number ?? 0);
  return move.place > than.place;
}

function sameMove(a: Move | undefined, b: Move | undefined): boolean {
  return a?.number === b?.number && a?.place === b?.place;
}

/** A move without whatever else the record holds. */
export function moveIn({ number, place, term, sidecarStart }: Move): Move {
  return { number, place, term, sidecarStart };
}

/**
 * Whether a peer may be an old copy that has not heard of the last move: its copy must not count, since nodes that are away may
 * elect with the other one.
 */
export function isUnawareOfItsMove({ durable, volatile }: Pick<State, "durable" | "volatile">, id: NodeId): boolean {
  const known = durable.moves?.find((move) => move.node === id);
  const status = lookUp(volatile.peers, id)?.status;
  return known !== undefined && status?.incarnation === known.incarnation && isNewer(known, status.moved);
}
