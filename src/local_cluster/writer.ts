import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { disconnect, outcomeOfError, voidsAcknowledgement } from "./client.js";
import { LeaderFinder, type NodeTarget } from "./leader_finder.js";
import { Ledger, type Outcome } from "./ledger.js";
import { until, wallMs } from "./waiting.js";

export const RETRY_MS = 10;
export const CLIENTS = 4;

export interface WriterOptions {
  readonly targets: readonly NodeTarget[];
  /** Defaults to a ledger in memory. */
  readonly ledger?: Ledger;
  /** The quoted name of a table with a column `n`. Defaults to that of `createTable`. */
  readonly table?: string;
  /** The first value of `n`. Defaults to 1. */
  readonly firstRow?: number;
  readonly clients: number;
  /** Delay between two writes of a client. Defaults to none. */
  readonly pauseMs?: number;
  /** Retry interval while there is no leader; defaults to 10 ms. Each attempt makes a standby fork a backend. */
  readonly retryMs?: number;
}

interface Connection {
  readonly client: pg.Client;
  readonly openedAt: number;
  /** Set when a notice warns that the current statement's commit may not have reached a quorum. */
  voided: boolean;
  broken: boolean;
}

interface Watch {
  readonly since: number;
  readonly resolve: (gap: Gap) => void;
}

/** An interval without acknowledged writes, in `wallMs` time. */
export interface Gap {
  /** The last acknowledgement by the old leader. */
  readonly lastMs: number;
  /** The first acknowledgement of a write on a newer connection. */
  readonly firstMs: number;
}

/** Runs several clients that insert rows continuously and retry while there is no leader. */
export class Writer {
  readonly ledger: Ledger;
  readonly #options: WriterOptions;
  readonly #finder: LeaderFinder;
  readonly #open = new Set<Connection>();
  readonly #watches = new Set<Watch>();
  #loops: readonly Promise<void>[] = [];
  #next: number;
  #stopping = false;
  #paused: { readonly over: Promise<void>; readonly wake: () => void } | null = null;
  #lastAckMs = 0;
  #lastError = "none";

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#next = options.firstRow ?? 1;
    this.ledger = options.ledger ?? new Ledger();
    this.#finder = new LeaderFinder({ targets: options.targets, retryMs: options.retryMs ?? RETRY_MS });
  }

  start(): void {
    this.#loops = Array.from({ length: this.#options.clients }, () => this.#client());
  }

  get connectedClients(): number {
    return this.#open.size;
  }

  /** Waits until a write that begins after this call is acknowledged, on any connection. */
  async waitForWrites(deadlineMs: number): Promise<void> {
    const acked = this.ledger.get("acked");
    // Each client may already have one write in progress.
    const earlier = acked.length + this.#options.clients;
    const what = () => `writes to be acknowledged (last error: ${this.#lastError})`;
    const { signal } = new AbortController();
    await until(() => acked.length > earlier || null, { what, deadlineMs, everyMs: RETRY_MS, signal });
  }

  /** Pauses all clients until `resume` is called. */
  pause(): void {
    if (this.#paused !== null) return;
    let wake = () => {};
    const over = new Promise<void>((resolve) => {
      wake = resolve;
    });
    this.#paused = { over, wake };
  }

  resume(): void {
    this.#paused?.wake();
    this.#paused = null;
  }

  /** Waits for the outcome of all writes in progress. Each has its target's query timeout. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.resume();
    await Promise.all(this.#loops);
    this.#finder.close();
  }

  /** Closes all connections immediately. Writes in progress get an unknown outcome. */
  async abort(): Promise<void> {
    this.#stopping = true;
    for (const { client } of this.#open) disconnect(client);
    await this.stop();
  }

  /**
   * Resolves with the time of the first acknowledgement for which both the write and its connection started after
   * `since`. Backends of a killed postmaster can still acknowledge writes on older connections for a few milliseconds,
   * which does not end the outage.
   */
  async firstAckSince(since: number, signal: AbortSignal): Promise<number> {
    return (await this.gapSince(since, signal)).firstMs;
  }

  /** Like `firstAckSince`, but also returns the time of the preceding acknowledgement. */
  gapSince(since: number, signal: AbortSignal): Promise<Gap> {
    return new Promise((resolve, reject) => {
      const watch = { since, resolve };
      this.#watches.add(watch);
      signal.addEventListener("abort", () => reject(signal.reason), { once: true });
    });
  }

  async #client(): Promise<void> {
    let connection: Connection | null = null;
    while (!this.#stopping) {
      if (this.#paused !== null) {
        await this.#paused.over;
        continue;
      }
      const n = this.#next++;
      const beganAt = wallMs();
      connection ??= await this.#connect();
      if (connection === null) {
        // No leader was found within the retry interval. Nothing was sent, so the row cannot exist.
        this.ledger.record(n, "refused", wallMs());
        continue;
      }
      const outcome = await this.#insert(connection, n);
      const endedAt = wallMs();
      this.ledger.record(n, outcome, endedAt);
      if (outcome === "acked") this.#acknowledged(beganAt, connection.openedAt, endedAt);
      if (!connection.broken) {
        if (this.#options.pauseMs !== undefined) await delay(this.#options.pauseMs);
        continue;
      }
      this.#close(connection);
      connection = null;
      this.#finder.invalidate();
      await delay(this.#options.retryMs ?? RETRY_MS);
    }
    if (connection !== null) this.#close(connection);
  }

  async #connect(): Promise<Connection | null> {
    const client = await this.#finder.attempt();
    if (client === null) return null;
    const connection: Connection = { client, openedAt: wallMs(), voided: false, broken: false };
    client.on("notice", (notice) => {
      if (voidsAcknowledgement(notice)) connection.voided = true;
    });
    client.on("end", () => {
      connection.broken = true;
    });
    this.#open.add(connection);
    return connection;
  }

  async #insert(connection: Connection, n: number): Promise<Outcome> {
    const { table = "public.demo_ledger" } = this.#options;
    connection.voided = false;
    try {
      await connection.client.query(`insert into ${table} (n) values ($1)`, [n]);
      return connection.voided ? "unknown" : "acked";
    } catch (error) {
      // A former leader that is now a standby returns an ERROR but keeps the connection open.
      connection.broken = true;
      this.#lastError = String(error);
      return outcomeOfError(error);
    }
  }

  #acknowledged(beganAt: number, openedAt: number, ackedAt: number): void {
    for (const watch of this.#watches) {
      if (Math.min(beganAt, openedAt) < watch.since) continue;
      this.#watches.delete(watch);
      watch.resolve({ lastMs: this.#lastAckMs, firstMs: ackedAt });
    }
    this.#lastAckMs = ackedAt;
  }

  #close(connection: Connection): void {
    this.#open.delete(connection);
    disconnect(connection.client);
  }
}
