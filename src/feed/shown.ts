/**
 * Tracks what a feed has delivered, to drop duplicates: after a reconnect, PostgreSQL resends everything that was not
 * confirmed.
 */
import { type Lsn, minLsn } from "../core/log/lsn.js";
import { RESTART_HINT } from "./failure.js";
import { FeedError } from "./feed_error.js";
import type { Message } from "./pgoutput.js";

export class Shown {
  /** The last transaction that was delivered completely. */
  #whole: Lsn;
  /** The transaction whose BEGIN was delivered but whose COMMIT was not. */
  #partly: { readonly lsn: Lsn; changes: number } | null = null;
  /** Number of resent changes of the current transaction that remain to be skipped. */
  #repeats = 0;
  /** Delivered but unacknowledged transactions, starting at index `#oldest`. */
  #open: { readonly lsn: Lsn; readonly committedMs: number }[] = [];
  #oldest = 0;

  constructor(after: Lsn) {
    this.#whole = after;
  }

  get isWhole(): boolean {
    return this.#partly === null;
  }

  /** Commit time of the oldest unacknowledged transaction, or null if there is none. */
  get oldestMs(): number | null {
    return this.#open[this.#oldest]?.committedMs ?? null;
  }

  get allAcknowledged(): boolean {
    return this.isWhole && this.#oldest === this.#open.length;
  }

  /** Call after a reconnect: the new stream starts before all unconfirmed transactions. */
  beginAgain(): void {
    this.#repeats = 0;
  }

  /** Whether to deliver this message. @throws FeedError if a partially delivered transaction no longer exists. */
  isNew(message: Message): boolean {
    if (message.kind === "begin") return this.#begins(message.lsn, message.committedAt.getTime());
    const partly = this.#partly;
    // Part of a transaction that was already delivered.
    if (partly === null) return false;
    if (message.kind === "commit") {
      this.#whole = partly.lsn;
      this.#partly = null;
      return true;
    }
    if (this.#repeats > 0) {
      this.#repeats -= 1;
      return false;
    }
    partly.changes += 1;
    return true;
  }

  /** Records an acknowledgement up to this LSN, and returns the LSN up to which nothing needs to be resent. */
  acknowledged(lsn: Lsn): Lsn {
    const upTo = minLsn(lsn, this.#whole);
    while (this.#oldest < this.#open.length && (this.#open[this.#oldest]?.lsn ?? 0n) <= upTo) this.#oldest += 1;
    // Compact only occasionally: a consumer may be a million transactions behind and acknowledge them one at a time.
    if (this.#oldest > this.#open.length / 2) {
      this.#open = this.#open.slice(this.#oldest);
      this.#oldest = 0;
    }
    return upTo;
  }

  #begins(lsn: Lsn, committedMs: number): boolean {
    if (lsn <= this.#whole) return false;
    if (this.#partly?.lsn === lsn) {
      this.#repeats = this.#partly.changes;
      return false;
    }
    if (this.#partly !== null)
      throw new FeedError(
        "place_lost",
        `could not resume: a partially delivered transaction does not exist on the new leader. ${RESTART_HINT}`,
      );
    this.#partly = { lsn, changes: 0 };
    this.#open.push({ lsn, committedMs });
    return true;
  }
}
