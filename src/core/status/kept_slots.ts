/**
 * The slots that a follower keeps in case it is elected: one for each other member (docs/development/postgres.md#replication-slots). So a
 * member that is away during a failover still finds the WAL that it lacks. No decision depends on these slots: a
 * missing or lost one costs a clone.
 */

import type { Lsn } from "../log/lsn.js";
import { lookUp } from "../look_up.js";
import { inForce } from "../ruleset/in_force.js";
import type { NodeIdentity } from "../ruleset/members.js";
import type { State } from "../state/state.js";
import { isFresh } from "../view/peers.js";

export interface KeptSlot {
  readonly node: NodeIdentity;
  /** The member has all WAL of this log up to here. Null: not known now, and its slot stays where it is. */
  readonly has: Lsn | null;
}

/** Null while this node does not stream, or knows no ruleset: then no slot changes. */
export function keptSlots(state: State): readonly KeptSlot[] | null {
  const { config, volatile } = state;
  const { following, postgres } = volatile;
  const rules = inForce(postgres.rulesets);
  if (following === null || !postgres.streaming || rules === undefined) return null;
  const members = new Map<string, NodeIdentity>();
  for (const { cohort } of rules.all)
    for (const { id, incarnation } of cohort)
      if (id !== config.self) members.set(`${id}/${incarnation}`, { id, incarnation });
  return [...members.values()].map((node) => ({ node, has: hasAll(state, node, following.term) }));
}

/** A member that does not stream under the same term may have diverged: its position says nothing about this log. */
function hasAll(state: State, { id, incarnation }: NodeIdentity, term: bigint): Lsn | null {
  const peer = lookUp(state.volatile.peers, id);
  if (!isFresh(state, peer) || peer.status.incarnation !== incarnation || peer.status.term !== term) return null;
  return peer.status.role === "leader" || peer.status.streaming ? peer.status.flushLsn : null;
}
