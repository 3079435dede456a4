/**
 * Which replication slot a node uses. Each relocation has its own, except one that was stored before 0.8.0. That node
 * shares a slot with its former server (design/rejoining.md#copied-nodes).
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus, Relocation } from "../messages/nodes.js";
import type { NodeIdentity } from "../ruleset/ruleset.js";
import type { SlotOwner } from "../ruleset/slot_owner.js";
import type { State } from "../state/state.js";

/** `SlotOwner.relocation` for a node with this last relocation. */
export function slotRelocationOf(moved: Relocation | undefined): string | undefined {
  return moved?.hasOwnSlot === true ? `${moved.number}/${moved.location}` : undefined;
}

/** The owner of another node's slot, according to the relocations that this node has recorded. */
export function slotOwnerOf({ durable }: Pick<State, "durable">, { id, incarnation }: NodeIdentity): SlotOwner {
  const moved = durable.moves?.find((move) => move.node === id && move.incarnation === incarnation);
  const relocation = slotRelocationOf(moved);
  return relocation === undefined ? { id, incarnation } : { id, incarnation, relocation };
}

/** The relocation whose slot this node must use. A leader provides it only if it has recorded it, as for a member. */
export function requiredSlotRelocation({ config, durable, volatile }: State): string | undefined {
  const own = slotRelocationOf(durable.moved);
  if (own === undefined || volatile.following === null) return own;
  const status = lookUp(volatile.peers, volatile.following.leader)?.status;
  if (status == null) return volatile.postgres.receiver === null ? own : volatile.postgres.receiver.relocation;
  return slotRelocationOf(status.seen.find(({ node }) => node === config.self)?.moved) === undefined ? undefined : own;
}

/** The relocation whose slot this node's server, interim receiver or witness uses now. */
export function ownSlotRelocation(state: State): string | undefined {
  const { receiver } = state.volatile.postgres;
  return receiver === null ? requiredSlotRelocation(state) : receiver.relocation;
}

/**
 * How long a relocated node must occupy a slot that it shares with its former server, before it votes. The watchdog of
 * that server stops it after this time without streaming. 0 if it cannot have outlived its sidecar.
 */
export function sharedSlotHoldMs(
  { config }: Pick<State, "config">,
  { leaseAsk }: Pick<NodeStatus, "leaseAsk">,
): number {
  return leaseAsk?.replicationMs === undefined ? 0 : config.timings.fencingWatchdogMs + config.timings.detectMs;
}
