import { join } from "node:path";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { HOST, type NodePlan } from "../src/local_cluster/plan.js";
import { pause, until } from "../src/local_cluster/waiting.js";
import { releaseSharedMemory } from "../src/postgres/server/fence.js";
import { killAll, listNode } from "../test/cluster/harness/processes.js";
import { type Bench, leaderIn } from "./bench.js";
import { LIMIT_MS } from "./rto/cluster.js";

/** Three nodes at once; three nodes with the former primary first; the leader of three; a single-node cluster. */
export const RESTARTS = ["all", "staggered", "leader", "single"] as const;
export type Restart = (typeof RESTARTS)[number];

/** Times count from the start of the last sidecar. */
export interface RestartRound {
  readonly commit_ms: number;
  readonly stream_ms: number;
  /** The WAL that crash recovery has to replay. */
  readonly backlog_bytes: number;
}

const FLUSHED = "select pg_current_wal_flush_lsn() - '0/0'";

export async function measureRestart(
  bench: Bench,
  cluster: LocalCluster,
  restart: Restart,
  { rows, staggerMs }: { readonly rows: number; readonly staggerMs: number },
): Promise<RestartRound> {
  const { nodes } = cluster.plan;
  const leader = await leaderIn(cluster);
  const standbys = nodes.filter((node) => node !== leader);
  // A new cluster has its leader before the nodes accept clients.
  for (const node of nodes) await runOnAny(bench, [node], "select 1");
  const backlog_bytes = await writeBacklog(bench, leader, standbys, rows);
  const others = restart === "leader" ? [] : standbys;
  await kill(cluster, [leader, ...others]);

  cluster.start(leader.id);
  if (restart === "staggered") await pause(staggerMs, bench.signal);
  for (const { id } of others) cluster.start(id);
  const startMs = performance.now();
  await runOnAny(bench, nodes, "insert into backlog values (0) returning n");
  const commit_ms = Math.round(performance.now() - startMs);
  const successor = await leaderIn(cluster);
  const stream_ms = Math.round(performance.now() - startMs);

  // A node streams before its crash recovery ends. That recovery must not overlap the next round.
  for (const node of nodes) await runOnAny(bench, [node], "select 1");
  const found = await runOnAny(bench, [successor], "select count(*) from backlog where n > 0");
  if (found !== rows) throw new Error(`${successor.id} has ${found} of ${rows} committed rows after the restart`);
  return { commit_ms, stream_ms, backlog_bytes };
}

/** Inserts the rows after a checkpoint on every node, and returns the size of their WAL. */
async function writeBacklog({ signal }: Bench, leader: NodePlan, standbys: readonly NodePlan[], rows: number) {
  const replicate = async (sql: string) => {
    await run(leader, sql);
    const end = await run(leader, FLUSHED);
    for (const node of standbys) {
      const replayed = async () => (await run(node, "select pg_last_wal_replay_lsn() - '0/0'")) >= end || null;
      await until(replayed, { what: `${node.id} to replay its WAL`, deadlineMs: LIMIT_MS, signal });
    }
    return end;
  };
  await run(leader, "drop table if exists backlog");
  await run(leader, "create table backlog (n int) with (autovacuum_enabled = off)");
  const start = await replicate("checkpoint");
  for (const node of standbys) await run(node, "checkpoint");
  return (await replicate(`insert into backlog select generate_series(1, ${rows})`)) - start;
}

async function kill(cluster: LocalCluster, nodes: readonly NodePlan[]): Promise<void> {
  await killAll(() => nodes.flatMap(({ id, dataDir }) => listNode({ sidecarPid: cluster.pidOf(id), dataDir })));
  for (const { dataDir } of nodes) await releaseSharedMemory(join(dataDir, "pgdata"));
}

/** Repeats a statement until one of the nodes accepts it. */
function runOnAny({ signal }: Bench, nodes: readonly NodePlan[], sql: string): Promise<number> {
  let errors = "";
  const attempt = () =>
    Promise.any(nodes.map((node) => run(node, sql))).catch((error: AggregateError) => {
      errors = error.errors.join("; ");
      return null;
    });
  return until(attempt, { what: () => `"${sql}" to succeed (${errors})`, deadlineMs: LIMIT_MS, everyMs: 100, signal });
}

/** Runs one statement in a new session, and returns its first value as a number. */
async function run({ pgPort }: NodePlan, text: string): Promise<number> {
  const client = await connect({ host: HOST, port: pgPort }, LONG_CONNECT_TIMEOUT_MS);
  const query = { text, rowMode: "array" as const, query_timeout: LIMIT_MS };
  const { rows } = await client.query(query).finally(() => disconnect(client));
  return Number(rows[0]?.[0]);
}
