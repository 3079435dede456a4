import type { NodeIdentity } from "../../../src/core/ruleset/members.js";
import type { Postgres } from "./postgres.js";
import { lsnOf } from "./wal.js";

/** Delay until the sidecar recreates a lost slot. */
const UPKEEP_US = 1_000_000;

/**
 * The physical replication slots of one server. A follower without one is refused
 * (docs/development/postgres.md#trap-17).
 */
export class Slots {
  private readonly slots = new Map<string, string>();
  /** The followers that should have a slot, with their incarnations. */
  private seats = new Map<string, string>();
  /** The LSN below which each follower's WAL has been removed. A follower behind it needs a new clone. */
  private readonly walGone = new Map<string, number>();

  constructor(private readonly self: Postgres) {}

  has(id: string, incarnation: string): boolean {
    return this.slots.get(id) === incarnation;
  }

  isSeated(id: string, incarnation: string): boolean {
    return this.seats.get(id) === incarnation;
  }

  keepsWalFrom(id: string, lsn: number): boolean {
    return lsn >= (this.walGone.get(id) ?? 0);
  }

  /** WAL that a follower still needs is removed, and its slot is lost (docs/development/postgres.md#replication-slots). */
  lose(id: string): void {
    const { self } = this;
    if (self.flushed === null || !this.slots.delete(id)) return;
    this.walGone.set(id, lsnOf(self.flushed));
    self.wait(UPKEEP_US, () => {
      const seat = this.seats.get(id);
      if (seat !== undefined) this.slots.set(id, seat);
    });
  }

  make(liveIncarnations: readonly NodeIdentity[]): void {
    this.slots.clear();
    this.walGone.clear();
    this.seats = new Map(liveIncarnations.map((s) => [s.id, s.incarnation]));
    for (const { id, incarnation } of liveIncarnations) this.slots.set(id, incarnation);
  }

  /** Creates and drops slots to match. A new slot retains only future WAL, so earlier WAL may be gone. */
  seat(liveIncarnations: readonly NodeIdentity[]): void {
    const { self } = this;
    const before = this.seats;
    this.seats = new Map(liveIncarnations.map((s) => [s.id, s.incarnation]));
    for (const id of this.slots.keys()) if (!this.seats.has(id)) this.slots.delete(id);
    for (const { id, incarnation } of liveIncarnations) {
      if (before.get(id) !== incarnation && self.flushed !== null) {
        this.walGone.delete(id);
        if (self.machine.rng.below(4) === 0) this.walGone.set(id, lsnOf(self.flushed));
        this.slots.set(id, incarnation);
      } else if (this.slots.has(id)) this.slots.set(id, incarnation);
    }
  }
}
