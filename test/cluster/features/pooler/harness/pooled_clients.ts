import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { HEAL_MS } from "../../../harness/cluster.js";
import { PersistentClients } from "../../../harness/persistent_clients.js";
import { waitFor } from "../../../harness/waiting.js";

/** Keeps transactions open for much of the time, without saturating the CPU. */
const IN_TRANSACTION_MS = 20;

async function insert(client: pg.Client, n: number): Promise<void> {
  for (const text of ["begin", "select 1"]) await client.query(text);
  await delay(IN_TRANSACTION_MS);
  for (const text of [`insert into held values (${n})`, "commit"]) await client.query(text);
}

/** Clients that insert numbers into the table `held` in multi-statement transactions. */
export class PooledClients extends PersistentClients {
  constructor(
    private readonly clients: readonly pg.Client[],
    pauseMs = 0,
  ) {
    super(
      clients.map((client) => (n) => insert(client, n)),
      pauseMs,
    );
  }

  async waitForProgress(): Promise<void> {
    const goal = this.acked.length + 5 * this.clients.length;
    await waitFor("the clients to make progress", HEAL_MS, () => this.acked.length >= goal || this.errors.length > 0);
  }
}
