/** Which Postgres waits to be adopted, and which an operator's word covers (docs/development/protocol.md#bootstrap-from-existing-data). */

import { lookUp } from "../look_up.js";
import type { Unadopted } from "../messages/unadopted.js";
import { UNLOGGED } from "../messages/unadopted.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { isFresh } from "./peers.js";

/** The Postgres of a node that no sidecar has taken over yet; null if it has none, or is not heard. */
export function unadoptedOf(state: State, id: NodeId): Unadopted | null {
  if (id === state.config.self) return state.volatile.postgres.unadopted;
  const peer = lookUp(state.volatile.peers, id);
  return isFresh(state, peer) ? (peer.status.unadopted ?? null) : null;
}

/** The nodes that are heard and hold such a Postgres. */
export function unadoptedNodes(state: State): readonly NodeId[] {
  const ids = [state.config.self, ...Object.keys(state.volatile.peers)];
  return ids.filter((id) => unadoptedOf(state, id) !== null).sort();
}

/** Whether the operator's word, as this node has it, covers the data of that system. */
export function isAdopting({ durable }: Pick<State, "durable">, systemIdentifier: string): boolean {
  return durable.adopting?.systemIdentifier === systemIdentifier;
}

/** Why a recruitment gets nothing from the Postgres of this node, which was not adopted; null: it may take it over. */
export function whyNotTakenOver(
  { config, volatile }: State,
  coordinator: NodeId,
  adopts: string | undefined,
): string | null {
  const { unadopted } = volatile.postgres;
  if (unadopted === null) return null;
  const { systemIdentifier, primary, objections } = unadopted;
  if (adopts !== systemIdentifier)
    return adopts === undefined
      ? `${config.self} holds a Postgres that no operator has adopted`
      : `${config.self} holds the Postgres of system ${systemIdentifier}, and that of ${adopts} is adopted`;
  // Its own node has compared it with all others, and knows when to stop it.
  if (primary && coordinator !== config.self) return `${config.self} holds a primary, which no other node takes over`;
  // The operator has accepted that unlogged tables are emptied: the order is refused without that word.
  const objection = objections.find(({ code }) => code !== UNLOGGED);
  return objection === undefined ? null : `${config.self} cannot be adopted: ${objection.reason}`;
}
