import { setTimeout as delay } from "node:timers/promises";
import { connect, disconnect } from "../../../../../src/local_cluster/client.js";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import type { TestCluster } from "../../../harness/cluster.js";

const SLOT = "plain";
const POLL_INTERVAL_MS = 20;
const CHANGES = `select substring(data from 'n\\[bigint\\]:(-?\\d+)') as n from pg_logical_slot_get_changes('${SLOT}', null, null) where data like '%INSERT%'`;

/**
 * A conventional logical decoding consumer. It reads from the leader, and recreates its slot on the new leader after a
 * failover.
 */
export class LogicalDecodingReader {
  readonly insertedKeys = new Set<string>();
  #stopping = false;
  readonly #finished: Promise<void>;

  constructor(private readonly cluster: TestCluster) {
    this.#finished = this.#read();
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#finished;
  }

  async #read(): Promise<void> {
    while (!this.#stopping) {
      for (const { pgPort: port } of this.cluster.plan.nodes) await this.#readFrom(port).catch(() => undefined);
      await delay(POLL_INTERVAL_MS);
    }
  }

  /** Reads until the node is no longer the leader. */
  async #readFrom(port: number): Promise<void> {
    const client = await connect({ host: HOST, port });
    try {
      const { rows } = await client.query<{ follows: boolean }>("select pg_is_in_recovery() as follows");
      if (rows[0]?.follows !== false) return;
      const slots = await client.query(`select from pg_replication_slots where slot_name = '${SLOT}'`);
      if (slots.rowCount === 0)
        await client.query(`select pg_create_logical_replication_slot('${SLOT}', 'test_decoding')`);
      while (!this.#stopping) {
        const changes = await client.query<{ n: string }>(CHANGES);
        for (const { n } of changes.rows) this.insertedKeys.add(n);
        await delay(POLL_INTERVAL_MS);
      }
    } finally {
      disconnect(client);
    }
  }
}
