import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { Failure } from "../core/failure.js";
import { deadlineAfter } from "../platform/polling.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS, type Login } from "./client.js";
import type { Ledger } from "./ledger.js";
import { HOST, type NodePlan } from "./plan.js";
import { until } from "./waiting.js";

/** All rows of one node's table, in heap order. */
export interface NodeRows {
  readonly id: string;
  readonly rows: readonly number[];
}

const REPLAY_MS = 30_000;
const POLL_INTERVAL_MS = 20;
/** Rejected by pg_hba.conf, still starting, or not listening. */
const NOT_READY = ["28000", "57P03", "ECONNREFUSED"];

export async function createTable(leader: NodePlan & Login): Promise<void> {
  await withClient(leader, (client) => client.query("create table public.demo_ledger (n bigint primary key)"));
}

/** Reads the table on each node once that node has replayed the leader's WAL. */
export async function readAllNodes(
  nodes: readonly NodePlan[],
  leaderId: string,
  signal: AbortSignal,
  login: Login = {},
): Promise<readonly NodeRows[]> {
  const leader = nodes.find(({ id }) => id === leaderId);
  if (leader === undefined) throw new Failure("demo_failed", `leader ${leaderId} is not a node of this cluster`);
  const end = await withClient({ ...login, ...leader }, async (client) => {
    const { rows } = await client.query<{ lsn: string }>("select pg_current_wal_flush_lsn()::text as lsn");
    return rows[0]?.lsn ?? "0/0";
  });
  const read: NodeRows[] = [];
  for (const node of nodes)
    read.push(await withClient({ ...login, ...node }, (client) => readNode(client, node, end, signal)));
  return read;
}

async function readNode(client: pg.Client, { id }: NodePlan, end: string, signal: AbortSignal): Promise<NodeRows> {
  const caughtUpQuery = `select not pg_is_in_recovery() or (pg_last_wal_replay_lsn() >= $1::pg_lsn
    and exists (select from pg_stat_wal_receiver where status = 'streaming')) as reached`;
  await until(
    async () =>
      (await client.query<{ reached: boolean }>(caughtUpQuery, [end])).rows[0]?.reached === true ? true : null,
    {
      what: `${id} to stream and replay up to the leader's LSN ${end}`,
      deadlineMs: REPLAY_MS,
      everyMs: POLL_INTERVAL_MS,
      signal,
    },
  );
  // Force a sequential scan: a corrupt index could hide a lost or duplicated row.
  await client.query("set enable_indexonlyscan = off; set enable_indexscan = off; set enable_bitmapscan = off");
  const { rows } = await client.query<{ n: string }>("select n from public.demo_ledger");
  return { id, rows: rows.map(({ n }) => Number(n)) };
}

async function withClient<T>(node: NodePlan & Login, work: (client: pg.Client) => Promise<T>): Promise<T> {
  const client = await connectWithRetry(node);
  try {
    return await work(client);
  } finally {
    disconnect(client);
  }
}

/** Retries, because a node can be established or streaming shortly before it accepts clients. */
async function connectWithRetry(node: NodePlan & Login): Promise<pg.Client> {
  const deadline = deadlineAfter(LONG_CONNECT_TIMEOUT_MS);
  for (;;) {
    try {
      return await connect({ ...node, host: HOST, port: node.pgPort }, LONG_CONNECT_TIMEOUT_MS);
    } catch (error) {
      const { code, message } = error as Error & { readonly code?: string };
      if (!NOT_READY.includes(code ?? "") || deadline.hasPassed())
        throw new Failure("demo_failed", `could not connect to ${node.id} on port ${node.pgPort}: ${message}`);
      await delay(POLL_INTERVAL_MS);
    }
  }
}

export interface VerificationResult {
  /** Rows that were acknowledged but are missing on at least one node. */
  readonly lost: number;
  /** Rows that exist twice on at least one node. */
  readonly duplicated: number;
  /** Rows that were refused but exist on at least one node. */
  readonly phantom: number;
  readonly nodes: readonly { readonly id: string; readonly rows: number }[];
}

/** The acknowledged numbers that are missing on at least one node. */
export function findLostRows(acked: readonly number[], nodes: readonly NodeRows[]): ReadonlySet<number> {
  const lost = new Set<number>();
  for (const { rows } of nodes) {
    const present = new Set(rows);
    for (const n of acked) if (!present.has(n)) lost.add(n);
  }
  return lost;
}

/** Compares the ledger with every node. A row with an unknown outcome may or may not exist. */
export function verifyRows(ledger: Pick<Ledger, "get">, nodes: readonly NodeRows[]): VerificationResult {
  const duplicated = new Set<number>();
  const phantom = new Set<number>();
  for (const { rows } of nodes) {
    const present = new Set<number>();
    for (const n of rows) {
      if (present.has(n)) duplicated.add(n);
      present.add(n);
    }
    for (const n of ledger.get("refused")) if (present.has(n)) phantom.add(n);
  }
  return {
    lost: findLostRows(ledger.get("acked"), nodes).size,
    duplicated: duplicated.size,
    phantom: phantom.size,
    nodes: nodes.map(({ id, rows }) => ({ id, rows: rows.length })),
  };
}

export function isClean({ lost, duplicated, phantom, nodes }: VerificationResult): boolean {
  return lost + duplicated + phantom === 0 && nodes.length > 0;
}
