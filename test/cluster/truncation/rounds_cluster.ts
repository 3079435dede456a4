import { readFileSync, statSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspect } from "node:util";
import type pg from "pg";
import { parseDocument } from "yaml";
import { ADMIN_CALLS, sendAdminRequest } from "../../../src/grpc/admin_request_client.js";
import { isHealthy } from "../../../src/local_cluster/cluster_status.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { logFile } from "../../../src/local_cluster/sidecars.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { TestNetwork } from "../harness/network.js";
import { type CutPower, onLoopDisks } from "../harness/power.js";
import { SqlClients } from "../harness/sql_clients.js";
import { waitFor, waitForValue, within } from "../harness/waiting.js";
import { SCHEMA } from "./loads.js";

const PLAN = {
  // Promotions are cheap, and many tails span segments.
  walSegment: "1MB",
  sections: { rejoin: { keep_wal: "256MB", max_rate: "unlimited" } },
  settings: { shared_buffers: "3MB", max_prepared_transactions: 30, checkpoint_timeout: "1h" },
};

/** Three nodes on loop devices, behind proxies, with the ledger of their acknowledged rows. */
export class RoundsCluster {
  readonly ledger = { next: 0, acknowledged: [] as number[] };

  private constructor(
    readonly cluster: TestCluster,
    readonly network: TestNetwork,
    readonly cutPower: CutPower,
  ) {}

  static async create(): Promise<RoundsCluster> {
    const cluster = await TestCluster.create(3, PLAN);
    const cutPower = await onLoopDisks(cluster);
    const network = await TestNetwork.create(cluster);
    cluster.beforeRemoval.push(() => network.close());
    for (const path of cluster.configs.values()) {
      const config = parseDocument(await readFile(path, "utf8"));
      // ANALYZE sets hint bits. The page images that this logs would repair damage before the comparison.
      config.setIn(["postgres", "analyze_after_promotion"], false);
      await writeFile(path, config.toString());
    }
    return new RoundsCluster(cluster, network, cutPower);
  }

  async bootstrap(): Promise<void> {
    this.cluster.startAll();
    await this.withSession(await this.healthyLeader(), async (client) => {
      await client.query(SCHEMA);
      // They would be more than half of every clone and comparison.
      for (const name of ["template0", "template1"]) {
        await client.query(`alter database ${name} is_template false`);
        await client.query(`drop database ${name} with (force)`);
      }
    });
  }

  pgdata(id: string): string {
    return join(this.cluster.node(id).dataDir, "pgdata");
  }

  /** Returns a function that waits for an event logged after this call. Polling the status costs far more CPU time. */
  nextLogEvent(ids: readonly string[], mark: string): () => Promise<void> {
    const logs = ids.map((id) => logFile(this.cluster.home, id)).map((path) => ({ path, from: statSync(path).size }));
    const isLogged = () => logs.some(({ path, from }) => readFileSync(path).includes(`"mark":"${mark}"`, from));
    return () => waitFor(`the log event "${mark}" on ${ids.join(" or ")}`, HEAL_MS, isLogged, 100);
  }

  async healthyLeader(): Promise<string> {
    return (await this.cluster.untilStatus("a healthy cluster", isHealthy)).leader ?? "";
  }

  /** Waits until the node accepts clients. All sessions are closed afterwards, including those that `work` opens. */
  async withSession<T>(id: string, work: (client: pg.Client, more: SqlClients) => Promise<T>): Promise<T> {
    const clients = new SqlClients(this.cluster.node(id).pgPort);
    let last: unknown;
    const open = () =>
      clients.open().catch((error: unknown) => {
        last = error;
        return null;
      });
    try {
      const client = await waitForValue(() => `a connection to ${id}: ${last}`, HEAL_MS, open);
      return await within(`the statements on ${id}`, HEAL_MS, work(client, clients));
    } finally {
      clients.close();
    }
  }

  /** Repeats a refused switchover: the leader may not yet have received the target's latest status. */
  async promote(target: string): Promise<void> {
    const { cluster } = this;
    let reply: unknown;
    const leads = async () => {
      const { id, port } = cluster.node(await cluster.untilLeader());
      if (id === target) return true;
      const to = { id, host: HOST, port, cluster: cluster.plan.cluster, deadlineMs: HEAL_MS, tls: cluster.adminTls };
      const request = { to: target, deadlineMs: HEAL_MS / 3, cause: "test" };
      reply = await sendAdminRequest(to, ADMIN_CALLS.switchover, request, AbortSignal.timeout(HEAL_MS));
      return false;
    };
    await waitFor(() => `a switchover to ${target}: ${inspect(reply)}`, HEAL_MS, leads, 100);
  }
}

/** The first column of a query's rows, as text. */
export async function column(client: pg.Client, text: string): Promise<string[]> {
  const { rows } = await client.query<[unknown]>({ text, rowMode: "array" });
  return rows.map(([value]) => String(value));
}
