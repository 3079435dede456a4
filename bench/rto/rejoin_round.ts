import type pg from "pg";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../src/local_cluster/client.js";
import { logFile } from "../../src/local_cluster/sidecars.js";
import { pause, until } from "../../src/local_cluster/waiting.js";
import { readLog } from "../../test/cluster/harness/log_reader.js";
import { rejoinOutcome } from "../../test/cluster/truncation/outcome.js";
import { longestPause, rounded } from "../statistics.js";
import { startBulkLoad } from "./bulk_load.js";
import { endOfTimeline, ROW_BYTES, WRITE_AFTER_MS } from "./cell.js";
import { WriteLoad } from "./clients.js";
import { firstRow, lsnOf, type NamespaceCluster, type Node } from "./cluster.js";
import { ensure, partition, prepareCrash } from "./faults.js";
import { type RunningLoad, startPgbench } from "./pgbench.js";
import type { RejoinCell, RejoinRound } from "./rejoin_report.js";

export interface RoundOptions {
  readonly program: string;
  readonly loadMs: number;
  readonly megabytesPerSecond: number;
  readonly limitMs: number;
}

/** A clone takes far longer than a failover. */
const LIMITS_PER_REJOIN = 10;
const JITTER_MS = 500;

/** Fails the leader of a healthy cluster and lets it return, while the load continues on the new primary. */
export async function measureRound(
  cluster: NamespaceCluster,
  cell: RejoinCell,
  options: RoundOptions,
): Promise<RejoinRound> {
  const {
    nodes,
    bench: { signal },
  } = cluster;
  const { limitMs } = options;
  const leader = cluster.node((await cluster.healthy()).leader ?? "");
  await cluster.withSession(leader, (primary) => primary.query("truncate written"));
  const writers = new WriteLoad(cluster);
  let load = startLoad(cluster, cell, leader, options);
  const ensureLoad = () => ensure(load === null || load.problem() === null, `${load?.problem()}`);
  try {
    writers.start((i) => [...nodes.slice(i), ...nodes.slice(0, i)]);
    const before = await writers.commit("before the fault", () => true, limitMs);
    await pause(options.loadMs + Math.random() * JITTER_MS, signal);
    ensureLoad();

    const since = new Date().toISOString();
    let faultMs = Number.NaN;
    const begin = () => {
      faultMs = performance.now();
    };
    const target = { cluster, leader, limitMs, signal, begin };
    const verify = await (cell.row === "crash" ? prepareCrash(target)() : partition(target));
    const resumed = await writers.commit("on a new primary", ({ timeline }) => timeline > before.timeline, limitMs);
    ensure(before.node === leader && resumed.atMs > faultMs, "the leader changed before the fault");
    await load?.stop();
    load = startLoad(cluster, cell, resumed.node, options);
    const last = await writers.commitAfter(WRITE_AFTER_MS);
    await verify({ newPrimary: last.node });

    const { walBytes, ...rejoin } = await cluster.withSession(last.node, async (primary) => {
      const branch = await endOfTimeline(primary, before.timeline, last.timeline);
      const measured = await measureReturn(cluster, leader, primary, options);
      return { ...measured, walBytes: (await lsnOf(primary, "pg_current_wal_flush_lsn()")) - branch };
    });
    ensureLoad();
    await writers.stop();
    const outcome = rejoinOutcome(
      readLog(logFile(cluster.home, leader.id), leader.id).filter(({ time }) => time >= since),
    );
    const hasCopied = outcome.method === "rewound" || outcome.method === "cloned";
    const commitTimes = writers.acked().map(({ atMs }) => Math.max(atMs, faultMs));
    return {
      ...outcome,
      ...rejoin,
      downtime_ms: rounded(longestPause(commitTimes, faultMs, last.atMs), 0),
      copied_bytes: hasCopied ? Math.max(0, rejoin.received_bytes - walBytes) : 0,
      acked: commitTimes.length,
      lost: (await writers.missingOn(last.node)).length,
    };
  } finally {
    await Promise.all([writers.stop(), load?.stop()]);
  }
}

function startLoad(
  { bench }: NamespaceCluster,
  { load }: RejoinCell,
  primary: Node,
  options: RoundOptions,
): RunningLoad | null {
  if (load === "idle") return null;
  if (load === "pgbench") return startPgbench(bench, primary);
  const client = startBulkLoad([primary], options.megabytesPerSecond, ROW_BYTES.heavy);
  return {
    problem: () => (client.commits.length > 0 ? null : `the bulk load failed: ${client.lastError}`),
    stop: () => client.stop(),
  };
}

/** Ends a crash or a partition of this node. */
export async function repair(cluster: NamespaceCluster, node: Node, program: string): Promise<void> {
  await node.host.unblock();
  if (cluster.sidecarPid(node) === null) await cluster.start([node], program);
}

/** Observes PostgreSQL and the network, so that all versions of the sidecar are measured alike. */
async function measureReturn(cluster: NamespaceCluster, node: Node, primary: pg.Client, options: RoundOptions) {
  const wait = { deadlineMs: LIMITS_PER_REJOIN * options.limitMs, signal: cluster.bench.signal };
  const receivedBefore = await node.host.receivedBytes();
  const startMs = performance.now();
  await repair(cluster, node, options.program);

  const sql = `select (pg_current_wal_flush_lsn() - '0/0')::float8 as leader, max(flush_lsn - '0/0')::float8 as standby
    from pg_stat_replication where client_addr = '${node.host.address}' and state = 'streaming' and sync_state = 'quorum'`;
  let previous = Number.POSITIVE_INFINITY;
  const acknowledges = async () => {
    const { leader, standby } = await firstRow<{ leader: number; standby: number | null }>(primary, sql);
    if (standby !== null && standby >= previous) return standby;
    previous = leader;
    return null;
  };
  const acknowledged = await until(acknowledges, { ...wait, everyMs: 100, what: `${node.id} to acknowledge commits` });
  const acknowledges_ms = rounded(performance.now() - startMs, 0);

  let lastError = "none";
  const hasReplayed = () =>
    replayLsnOf(node).then(
      (lsn) => lsn >= acknowledged || null,
      (error: unknown) => {
        lastError = String(error);
        return null;
      },
    );
  await until(hasReplayed, {
    ...wait,
    everyMs: 200,
    what: () => `${node.id} to replay its WAL (last error: ${lastError})`,
  });
  // Not every version reports `promotable`.
  await cluster.untilStatus([node], `${node.id} to be promotable`, ({ nodes }) =>
    nodes.some(
      ({ id, voter, postgres, promotable }) =>
        id === node.id && voter && postgres === "running" && promotable !== false,
    ),
  );
  const promotable_ms = rounded(performance.now() - startMs, 0);
  return { acknowledges_ms, promotable_ms, received_bytes: (await node.host.receivedBytes()) - receivedBefore };
}

async function replayLsnOf({ host, pgPort }: Node): Promise<number> {
  const standby = await connect({ host: host.address, port: pgPort }, LONG_CONNECT_TIMEOUT_MS);
  return lsnOf(standby, "pg_last_wal_replay_lsn()").finally(() => disconnect(standby));
}
