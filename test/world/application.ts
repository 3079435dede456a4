import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { hangUp, outcomeOfError, type Place, voidsAcknowledgement } from "../../src/local_cluster/client.js";
import { LeaderFinder } from "../../src/local_cluster/leader_finder.js";
import { waitFor } from "../pg/cluster/waiting.js";

const CLIENTS = 2;
const PAUSE_MS = 15;
const RETRY_MS = 100;

/** An ordinary client: it writes rows on whichever node takes them, and notes each answer. */
export class Application {
  readonly acked = new Set<number>();
  readonly refused = new Set<number>();
  /** What the last refusal said. */
  complaint = "no node takes writes";
  readonly #finder: LeaderFinder;
  readonly #table: string;
  readonly #loops: readonly Promise<void>[];
  #next = 1;
  #stopping = false;
  /** The highest number that is acknowledged. */
  #latest = 0;

  /** @param table as SQL writes it. */
  constructor(places: readonly Place[], table: string) {
    this.#finder = new LeaderFinder({ places, retryMs: RETRY_MS });
    this.#table = table;
    this.#loops = Array.from({ length: CLIENTS }, () => this.#write());
  }

  /** Waits for the acknowledgement of a row that is written after this call. */
  async goesOn(deadlineMs: number): Promise<void> {
    const from = this.#next;
    const what = () => `the application's writes to be acknowledged: ${this.complaint}`;
    await waitFor(what, deadlineMs, () => this.#latest >= from);
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    this.#finder.close();
    await Promise.all(this.#loops);
  }

  /** @returns what the rows of a node contradict. */
  faults(rows: readonly number[]): readonly string[] {
    const there = new Set(rows);
    const lost = [...this.acked].filter((n) => !there.has(n));
    const phantoms = rows.filter((n) => this.refused.has(n));
    return [
      ...(lost.length === 0 ? [] : [`${lost.length} of ${this.acked.size} acknowledged rows are lost: ${some(lost)}`]),
      ...(phantoms.length === 0 ? [] : [`${phantoms.length} refused rows are there: ${some(phantoms)}`]),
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
      const why = await this.#insert(client, n);
      if (why === null && !voided) {
        this.acked.add(n);
        this.#latest = Math.max(this.#latest, n);
      }
      if (why !== null) {
        this.complaint = why;
        this.#finder.missed();
        hangUp(client);
        client = null;
      }
      await delay(PAUSE_MS);
    }
    if (client !== null) hangUp(client);
  }

  /** @returns why it was not acknowledged; null if it was. */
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

function some(numbers: readonly number[]): string {
  return numbers.slice(0, 5).join(", ");
}
