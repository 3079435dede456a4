/** An application that needs an extension, an index on collated text and a replication slot. */
import { expect } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { traitsOf } from "../../../src/postgres/versions.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { LOCALE } from "./hosts.js";

const HAS_FAILOVER_SLOTS = traitsOf((await clusterBinaries()).major).failoverSlots;
const BATCH = 200;

/** Runs each statement in a transaction of its own, and returns the first column of the last result. */
export async function runSql(
  cluster: TestCluster,
  id: string,
  login: { readonly user?: string; readonly database?: string },
  ...statements: readonly string[]
): Promise<string[]> {
  const client = await connect({ host: HOST, port: cluster.node(id).pgPort, ...login }, LONG_CONNECT_TIMEOUT_MS);
  try {
    let values: string[] = [];
    for (const text of statements) {
      const query = { text, rowMode: "array" as const, query_timeout: HEAL_MS };
      values = (await client.query<[unknown]>(query)).rows.map(([value]) => String(value));
    }
    return values;
  } finally {
    disconnect(client);
  }
}

export const APP = { user: "shop", database: "shop" } as const;
export const ADMIN = { database: "shop" } as const;

export class Application {
  private rows = 0;
  /** The number of rows that were written before the slot was created, or that it has delivered. */
  private consumed = 0;

  private constructor(private readonly cluster: TestCluster) {}

  static async create(cluster: TestCluster, leader: string): Promise<Application> {
    const database = `create database shop owner shop template template0 locale_provider libc locale '${LOCALE}'`;
    await runSql(cluster, leader, {}, "create role shop login", database);
    await runSql(
      cluster,
      leader,
      APP,
      "create extension pg_trgm",
      "create table users (name text primary key)",
      "create index on users using gin (name gin_trgm_ops)",
    );
    const application = new Application(cluster);
    await application.createSlot(leader);
    await application.write(leader);
    return application;
  }

  /** Before PostgreSQL 17, only a physical slot can survive a leader change. */
  async createSlot(leader: string): Promise<void> {
    const create = HAS_FAILOVER_SLOTS
      ? "pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)"
      : "pg_create_physical_replication_slot('cdc', true)";
    const drop = "select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = 'cdc'";
    await runSql(this.cluster, leader, ADMIN, drop, `select ${create}`);
    this.consumed = this.rows;
  }

  /** Inserts every earlier key again, which the primary key must reject. */
  async write(leader: string): Promise<void> {
    const insert = `insert into users select 'user' || n from generate_series(1, ${this.rows + BATCH}) n
                    on conflict do nothing returning name`;
    expect(await runSql(this.cluster, leader, APP, insert)).toHaveLength(BATCH);
    this.rows += BATCH;
  }

  /** Checks that the slot delivers every row. A failover may repeat some. */
  async consume(leader: string): Promise<void> {
    if (!HAS_FAILOVER_SLOTS) {
      await runSql(
        this.cluster,
        leader,
        ADMIN,
        "select pg_replication_slot_advance('cdc', pg_current_wal_flush_lsn())",
      );
      return;
    }
    const changes = "select data from pg_logical_slot_get_changes('cdc', null, null)";
    const data = await runSql(this.cluster, leader, ADMIN, "select pg_log_standby_snapshot()", changes);
    const delivered = new Set(data.flatMap((line) => /^table public.users: INSERT.*'user(\d+)'/.exec(line)?.[1] ?? []));
    const due = Array.from({ length: this.rows - this.consumed }, (_, index) => String(this.consumed + index + 1));
    expect(due.filter((n) => !delivered.has(n))).toEqual([]);
    this.consumed = this.rows;
  }

  /** Checks that the primary key finds every row that the table has on this node. */
  async expectCorrectReads(id: string): Promise<void> {
    const missed = "select name from users u where (select true from users where name = u.name) is null";
    expect(await runSql(this.cluster, id, APP, "set enable_seqscan = off", missed), `missed on ${id}`).toEqual([]);
  }

  /** Also checks every standby that a load balancer would use. */
  async expectToContinue(leader: string): Promise<void> {
    await this.write(leader);
    await this.consume(leader);
    await this.expectCorrectReads(leader);
    for (const id of this.cluster.others(leader))
      if (this.cluster.sidecarRuns(id) && (await passesCheck(this.cluster, id, "/replica")))
        await this.expectCorrectReads(id);
  }
}

export async function passesCheck(cluster: TestCluster, id: string, path: string): Promise<boolean> {
  const response = await fetch(`http://${HOST}:${cluster.node(id).httpPort}${path}`);
  await response.arrayBuffer();
  return response.ok;
}
