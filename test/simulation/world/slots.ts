import type { SlotOwner } from "../../../src/core/ruleset/slot_owner.js";
import type { Postgres } from "./postgres.js";
import { lsnOf } from "./wal.js";

/** Delay until the sidecar recreates a lost slot. */
const RECREATE_US = 1_000_000;

/** Stands for the name of a follower's slot. */
export function slotOf({ incarnation, relocation }: Omit<SlotOwner, "id">): string {
  return relocation === undefined ? incarnation : `${incarnation} ${relocation}`;
}

/**
 * The physical replication slots of one server. A follower without one is refused
 * (design/postgres.md#trap-17).
 */
export class Slots {
  private readonly slots = new Map<string, string>();
  /** The followers that should have a slot, with its name. */
  private expected = new Map<string, string>();
  /** The LSN below which each follower's WAL has been removed. A follower behind it needs a new clone. */
  private readonly removedBelow = new Map<string, number>();

  constructor(private readonly self: Postgres) {}

  has(id: string, slot: string): boolean {
    return this.slots.get(id) === slot;
  }

  isExpected(id: string, slot: string): boolean {
    return this.expected.get(id) === slot;
  }

  retainsWalFrom(id: string, lsn: number): boolean {
    return lsn >= (this.removedBelow.get(id) ?? 0);
  }

  /** WAL that a follower still needs is removed, and its slot is lost (design/replication.md#replication-slots). */
  lose(id: string): void {
    const { self } = this;
    if (self.flushed === null || !this.slots.delete(id)) return;
    this.removedBelow.set(id, lsnOf(self.flushed));
    this.#recreateSoon(id);
  }

  /** The sidecar checks the slots periodically, so a restart of the primary only delays their recreation. */
  started(): void {
    for (const id of this.expected.keys()) if (!this.slots.has(id)) this.#recreateSoon(id);
  }

  #recreateSoon(id: string): void {
    this.self.wait(RECREATE_US, () => {
      const slot = this.expected.get(id);
      if (slot !== undefined) this.slots.set(id, slot);
    });
  }

  recreate(owners: readonly SlotOwner[]): void {
    this.slots.clear();
    this.removedBelow.clear();
    this.expected = new Map(owners.map((owner) => [owner.id, slotOf(owner)]));
    for (const [id, slot] of this.expected) this.slots.set(id, slot);
  }

  /** Creates and drops slots to match. A new slot retains only future WAL, so earlier WAL may be gone. */
  reconcile(owners: readonly SlotOwner[]): void {
    const { self } = this;
    const before = this.expected;
    this.expected = new Map(owners.map((owner) => [owner.id, slotOf(owner)]));
    for (const id of this.slots.keys()) if (!this.expected.has(id)) this.slots.delete(id);
    for (const [id, slot] of this.expected) {
      // The slot of a relocation is a copy of the previous one.
      if (before.get(id)?.split(" ")[0] !== slot.split(" ")[0] && self.flushed !== null) {
        this.removedBelow.delete(id);
        if (self.machine.rng.below(4) === 0) this.removedBelow.set(id, lsnOf(self.flushed));
        this.slots.set(id, slot);
      } else if (this.slots.has(id)) this.slots.set(id, slot);
    }
  }
}
