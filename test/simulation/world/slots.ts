import type { NodeIdentity } from "../../../src/core/ruleset/members.js";
import type { Postgres } from "./postgres.js";
import { lsnOf } from "./wal.js";

/** Delay until the sidecar recreates a lost slot. */
const RECREATE_US = 1_000_000;

/**
 * The physical replication slots of one server. A follower without one is refused
 * (docs/development/postgres.md#trap-17).
 */
export class Slots {
  private readonly slots = new Map<string, string>();
  /** The followers that should have a slot, with their incarnations. */
  private expected = new Map<string, string>();
  /** The LSN below which each follower's WAL has been removed. A follower behind it needs a new clone. */
  private readonly removedBelow = new Map<string, number>();

  constructor(private readonly self: Postgres) {}

  has(id: string, incarnation: string): boolean {
    return this.slots.get(id) === incarnation;
  }

  isExpected(id: string, incarnation: string): boolean {
    return this.expected.get(id) === incarnation;
  }

  retainsWalFrom(id: string, lsn: number): boolean {
    return lsn >= (this.removedBelow.get(id) ?? 0);
  }

  /** WAL that a follower still needs is removed, and its slot is lost (docs/development/replication.md#replication-slots). */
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
      const incarnation = this.expected.get(id);
      if (incarnation !== undefined) this.slots.set(id, incarnation);
    });
  }

  recreate(liveIncarnations: readonly NodeIdentity[]): void {
    this.slots.clear();
    this.removedBelow.clear();
    this.expected = new Map(liveIncarnations.map((s) => [s.id, s.incarnation]));
    for (const { id, incarnation } of liveIncarnations) this.slots.set(id, incarnation);
  }

  /** Creates and drops slots to match. A new slot retains only future WAL, so earlier WAL may be gone. */
  reconcile(liveIncarnations: readonly NodeIdentity[]): void {
    const { self } = this;
    const before = this.expected;
    this.expected = new Map(liveIncarnations.map((s) => [s.id, s.incarnation]));
    for (const id of this.slots.keys()) if (!this.expected.has(id)) this.slots.delete(id);
    for (const { id, incarnation } of liveIncarnations) {
      if (before.get(id) !== incarnation && self.flushed !== null) {
        this.removedBelow.delete(id);
        if (self.machine.rng.below(4) === 0) this.removedBelow.set(id, lsnOf(self.flushed));
        this.slots.set(id, incarnation);
      } else if (this.slots.has(id)) this.slots.set(id, incarnation);
    }
  }
}
