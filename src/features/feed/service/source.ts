/**
 * Presents the messages of a publication as one continuous sequence across leader changes. Each message is delivered
 * once, and only for durable transactions.
 */

import { setTimeout as delay } from "node:timers/promises";
import { type Lsn, maxLsn, minLsn, parseLsn } from "../../../core/wal/lsn.js";
import { connectionErrorMessage } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import { requireResponse } from "../../../postgres/session/deadline.js";
import type { Progress } from "../api.js";
import { decodingError, isDecodingError } from "../decide/failure.js";
import { FeedError } from "../decide/feed_error.js";
import { DeliveryTracker } from "../decide.js";
import { type ClusterIdentity, disconnectLeader, findLeader, type Leader, watchLeader } from "./leader.js";
import { LeaderConnection, type LeaderConnectionOptions } from "./leader_connection.js";
import type { Message } from "./pgoutput.js";
import { checkLeader, requireResumableSlot, survivesFailover } from "./slot.js";

const RETRY_DELAY_MS = { first: 50, max: 1_000 };
/** Number of retries after PostgreSQL fails to decode at one WAL position. */
const MAX_DECODING_RETRIES = 5;
/** Generous, because the checks list every published table. A leader change ends them sooner. */
const CHECKS_MS = 120_000;
const IDLE_CHECK_MS = 1_000;
const NOTIFY_AFTER_MS = 5_000;
/** How often an idle feed advances its slot. Each advance costs a small commit, so the interval grows. */
const IDLE_PROBE_MS = { first: 5_000, max: 300_000 };

export interface SourceOptions extends LeaderConnectionOptions {
  readonly signal: AbortSignal;
  readonly note: (text: string) => void;
}

export class Source {
  readonly #options: SourceOptions;
  readonly #after: Lsn;
  readonly #timer: Periodic;
  #connection: LeaderConnection | null = null;
  #known: ClusterIdentity | null = null;
  /** Commits before this LSN need not be resent. Null: use the slot's position. */
  #confirmed: Lsn | null = null;
  #acked: Lsn = 0n;
  #delivered: DeliveryTracker;
  #onAck: (() => void) | null = null;
  #idleProbe = { everyMs: IDLE_PROBE_MS.first, lastMs: performance.now() };
  /** Consecutive connections that failed before delivering a message. */
  #connectionFailures = 0;
  /** Consecutive connections that ended with a decoding error. */
  #decodingErrors = 0;

  /** @param after the LSN of the last transaction that the consumer has processed, or 0 to use the slot's position. */
  constructor(options: SourceOptions, after: Lsn) {
    this.#options = options;
    this.#after = after;
    this.#delivered = new DeliveryTracker(after);
    this.#acked = after;
    this.#timer = new Periodic(() => this.#advanceIdleSlot(), { intervalMs: IDLE_CHECK_MS, keepAlive: true }).start();
    options.signal.addEventListener("abort", this.#interrupt);
  }

  readonly #interrupt = (): void => {
    this.#connection?.interrupt();
    this.#onAck?.();
  };

  /** Starts streaming at this LSN, using the connections on which the slot was just created. */
  begin(leader: Leader, from: Lsn): void {
    this.#acked = from - 1n;
    this.#delivered = new DeliveryTracker(this.#acked);
    this.#confirmed = from;
    this.#startStreaming(leader, from);
  }

  /** Rejects when the signal aborts, and with a `FeedError` when the feed cannot go on. */
  async next(): Promise<Message> {
    for (;;) {
      this.#options.signal.throwIfAborted();
      const connection = this.#connection ?? (await this.#connect());
      try {
        const message = await connection.next();
        this.#connectionFailures = 0;
        this.#decodingErrors = 0;
        if (!this.#delivered.isNew(message)) continue;
        if (message.kind === "begin") this.#idleProbe = { everyMs: IDLE_PROBE_MS.first, lastMs: performance.now() };
        if (message.kind === "commit") this.#confirm();
        return message;
      } catch (error) {
        this.#options.signal.throwIfAborted();
        connection.drop(error);
        this.#connection = null;
        if (error instanceof FeedError) throw error;
        this.#decodingErrors = isDecodingError(error) ? this.#decodingErrors + 1 : 0;
        if (isDecodingError(error) && this.#decodingErrors > MAX_DECODING_RETRIES) throw decodingError(error);
        this.#options.note(
          `lost connection to ${connection.leader.hostPort}: ${connectionErrorMessage(error)}; searching for the leader`,
        );
        await this.#backOff();
      }
    }
  }

  /** Avoids a busy loop when every connection fails before its first message. */
  async #backOff(): Promise<void> {
    const ms = Math.min(RETRY_DELAY_MS.first * 2 ** this.#connectionFailures, RETRY_DELAY_MS.max);
    this.#connectionFailures += 1;
    await delay(ms, undefined, { signal: this.#options.signal }).catch(() => undefined);
  }

  ack(lsn: Lsn): void {
    this.#acked = maxLsn(this.#acked, lsn);
    this.#confirm();
    this.#onAck?.();
  }

  /** Resolves once this LSN is acknowledged. @param signal aborts the wait. */
  async waitForAck(lsn: Lsn, signal: AbortSignal): Promise<void> {
    const { note } = this.#options;
    const wake = () => this.#onAck?.();
    signal.addEventListener("abort", wake);
    const timer = setTimeout(
      () => note("waiting for the consumer to acknowledge the initial snapshot"),
      NOTIFY_AFTER_MS,
    );
    try {
      while (this.#acked < lsn) {
        signal.throwIfAborted();
        await new Promise<void>((resolve) => {
          this.#onAck = resolve;
        });
      }
    } finally {
      clearTimeout(timer);
      signal.removeEventListener("abort", wake);
    }
  }

  async progress(): Promise<Progress | null> {
    const status = await this.#connection?.slotStatus().catch(() => null);
    if (status === null || status === undefined) return null;
    const { oldestMs } = this.#delivered;
    const confirmed = this.#connection?.stream.confirmed ?? 0n;
    const written = parseLsn(status.written);
    return {
      lagBytes: confirmed === 0n || written < confirmed ? 0n : written - confirmed,
      lagSeconds: oldestMs === null ? 0 : Math.max(0, (Date.now() - oldestMs) / 1000),
      sparedBytes: status.spared === null ? null : BigInt(status.spared),
    };
  }

  async end(): Promise<void> {
    this.#options.signal.removeEventListener("abort", this.#interrupt);
    void this.#timer.stop();
    await this.#connection?.end();
    this.#connection = null;
  }

  /** Waits for a leader, with no timeout. */
  findLeader(): Promise<Leader> {
    return this.#retryOnLeader(async (leader) => leader);
  }

  #connect(): Promise<LeaderConnection> {
    const { slot } = this.#options;
    return this.#retryOnLeader(async (leader) => {
      const unwatch = watchLeader(leader, this.#options);
      const checks = checkLeader(leader, this.#options).then(() => requireResumableSlot(leader, slot, this.#confirmed));
      await requireResponse(leader.session, checks, CHECKS_MS).finally(unwatch);
      return this.#startStreaming(leader, this.#confirmed ?? (this.#after === 0n ? 0n : this.#after + 1n));
    });
  }

  /** Retries `attempt` on the current leader until it succeeds or fails permanently. */
  async #retryOnLeader<Done>(attempt: (leader: Leader) => Promise<Done>): Promise<Done> {
    const { signal, note, slot, addresses } = this.#options;
    for (let waitMs = RETRY_DELAY_MS.first; ; waitMs = Math.min(2 * waitMs, RETRY_DELAY_MS.max)) {
      signal.throwIfAborted();
      let leader: Leader | null = null;
      try {
        leader = await findLeader(addresses, slot, this.#known);
        return await attempt(leader);
      } catch (error) {
        if (leader !== null) disconnectLeader(leader);
        if (error instanceof FeedError) throw error;
        signal.throwIfAborted();
        note(`waiting for ${leader === null ? "a leader" : leader.hostPort}: ${connectionErrorMessage(error)}`);
        await delay(waitMs, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  #startStreaming(leader: Leader, from: Lsn): LeaderConnection {
    this.#known = leader;
    this.#delivered.onReconnect();
    this.#connection = new LeaderConnection(leader, this.#options, from);
    const limit =
      `; PostgreSQL ${leader.major} loses the replication slot when the leader changes, after which the feed ` +
      "cannot resume";
    this.#options.note(`connected to ${leader.hostPort}${survivesFailover(leader) ? "" : limit}`);
    return this.#connection;
  }

  /** Confirms the acknowledged LSN, limited to what has been delivered. */
  #confirm(): void {
    const lsn = this.#delivered.acknowledge(this.#acked);
    // Any later commit record starts after this LSN.
    if (lsn > 0n) this.#confirmUpTo(lsn + 1n);
  }

  #confirmUpTo(lsn: Lsn): void {
    this.#confirmed = maxLsn(this.#confirmed ?? 0n, lsn);
    this.#connection?.stream.confirm(lsn);
  }

  /** Without this, the slot of an idle consumer would retain the WAL written for all other tables. */
  #advanceIdleSlot(): void {
    const connection = this.#connection;
    if (connection === null || !this.#delivered.allAcknowledged) return;
    const { caughtUpLsn } = connection.stream;
    // WAL that no quorum has flushed may be replaced by the next leader with WAL that has changes for this consumer.
    const durable = minLsn(caughtUpLsn, connection.durability.durableLsn);
    if (durable > connection.stream.confirmed) this.#confirmUpTo(durable);
    if (caughtUpLsn <= connection.stream.confirmed) return;
    const { everyMs, lastMs } = this.#idleProbe;
    if (performance.now() - lastMs < everyMs) return;
    this.#idleProbe = { everyMs: Math.min(1.5 * everyMs, IDLE_PROBE_MS.max), lastMs: performance.now() };
    connection.durability.requestProbe(caughtUpLsn);
  }
}
