/**
 * Tracks what a feed has delivered, to drop duplicates: after a reconnect, PostgreSQL resends everything that was not
 * confirmed.
 */
import { type Lsn, minLsn } from "../../core/wal/lsn.js";
import { RESTART_HINT } from "./decide/failure.js";
import { FeedError } from "./decide/feed_error.js";
import type { Message } from "./service/pgoutput.js";

export class DeliveryTracker {
  /** The last transaction that was delivered completely. */
  #lastComplete: Lsn;
  /** The transaction whose BEGIN was delivered but whose COMMIT was not. */
  #partial: { readonly lsn: Lsn; changes: number } | null = null;
  /** Number of resent changes of the current transaction that remain to be skipped. */
  #repeats = 0;
  /** Delivered but unacknowledged transactions, starting at index `#oldest`. */
  #unacknowledged: { readonly lsn: Lsn; readonly committedMs: number }[] = [];
  #oldest = 0;

  constructor(after: Lsn) {
    this.#lastComplete = after;
  }

  get isBetweenTransactions(): boolean {
    return this.#partial === null;
  }

  /** Commit time of the oldest unacknowledged transaction, or null if there is none. */
  get oldestMs(): number | null {
    return this.#unacknowledged[this.#oldest]?.committedMs ?? null;
  }

  get allAcknowledged(): boolean {
    return this.isBetweenTransactions && this.#oldest === this.#unacknowledged.length;
  }

  /** Call after a reconnect: the new stream starts before all unconfirmed transactions. */
  onReconnect(): void {
    this.#repeats = 0;
  }

  /** Whether to deliver this message. @throws FeedError if a partially delivered transaction no longer exists. */
  isNew(message: Message): boolean {
    if (message.kind === "begin") return this.#onBegin(message.lsn, message.committedAt.getTime());
    const partial = this.#partial;
    // Part of a transaction that was already delivered.
    if (partial === null) return false;
    if (message.kind === "commit") {
      this.#lastComplete = partial.lsn;
      this.#partial = null;
      return true;
    }
    if (this.#repeats > 0) {
      this.#repeats -= 1;
      return false;
    }
    partial.changes += 1;
    return true;
  }

  /** Records an acknowledgement up to this LSN, and returns the LSN up to which nothing needs to be resent. */
  acknowledge(lsn: Lsn): Lsn {
    const upTo = minLsn(lsn, this.#lastComplete);
    while (this.#oldest < this.#unacknowledged.length && (this.#unacknowledged[this.#oldest]?.lsn ?? 0n) <= upTo)
      this.#oldest += 1;
    // Compact only occasionally: a consumer may be a million transactions behind and acknowledge them one at a time.
    if (this.#oldest > this.#unacknowledged.length / 2) {
      this.#unacknowledged = this.#unacknowledged.slice(this.#oldest);
      this.#oldest = 0;
    }
    return upTo;
  }

  #onBegin(lsn: Lsn, committedMs: number): boolean {
    if (lsn <= this.#lastComplete) return false;
    if (this.#partial?.lsn === lsn) {
      this.#repeats = this.#partial.changes;
      return false;
    }
    if (this.#partial !== null)
      throw new FeedError(
        "place_lost",
        `could not resume: a partially delivered transaction does not exist on the new leader`,
        { hint: RESTART_HINT },
      );
    this.#partial = { lsn, changes: 0 };
    this.#unacknowledged.push({ lsn, committedMs });
    return true;
  }
}
