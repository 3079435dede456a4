/** A table with one row per page, and clients that read a random subset of its pages. */

import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../src/local_cluster/client.js";
import { HOST, type NodePlan } from "../../src/local_cluster/plan.js";

const PAGES_PER_MB = 128;
const PAGES_PER_QUERY = 100;
const CLIENTS = 8;
/** A client that is further behind its schedule skips queries, as with `pgbench --latency-limit`. */
const BACKLOG_MS = 200;
const RECONNECT_MS = 100;
export const COMMIT = "insert into event default values";

export async function withClient<T>(node: NodePlan, use: (client: pg.Client) => Promise<T>): Promise<T> {
  const client = await connect({ host: HOST, port: node.pgPort, queryTimeoutMs: 900_000 }, LONG_CONNECT_TIMEOUT_MS);
  return use(client).finally(() => disconnect(client));
}

/** Frozen and nearly empty pages need little WAL, and are written only once. */
export function createTable(node: NodePlan, megabytes: number): Promise<void> {
  return withClient(node, async (client) => {
    await client.query(`
      create table event ();
      create table item (id int, body text default repeat('x', 420)) with (fillfactor = 10);
      copy item (id) from program 'seq ${megabytes * PAGES_PER_MB}' (freeze)`);
    await client.query("checkpoint");
    // A standby that stops before this checkpoint would replay the table again.
    await client.query(`do $$ declare lsn pg_lsn := pg_current_wal_flush_lsn(); begin
      while exists (select from pg_stat_replication where replay_lsn < lsn) loop perform pg_sleep(0.2); end loop; end $$`);
  });
}

/** Each page is hot with the same probability. */
export function chooseHotPages(hotMb: number, tableMb: number): number[] {
  return Array.from({ length: tableMb * PAGES_PER_MB }, (_, page) => page).filter(
    () => Math.random() < hotMb / tableMb,
  );
}

async function read(client: pg.Client, pages: readonly (number | undefined)[]): Promise<void> {
  const values = [`{"(${pages.join(',1)","(')},1)"}`];
  const { rows } = await client.query({
    name: "read",
    text: "select count(id)::int from item where ctid = any ($1)",
    values,
  });
  if (rows[0].count !== new Set(pages).size) throw new Error("the table does not have a row on each page");
}

export function readAll(node: NodePlan, pages: readonly number[]): Promise<unknown> {
  const share = Math.ceil(pages.length / CLIENTS / PAGES_PER_QUERY) * PAGES_PER_QUERY;
  const readShare = async (client: pg.Client, first: number) => {
    for (let i = first; i < Math.min(first + share, pages.length); i += PAGES_PER_QUERY)
      await read(client, pages.slice(i, i + PAGES_PER_QUERY));
  };
  return Promise.all(
    Array.from({ length: CLIENTS }, (_, n) => withClient(node, (client) => readShare(client, n * share))),
  );
}

export class Readers {
  /** By node. Each new connection commits a row, which only a primary accepts. */
  readonly firstCommitMs = new Map<string, number>();
  lastError: unknown;
  private readonly completedMs: number[] = [];
  private readonly running: Promise<unknown>;
  private isStopped = false;

  constructor(
    private readonly nodes: readonly NodePlan[],
    private readonly pages: readonly number[],
    private readonly queriesPerS: number,
  ) {
    this.running = Promise.all(Array.from({ length: CLIENTS }, () => this.follow()));
  }

  /** The queries that completed in each second. */
  rates(fromMs: number, seconds: number): number[] {
    const offsets = this.completedMs.map((ms) => Math.floor((ms - fromMs) / 1000));
    return Array.from({ length: seconds }, (_, second) => offsets.filter((offset) => offset === second).length);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  private async follow(): Promise<void> {
    while (!this.isStopped) {
      for (const node of this.nodes)
        await withClient(node, (client) => this.work(node, client)).catch((error: unknown) => {
          this.lastError = error;
        });
      await sleep(RECONNECT_MS);
    }
  }

  private async work({ id }: NodePlan, client: pg.Client): Promise<void> {
    await client.query(COMMIT);
    if (!this.firstCommitMs.has(id)) this.firstCommitMs.set(id, performance.now());
    const pick = () => this.pages[Math.floor(Math.random() * this.pages.length)];
    for (let dueMs = performance.now(); !this.isStopped;) {
      await read(client, Array.from({ length: PAGES_PER_QUERY }, pick));
      const nowMs = performance.now();
      this.completedMs.push(nowMs);
      dueMs = Math.max(dueMs + (1000 * CLIENTS) / this.queriesPerS, nowMs - BACKLOG_MS);
      if (dueMs > nowMs) await sleep(dueMs - nowMs);
    }
  }
}
