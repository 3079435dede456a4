import type { Postgres } from "./postgres.js";
import type { Tip } from "./wal.js";
import { lsnOf } from "./wal.js";

const STATUS_INTERVAL_US = 1_000_000;

/** A commit that waits for the quorum. */
interface Waiter {
  readonly tip: Tip;
  readonly end: number;
  readonly write: number;
}

/** Commits of one Postgres that wait for the quorum. */
export class Commits {
  private waiters: Waiter[] = [];
  private isUpdateScheduled = false;

  constructor(private readonly postgres: Postgres) {}

  get hasWaiters(): boolean {
    return this.waiters.length > 0;
  }

  begin(write: number): void {
    this.postgres.insert(write, null, (tip) => {
      this.waiters.push({ tip, end: lsnOf(tip), write });
      this.requestStatusUpdates();
    });
  }

  /**
   * Followers send a status update every second even without new WAL, which releases commits that an earlier update
   * missed (design/postgres.md#trap-13).
   */
  private requestStatusUpdates(): void {
    if (this.isUpdateScheduled) return;
    this.isUpdateScheduled = true;
    this.postgres.wait(STATUS_INTERVAL_US, () => {
      this.isUpdateScheduled = false;
      if (this.waiters.length === 0) return;
      this.postgres.replication.requestStatusUpdates();
      this.requestStatusUpdates();
    });
  }

  /**
   * A client cancels its wait: COMMIT returns with a warning, and the row is visible (design/postgres.md#trap-14).
   * @returns the write.
   */
  cancel(): number | undefined {
    return this.waiters.pop()?.write;
  }

  /** Releases all waiting commits up to this LSN. */
  release(lsn: number, by: string): void {
    const { postgres } = this;
    const { world } = postgres.machine;
    for (let next = this.waiters[0]; next !== undefined && next.end <= lsn; next = this.waiters[0]) {
      this.waiters.shift();
      postgres.visible = next.tip;
      world.observer?.acknowledged(next.tip);
      world.checkerOf(postgres.machine).acknowledged(postgres, next.tip, by);
      world.clients.acknowledged(next.write);
    }
  }

  /** Discards all waiting commits when the server dies. */
  reset(): void {
    this.waiters = [];
    this.isUpdateScheduled = false;
  }
}
