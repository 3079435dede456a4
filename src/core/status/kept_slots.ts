/**
 * A replication slot that a follower maintains for another member in case it is elected
 * (design/replication.md#replication-slots). It retains the WAL for a member that is down during a failover.
 * No decision depends on these slots: a missing or lost one only causes a clone.
 */

import { lookUp } from "../lookup.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeIdentity } from "../ruleset/members.js";
import type { SlotOwner } from "../ruleset/slot_owner.js";
import type { State } from "../state/state.js";
import { isFresh } from "../view/peers.js";
import { slotOwnerOf } from "../view/slot_owners.js";
import type { Lsn } from "../wal/lsn.js";

export interface KeptSlot {
  readonly node: SlotOwner;
  /**
   * The LSN up to which the member has this node's WAL. Null if currently unknown, in which case the slot is not
   * advanced.
   */
  readonly has: Lsn | null;
}

/** Null while this node is not streaming or has no ruleset. No slot is changed in that case. */
export function keptSlots(state: State): readonly KeptSlot[] | null {
  const { config, volatile } = state;
  const { following, postgres } = volatile;
  const rules = effectiveRulesetsOf(postgres.rulesets);
  if (following === null || !postgres.streaming || rules === undefined) return null;
  const members = new Map<string, NodeIdentity>();
  for (const ruleset of rules.all)
    for (const { id, incarnation } of ruleset.members)
      if (id !== config.self) members.set(`${id}/${incarnation}`, { id, incarnation });
  return [...members.values()].map((node) => ({
    node: slotOwnerOf(state, node),
    has: confirmedLsn(state, node, following.term),
  }));
}

/** The leader's slots of the nodes that stream from a relay. */
export function relayedSlots(state: State): readonly KeptSlot[] {
  const { leading } = state.volatile;
  if (leading === null) return [];
  return leading.served
    .filter(({ id }) => leading.relays.some(({ node }) => node === id))
    .map((node) => ({ node, has: confirmedLsn(state, node, leading.term) }));
}

/** A member that is not streaming in the same term may have diverged, so its position cannot be used. */
function confirmedLsn(state: State, { id, incarnation }: NodeIdentity, term: bigint): Lsn | null {
  const peer = lookUp(state.volatile.peers, id);
  if (!isFresh(state, peer) || peer.status.incarnation !== incarnation || peer.status.term !== term) return null;
  return peer.status.role === "leader" || peer.status.streaming ? peer.status.flushLsn : null;
}
