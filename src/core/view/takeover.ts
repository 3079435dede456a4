/** The published assessments of this node and its peers, as elections and switchovers use them. */

import { lookUp } from "../lookup.js";
import {
  compareDamage,
  corruptSourcesOf,
  hasCorruptPages,
  risksOfSuccessor,
  sortsDifferently,
  type Takeover,
  type TakeoverRisk,
  type Unfitness,
  unfitnessOf,
} from "../messages/takeover.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { LeaderTransfer } from "../state/operations.js";
import type { State } from "../state/state.js";
import { isFresh } from "./peers.js";
import { soleSlotsHolder } from "./sole_slots.js";

type View = Pick<State, "config" | "volatile">;

export function takeoverOf({ config, volatile }: View, id: NodeId): { readonly takeover: Takeover | undefined } {
  if (id === config.self) return { takeover: volatile.postgres.takeover?.published };
  return { takeover: lookUp(volatile.peers, id)?.status?.takeover };
}

export function unfitnessOfNode(state: View, id: NodeId): Unfitness {
  return unfitnessOf(takeoverOf(state, id));
}

/** In an election, each node but a former primary also loses the slots that only that one has. */
export function unfitnessInElection(state: State, id: NodeId): Unfitness {
  const unfitness = unfitnessOfNode(state, id);
  const holder = soleSlotsHolder(state);
  return holder === null || holder === id ? unfitness : { ...unfitness, loss: unfitness.loss + 1 };
}

/** Whether the node sorts differently, and no request to this sidecar permits it to lead nevertheless. */
export function needsConsentToLead(state: View, id: NodeId): boolean {
  const { leaderTransfer, restore } = state.volatile;
  // Only the node that restores a backup has that data, and the operator has chosen it.
  if (restore !== null && id === state.config.self) return false;
  return sortsDifferently(takeoverOf(state, id)) && !(leaderTransfer !== null && permitsOtherOrder(leaderTransfer, id));
}

export function permitsOtherOrder({ acceptsUnfit, isShutdown, to }: LeaderTransfer, id: NodeId): boolean {
  return acceptsUnfit === true && isShutdown !== true && (to === null || to === id);
}

/** Whether the node is reachable, and about to report whether it sorts differently. */
export function awaitsCollationCheck(state: State, id: NodeId): boolean {
  const isReachable = id === state.config.self || isFresh(state, lookUp(state.volatile.peers, id));
  return isReachable && takeoverOf(state, id).takeover?.awaitsCollationCheck === true;
}

/** The nodes whose promotion would damage least. Of those, the ones that have finished their checks, if any has. */
export function fittestOf(state: View, ids: readonly NodeId[]): NodeId[] {
  const unfitness = (id: NodeId) => unfitnessOfNode(state, id);
  const fittest = ids.filter((id) => ids.every((other) => compareDamage(unfitness(id), unfitness(other)) <= 0));
  const checked = fittest.filter((id) => takeoverOf(state, id).takeover?.isComplete !== false);
  return checked.length > 0 ? checked : fittest;
}

/** What a switchover from this node would corrupt or lose. */
export function switchoverRisks(state: View, to: NodeId): readonly TakeoverRisk[] {
  return risksOfSuccessor(takeoverOf(state, to), takeoverOf(state, state.config.self));
}

/** The node's own description of these risks. */
export function describeRisks({ config, volatile }: View, id: NodeId, risks: readonly TakeoverRisk[]): string {
  const problems =
    id === config.self ? volatile.postgres.takeover?.problems : lookUp(volatile.peers, id)?.status?.problems;
  const codes = [...new Set(risks.map(({ code }) => code))];
  return codes.map((code) => problems?.find((problem) => problem.code === code)?.text ?? code).join("; ");
}

export interface PeerDamage {
  readonly node: NodeId;
  readonly incarnation: string;
  readonly isCorrupt: boolean;
  readonly corruptSources: readonly NodeId[];
}

/** What the reachable peers report about corrupt pages. */
export function peerDamage(state: State): PeerDamage[] {
  return Object.values(state.volatile.peers).flatMap((peer) => {
    if (!isFresh(state, peer)) return [];
    const { node, incarnation } = peer.status;
    return {
      node,
      incarnation,
      isCorrupt: hasCorruptPages(peer.status),
      corruptSources: corruptSourcesOf(peer.status),
    };
  });
}
