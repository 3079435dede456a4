/** A workload of legal SQL that is hard on replication and on the sidecar, run by the owner of a database. */
import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import type { Rng } from "../../simulation/world/prng.js";
import type { TestCluster } from "./cluster.js";
import { SqlClients } from "./sql_clients.js";

export const AWKWARD_SETTINGS = { max_prepared_transactions: 5, max_connections: 40 };
const LOGIN = { user: "awkward", database: "awkward" };
const RETRY_MS = 300;
/** SQLSTATEs that faults cause: a lost or rejected connection, a shutdown, and a prepared transaction still in use. */
const CAUSED_BY_FAULT = /^(08|28000|53300|57|40001|55000|25006)/;

/** `hold` waits for a random time, during which a fault may strike. */
type Workload = (client: pg.Client, hold: () => Promise<void>, clients: SqlClients) => Promise<unknown>;

const held =
  (sql: string): Workload =>
  async (client, hold) => {
    await client.query(`begin; ${sql}`);
    await hold();
    await client.query("commit");
  };

const WORKLOADS: Readonly<Record<string, Workload>> = {
  savepoints: async (client, hold, clients) => {
    // A standby that restarts from this checkpoint accepts no SQL until the transaction ends.
    const afterCheckpoint = () => clients.run("checkpoint").then(hold);
    await held("savepoint s; insert into nested values (1);".repeat(100))(client, afterCheckpoint, clients);
  },
  exclusive_locks: held("truncate staging, locked; insert into staging values (1)"),
  prepared_transaction: async (client, hold) => {
    // One that has survived a fault.
    if ((await client.query("select from pg_prepared_xacts")).rowCount === 0)
      await client.query("begin; truncate prepared; insert into prepared values (1); prepare transaction 'awkward'");
    await hold();
    await client.query("commit prepared 'awkward'");
  },
  huge_value: (client) => client.query("truncate huge; insert into huge values (repeat('x', 10000000))"),
  huge_wal_record: (client) => client.query("select pg_logical_emit_message(true, 'awkward', repeat('x', 20000000))"),
  vacuum_full: (client) => client.query("vacuum full rewritten, pg_class, pg_attribute"),
  all_connection_slots: (_, hold, clients) => clients.takeAllSlots().then(hold),
};

export async function createAwkwardDatabase(cluster: TestCluster): Promise<void> {
  const clients = new SqlClients(cluster.node(await cluster.leader()).pgPort);
  try {
    await clients.run("create role awkward login in role pg_checkpoint", "create database awkward owner awkward");
    await (await clients.open(LOGIN)).query(`
      create table nested (n int); create table locked (n int); create table prepared (n int);
      create unlogged table staging (n int);
      create table huge (value text); alter table huge alter value set storage external;
      create table rewritten as select generate_series(1, 20000) as n`);
  } finally {
    clients.close();
  }
}

/** Repeats all workloads concurrently, on whichever node is the primary. */
export class AwkwardSql {
  private readonly pending = new Set(Object.keys(WORKLOADS));
  private readonly unexpected: string[] = [];
  private readonly sessions = new Set<SqlClients>();
  private readonly stopping = new AbortController();
  private readonly loops: Promise<unknown>;

  constructor(
    private readonly cluster: TestCluster,
    private readonly rng: Rng,
  ) {
    this.loops = Promise.all(Object.entries(WORKLOADS).map(([name, workload]) => this.repeat(name, workload)));
  }

  /** Whether each workload has completed once. */
  get hasRunAll(): boolean {
    return this.pending.size === 0;
  }

  /** @returns the errors that no fault explains. */
  async stop(): Promise<readonly string[]> {
    this.stopping.abort();
    for (const clients of this.sessions) clients.close();
    await this.loops;
    return this.unexpected;
  }

  private async repeat(name: string, workload: Workload): Promise<void> {
    const { signal } = this.stopping;
    const pause = (maxMs: number) => delay(this.rng.between(0, maxMs), undefined, { signal });
    while (!signal.aborted) {
      const clients = new SqlClients(this.rng.pick(this.cluster.plan.nodes).pgPort, LOGIN);
      this.sessions.add(clients);
      try {
        const client = await clients.open();
        if ((await client.query("select where not pg_is_in_recovery()")).rowCount === 1) {
          await workload(client, () => pause(6_000), clients);
          this.pending.delete(name);
          clients.close();
          // Limits the WAL, since the disks are small.
          await pause(/huge|slots|vacuum/.test(name) ? 20_000 : 500);
        }
      } catch (error) {
        if (error instanceof pg.DatabaseError && !CAUSED_BY_FAULT.test(error.code ?? ""))
          this.unexpected.push(`${name}: ${error.code} ${error.message}`);
      }
      clients.close();
      this.sessions.delete(clients);
      await delay(RETRY_MS);
    }
  }
}
