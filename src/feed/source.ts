/**
 * Presents the messages of a publication as one continuous sequence across leader changes. Each message is delivered
 * once, and only for durable transactions.
 */

import { setTimeout as delay } from "node:timers/promises";
import { type Lsn, maxLsn, minLsn, parseLsn } from "../core/log/lsn.js";
import { messageOf } from "../platform/errors.js";
import type { Progress } from "./api.js";
import { isOfThePlace, stuck } from "./failure.js";
import { FeedError } from "./feed_error.js";
import { findLeader, type Known, type Leader, leave } from "./leader.js";
import { Link, type LinkOptions } from "./link.js";
import type { Message } from "./pgoutput.js";
import { checkLeader, requirePlace, survivesFailover } from "./place.js";
import { Shown } from "./shown.js";

const AGAIN_MS = { first: 50, most: 1_000 };
/** Number of retries after PostgreSQL fails to decode at one WAL position. */
const SAME_PLACE_TIMES = 5;
const IDLE_LOOK_MS = 1_000;
const NOTE_AFTER_MS = 5_000;
/** How often an idle feed advances its slot. Each advance costs a small commit, so the interval grows. */
const IDLE_PROOF_MS = { first: 5_000, most: 300_000 };

export interface SourceOptions extends LinkOptions {
  readonly signal: AbortSignal;
  readonly note: (text: string) => void;
}

export class Source {
  readonly #options: SourceOptions;
  readonly #after: Lsn;
  readonly #timer: NodeJS.Timeout;
  #link: Link | null = null;
  #known: Known | null = null;
  /** Commits before this LSN need not be resent. Null: use the slot's position. */
  #confirmed: Lsn | null = null;
  #acked: Lsn = 0n;
  #shown: Shown;
  #onAck: (() => void) | null = null;
  #idleProof = { everyMs: IDLE_PROOF_MS.first, lastMs: performance.now() };
  /** Consecutive connections that failed before delivering a message. */
  #losses = 0;
  /** Consecutive connections that ended with a decoding error. */
  #refusals = 0;

  /** @param after the LSN of the last transaction that the consumer has processed, or 0 to use the slot's position. */
  constructor(options: SourceOptions, after: Lsn) {
    this.#options = options;
    this.#after = after;
    this.#shown = new Shown(after);
    this.#acked = after;
    this.#timer = setInterval(() => this.#moveOn(), IDLE_LOOK_MS);
    options.signal.addEventListener("abort", this.#interrupt);
  }

  readonly #interrupt = (): void => {
    this.#link?.interrupt();
    this.#onAck?.();
  };

  /** Starts streaming at this LSN, using the connections on which the slot was just created. */
  begin(leader: Leader, from: Lsn): void {
    this.#acked = from - 1n;
    this.#shown = new Shown(this.#acked);
    this.#confirmed = from;
    this.#adopt(leader, from);
  }

  /** Rejects when the signal aborts, and with a `FeedError` when the feed cannot go on. */
  async next(): Promise<Message> {
    for (;;) {
      this.#options.signal.throwIfAborted();
      const link = this.#link ?? (await this.#connect());
      try {
        const message = await link.next();
        this.#losses = 0;
        this.#refusals = 0;
        if (!this.#shown.isNew(message)) continue;
        if (message.kind === "begin") this.#idleProof = { everyMs: IDLE_PROOF_MS.first, lastMs: performance.now() };
        if (message.kind === "commit") this.#confirm();
        return message;
      } catch (error) {
        this.#options.signal.throwIfAborted();
        link.drop(error);
        this.#link = null;
        if (error instanceof FeedError) throw error;
        this.#refusals = isOfThePlace(error) ? this.#refusals + 1 : 0;
        if (isOfThePlace(error) && this.#refusals > SAME_PLACE_TIMES) throw stuck(error);
        this.#options.note(`lost connection to ${link.leader.place}: ${messageOf(error)}; searching for the leader`);
        await this.#rest();
      }
    }
  }

  /** Avoids a busy loop when every connection fails before its first message. */
  async #rest(): Promise<void> {
    const ms = Math.min(AGAIN_MS.first * 2 ** this.#losses, AGAIN_MS.most);
    this.#losses += 1;
    await delay(ms, undefined, { signal: this.#options.signal }).catch(() => undefined);
  }

  ack(lsn: Lsn): void {
    this.#acked = maxLsn(this.#acked, lsn);
    this.#confirm();
    this.#onAck?.();
  }

  /** Resolves once this LSN is acknowledged. @param signal aborts the wait. */
  async acked(lsn: Lsn, signal: AbortSignal): Promise<void> {
    const { note } = this.#options;
    const wake = () => this.#onAck?.();
    signal.addEventListener("abort", wake);
    const told = setTimeout(() => note("waiting for the consumer to acknowledge the initial snapshot"), NOTE_AFTER_MS);
    try {
      while (this.#acked < lsn) {
        signal.throwIfAborted();
        await new Promise<void>((resolve) => {
          this.#onAck = resolve;
        });
      }
    } finally {
      clearTimeout(told);
      signal.removeEventListener("abort", wake);
    }
  }

  async progress(): Promise<Progress | null> {
    const standing = await this.#link?.standing().catch(() => null);
    if (standing === null || standing === undefined) return null;
    const { oldestMs } = this.#shown;
    const confirmed = this.#link?.stream.confirmed ?? 0n;
    const written = parseLsn(standing.written);
    return {
      lagBytes: confirmed === 0n || written < confirmed ? 0n : written - confirmed,
      lagSeconds: oldestMs === null ? 0 : Math.max(0, (Date.now() - oldestMs) / 1000),
      sparedBytes: standing.spared === null ? null : BigInt(standing.spared),
    };
  }

  async end(): Promise<void> {
    this.#options.signal.removeEventListener("abort", this.#interrupt);
    clearInterval(this.#timer);
    await this.#link?.end();
    this.#link = null;
  }

  /** Waits for a leader, with no timeout. */
  findLeader(): Promise<Leader> {
    return this.#until(async (leader) => leader);
  }

  #connect(): Promise<Link> {
    const { slot } = this.#options;
    return this.#until(async (leader) => {
      await checkLeader(leader, this.#options);
      await requirePlace(leader, slot, this.#confirmed);
      return this.#adopt(leader, this.#confirmed ?? (this.#after === 0n ? 0n : this.#after + 1n));
    });
  }

  /** Retries `attempt` on the current leader until it succeeds or fails permanently. */
  async #until<Done>(attempt: (leader: Leader) => Promise<Done>): Promise<Done> {
    const { signal, note, slot, addresses } = this.#options;
    for (let waitMs = AGAIN_MS.first; ; waitMs = Math.min(2 * waitMs, AGAIN_MS.most)) {
      signal.throwIfAborted();
      let leader: Leader | null = null;
      try {
        leader = await findLeader(addresses, slot, this.#known);
        return await attempt(leader);
      } catch (error) {
        if (leader !== null) leave(leader);
        if (error instanceof FeedError) throw error;
        note(`waiting for ${leader === null ? "a leader" : leader.place}: ${messageOf(error)}`);
        await delay(waitMs, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  #adopt(leader: Leader, from: Lsn): Link {
    this.#known = leader;
    this.#shown.beginAgain();
    this.#link = new Link(leader, this.#options, from);
    const limit =
      `; PostgreSQL ${leader.major} loses the replication slot when the leader changes, after which the feed ` +
      "cannot resume";
    this.#options.note(`connected to ${leader.place}${survivesFailover(leader) ? "" : limit}`);
    return this.#link;
  }

  /** Confirms the acknowledged LSN, limited to what has been delivered. */
  #confirm(): void {
    const lsn = this.#shown.acknowledged(this.#acked);
    // Any later commit record starts after this LSN.
    if (lsn > 0n) this.#confirmUpTo(lsn + 1n);
  }

  #confirmUpTo(lsn: Lsn): void {
    this.#confirmed = maxLsn(this.#confirmed ?? 0n, lsn);
    this.#link?.stream.confirm(lsn);
  }

  /** Without this, the slot of an idle consumer would retain the WAL written for all other tables. */
  #moveOn(): void {
    const link = this.#link;
    if (link === null || !this.#shown.allAcknowledged) return;
    const { quietUpTo } = link.stream;
    // WAL that no quorum has flushed may be replaced by the next leader with WAL that has changes for this consumer.
    const durable = minLsn(quietUpTo, link.durability.proven);
    if (durable > link.stream.confirmed) this.#confirmUpTo(durable);
    if (quietUpTo <= link.stream.confirmed) return;
    const { everyMs, lastMs } = this.#idleProof;
    if (performance.now() - lastMs < everyMs) return;
    this.#idleProof = { everyMs: Math.min(1.5 * everyMs, IDLE_PROOF_MS.most), lastMs: performance.now() };
    link.durability.want(quietUpTo);
  }
}
