import type { NodeIdentity } from "./ruleset.js";

/**
 * The instance of a node for which a replication slot exists. A relocated node has a slot of its own, because the server
 * in its former location may still be running (design/rejoining.md#copied-nodes).
 */
export interface SlotOwner extends NodeIdentity {
  /** Identifies the relocation, and contains no space. Absent for the slot that the incarnation began with. */
  readonly relocation?: string | undefined;
}

export function sameSlotOwner(a: SlotOwner, b: SlotOwner | undefined): boolean {
  return a.id === b?.id && a.incarnation === b.incarnation && a.relocation === b.relocation;
}
