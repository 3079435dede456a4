import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { hangUp, outcomeOfError, voidsAcknowledgement } from "./client.js";
import { type KnownPlace, LeaderFinder } from "./leader_finder.js";
import type { Ledger, Outcome } from "./ledger.js";
import { wallMs } from "./waiting.js";

export const RETRY_MS = 10;
export const CLIENTS = 4;

export interface WriterOptions {
  readonly places: readonly KnownPlace[];
  readonly ledger: Ledger;
  readonly clients: number;
  /** How long each client rests between two writes; not at all if absent. */
  readonly pauseMs?: number;
  /** How long they wait without a leader; 10 ms if absent. Each attempt costs a Postgres that does not lead a process. */
  readonly retryMs?: number;
}

interface Connection {
  readonly client: pg.Client;
  readonly openedAt: number;
  /** Set by a notice that says: no quorum may have the commit of the running statement. */
  voided: boolean;
  broken: boolean;
}

interface Watch {
  readonly since: number;
  readonly resolve: (gap: Gap) => void;
}

/** Unix ms, as `wallMs` gives them. */
export interface Gap {
  /** The last acknowledgement of the old leader. */
  readonly lastMs: number;
  /** The first acknowledgement of a write that began on a newer connection. */
  readonly firstMs: number;
}

/** Several clients that insert rows, one after the other, and without a leader try again every 10 ms. */
export class Writer {
  readonly #options: WriterOptions;
  readonly #finder: LeaderFinder;
  readonly #open = new Set<Connection>();
  readonly #watches = new Set<Watch>();
  #loops: readonly Promise<void>[] = [];
  #next = 1;
  #stopping = false;
  #resting: { readonly over: Promise<void>; readonly wake: () => void } | null = null;
  #lastAckMs = 0;

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#finder = new LeaderFinder({ places: options.places, retryMs: options.retryMs ?? RETRY_MS });
  }

  start(): void {
    this.#loops = Array.from({ length: this.#options.clients }, () => this.#client());
  }

  /** The clients write nothing until `goOn`. */
  rest(): void {
    if (this.#resting !== null) return;
    let wake = () => {};
    const over = new Promise<void>((resolve) => {
      wake = resolve;
    });
    this.#resting = { over, wake };
  }

  goOn(): void {
    this.#resting?.wake();
    this.#resting = null;
  }

  /** Waits for the outcome of every write under way; each has a deadline. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.goOn();
    await Promise.all(this.#loops);
    this.#finder.close();
  }

  /** Ends all connections at once. The outcome of writes under way is unknown. */
  async abort(): Promise<void> {
    this.#stopping = true;
    for (const { client } of this.#open) hangUp(client);
    await this.stop();
  }

  /**
   * Resolves with the time of the first acknowledgement of a write that began after `since`, on a connection that was opened
   * after `since`. The children of a killed postmaster may still acknowledge for some milliseconds on older connections, and
   * that does not end the outage.
   */
  async firstAckSince(since: number, signal: AbortSignal): Promise<number> {
    return (await this.gapSince(since, signal)).firstMs;
  }

  /** The same, with the last acknowledgement before it: between the two no write was acknowledged. */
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
      if (this.#resting !== null) {
        await this.#resting.over;
        continue;
      }
      const n = this.#next++;
      const beganAt = wallMs();
      connection ??= await this.#connect();
      if (connection === null) {
        // There was no leader for 10 ms. Nothing was sent, so the row cannot exist.
        this.#options.ledger.record(n, "refused", wallMs());
        continue;
      }
      const outcome = await this.#insert(connection, n);
      const endedAt = wallMs();
      this.#options.ledger.record(n, outcome, endedAt);
      if (outcome === "acked") this.#acknowledged(beganAt, connection.openedAt, endedAt);
      if (!connection.broken) {
        if (this.#options.pauseMs !== undefined) await delay(this.#options.pauseMs);
        continue;
      }
      this.#close(connection);
      connection = null;
      this.#finder.missed();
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
    connection.voided = false;
    try {
      await connection.client.query("insert into public.demo_ledger (n) values ($1)", [n]);
      return connection.voided ? "unknown" : "acked";
    } catch (error) {
      // A leader that has become a follower answers with an ERROR, and keeps the connection.
      connection.broken = true;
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
    hangUp(connection.client);
  }
}
