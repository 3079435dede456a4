import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { HEAL_MS } from "../../../harness/cluster.js";
import { waitFor } from "../../../harness/waiting.js";

/** Keeps transactions open for much of the time, without saturating the CPU. */
const IN_TRANSACTION_MS = 20;

/**
 * Clients that insert numbers into the table `held` in multi-statement transactions. Unlike those of a `Writer`, they
 * never reconnect: each stops at its first error.
 */
export class PooledClients {
  readonly acked: number[] = [];
  private readonly errors: string[] = [];
  private stopped = false;
  private next = 1;
  private readonly loops: Promise<void>[];

  /** @param pauseMs the time between two transactions of a client. */
  constructor(
    private readonly clients: readonly pg.Client[],
    private readonly pauseMs = 0,
  ) {
    this.loops = clients.map((client) => this.write(client));
  }

  async waitForProgress(): Promise<void> {
    const goal = this.acked.length + 5 * this.clients.length;
    await waitFor("the clients to make progress", HEAL_MS, () => this.acked.length >= goal || this.errors.length > 0);
  }

  /** @returns the errors. */
  async end(): Promise<readonly string[]> {
    this.stopped = true;
    await Promise.all(this.loops);
    return this.errors;
  }

  private async write(client: pg.Client): Promise<void> {
    try {
      while (!this.stopped) {
        const n = this.next++;
        for (const text of ["begin", "select 1"]) await client.query(text);
        await delay(IN_TRANSACTION_MS);
        for (const text of [`insert into held values (${n})`, "commit"]) await client.query(text);
        this.acked.push(n);
        await delay(this.pauseMs);
      }
    } catch (error) {
      this.errors.push((error as Error).message);
    }
  }
}
