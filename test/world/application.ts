import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import {
  type ConnectTarget,
  disconnect,
  outcomeOfError,
  voidsAcknowledgement,
} from "../../src/local_cluster/client.js";
import { LeaderFinder } from "../../src/local_cluster/leader_finder.js";
import { waitFor } from "../pg/cluster/waiting.js";

const CLIENTS = 2;
const PAUSE_MS = 15;
const RETRY_MS = 100;

/** A typical application: writes rows on whichever node accepts them, and records each outcome. */
export class Application {
  readonly acked = new Set<number>();
  readonly refused = new Set<number>();
  /** The message of the last failed write. */
  lastError = "no node accepts writes";
  readonly #finder: LeaderFinder;
  readonly #table: string;
  readonly #loops: readonly Promise<void>[];
  #next = 1;
  #stopping = false;
  /** The highest acknowledged row number. */
  #latest = 0;

  /** @param table the quoted, qualified table name. */
  constructor(addresses: readonly ConnectTarget[], table: string) {
    this.#finder = new LeaderFinder({ targets: addresses, retryMs: RETRY_MS });
    this.#table = table;
    this.#loops = Array.from({ length: CLIENTS }, () => this.#write());
  }

  /** Waits until a row written after this call is acknowledged. */
  async waitForWrites(deadlineMs: number): Promise<void> {
    const from = this.#next;
    const what = () => `the application's writes to be acknowledged: ${this.lastError}`;
    await waitFor(what, deadlineMs, () => this.#latest >= from);
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    this.#finder.close();
    await Promise.all(this.#loops);
  }

  /** @returns the discrepancies between a node's rows and the recorded outcomes. */
  discrepancies(rows: readonly number[]): readonly string[] {
    const present = new Set(rows);
    const lost = [...this.acked].filter((n) => !present.has(n));
    const phantoms = rows.filter((n) => this.refused.has(n));
    return [
      ...(lost.length === 0
        ? []
        : [`${lost.length} of ${this.acked.size} acknowledged rows are lost: ${formatSample(lost)}`]),
      ...(phantoms.length === 0 ? [] : [`${phantoms.length} refused rows are present: ${formatSample(phantoms)}`]),
    ];
  }

  async #write(): Promise<void> {
    let client: pg.Client | null = null;
    let voided = false;
    while (!this.#stopping) {
      if (client === null) {
        client = await this.#finder.attempt();
        client?.on("notice", (notice) => {
          voided ||= voidsAcknowledgement(notice);
        });
        continue;
      }
      const n = this.#next++;
      voided = false;
      const failure = await this.#insert(client, n);
      if (failure === null && !voided) {
        this.acked.add(n);
        this.#latest = Math.max(this.#latest, n);
      }
      if (failure !== null) {
        this.lastError = failure;
        this.#finder.invalidate();
        disconnect(client);
        client = null;
      }
      await delay(PAUSE_MS);
    }
    if (client !== null) disconnect(client);
  }

  /** @returns the error message, or null if the insert was acknowledged. */
  async #insert(client: pg.Client, n: number): Promise<string | null> {
    try {
      await client.query(`insert into ${this.#table} (n) values ($1)`, [n]);
      return null;
    } catch (error) {
      if (outcomeOfError(error) === "refused") this.refused.add(n);
      return (error as Error).message;
    }
  }
}

function formatSample(numbers: readonly number[]): string {
  return numbers.slice(0, 5).join(", ");
}
