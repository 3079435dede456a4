import { setTimeout as delay } from "node:timers/promises";
import type * as z from "zod";
import { type ConnectTarget, connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { HOST } from "../src/local_cluster/plan.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import type { benchMigrationShape } from "./json_schemas.js";
import {
  DATABASE,
  RECOVERY_TIMEOUT_MS,
  runMigrationCommand,
  SETTINGS,
  startSourceServer,
  Writers,
} from "./migration.js";
import { integerFlag } from "./options.js";
import { longestPause, rounded } from "./statistics.js";
import { stallsDuring } from "./write_stalls.js";

/**
 * Measures the write downtime while `quorate migrate` migrates a large database from a standalone server to a cluster, and
 * checks that no acknowledged row is lost.
 */

type Result = z.output<typeof benchMigrationShape>;

const SETTLE_MS = 3_000;
/** Pads a row, including its header and key, to 1 kB. */
const PAD = 960;
const ROWS_PER_BATCH = 200_000;

async function measure(bench: Bench): Promise<Result> {
  const gigabytes = integerFlag(bench.flags, "gb", 0);
  const clients = integerFlag(bench.flags, "clients", 1);
  const objects = integerFlag(bench.flags, "large-objects", 0);
  const cluster = await startCluster(bench, { settings: SETTINGS });
  const source = await startSourceServer(bench);
  await fill(bench, source, gigabytes);
  const writers = new Writers([source.port, ...cluster.plan.nodes.map(({ pgPort }) => pgPort)], clients);
  try {
    await delay(SETTLE_MS, undefined, { signal: bench.signal });
    const startedMs = performance.now();
    await runMigrationCommand(bench, cluster, ["start", `postgresql://postgres@${HOST}:${source.port}/`]);
    await runMigrationCommand(bench, cluster, ["status", "--wait"]);
    const copiedMs = performance.now();
    const walBefore = await walBytesOf(cluster);
    const stalls = await stallsDuring(source, bench.home.dir, () => runMigrationCommand(bench, cluster, ["verify"]));
    const walAfter = await walBytesOf(cluster);
    const verifiedMs = performance.now();
    await runMigrationCommand(bench, cluster, ["switch"]);
    await delay(SETTLE_MS, undefined, { signal: bench.signal });
    const doneMs = performance.now();
    const withObjects = objects === 0 ? null : await pauseWithLargeObjects(bench, cluster, source, writers, objects);
    await writers.end();
    const { leader } = await cluster.untilHealthy("a healthy cluster", RECOVERY_TIMEOUT_MS);
    const result = {
      copy_s: rounded((copiedMs - startedMs) / 1000, 0),
      pause_while_copying_ms: rounded(longestPause(writers.ackedMs, startedMs, copiedMs), 0),
      verify_s: rounded((verifiedMs - copiedMs) / 1000, 1),
      pause_while_verifying_ms: rounded(longestPause(writers.ackedMs, copiedMs, verifiedMs), 0),
      while_verifying: { ...stalls, target_wal_mb: rounded((walAfter - walBefore) / 2 ** 20, 0) },
      pause_ms: rounded(longestPause(writers.ackedMs, verifiedMs, doneMs), 0),
      pause_with_large_objects_ms: withObjects,
      acked: writers.acked.length,
      lost: await writers.missingAt(cluster.plan.nodes.find(({ id }) => id === leader)?.pgPort ?? 0),
    };
    const machine = describeMachine(bench.binaries);
    return {
      schema: "quorate.bench/1",
      bench: "move",
      machine,
      settings: { gb: gigabytes, clients, large_objects: objects },
      ...result,
    };
  } finally {
    await writers.end();
  }
}

async function walBytesOf(cluster: LocalCluster): Promise<number> {
  const { leader } = await cluster.untilStatus("a leader", RECOVERY_TIMEOUT_MS, ({ established }) => established);
  const port = cluster.plan.nodes.find(({ id }) => id === leader)?.pgPort ?? 0;
  const client = await connect({ host: HOST, port }, LONG_CONNECT_TIMEOUT_MS);
  const { rows } = await client.query<{ bytes: string }>("select pg_current_wal_lsn() - '0/0' as bytes");
  disconnect(client);
  return Number(rows[0]?.bytes);
}

/** Rolls back, creates objects of 192 bytes, and cuts over again. */
async function pauseWithLargeObjects(
  bench: Bench,
  cluster: LocalCluster,
  source: ConnectTarget,
  writers: Writers,
  count: number,
) {
  await runMigrationCommand(bench, cluster, ["back"]);
  const client = await connect({ ...source, database: DATABASE }, LONG_CONNECT_TIMEOUT_MS);
  await client.query(
    "select count(lo_from_bytea(0, repeat(md5(i::text), 6)::bytea)) from generate_series(1, $1) as i",
    [count],
  );
  disconnect(client);
  await delay(SETTLE_MS, undefined, { signal: bench.signal });
  const startedMs = performance.now();
  await runMigrationCommand(bench, cluster, ["switch"]);
  await delay(SETTLE_MS, undefined, { signal: bench.signal });
  return rounded(longestPause(writers.ackedMs, startedMs, performance.now()), 0);
}

async function fill({ log, signal }: Bench, address: ConnectTarget, gigabytes: number): Promise<void> {
  const first = await connect(address, LONG_CONNECT_TIMEOUT_MS);
  await first.query(`create database ${DATABASE}`);
  disconnect(first);
  const client = await connect({ ...address, database: DATABASE }, LONG_CONNECT_TIMEOUT_MS);
  await client.query("create table orders (id bigint primary key, pad text)");
  await client.query("create table written (id bigint primary key)");
  const rows = gigabytes * 2 ** 20;
  for (let from = 0; from < rows; from += ROWS_PER_BATCH) {
    signal.throwIfAborted();
    const to = Math.min(rows, from + ROWS_PER_BATCH) - 1;
    await client.query(
      `insert into orders select i, repeat(md5(i::text), ${PAD / 32}) from generate_series(${from}, ${to}) as i`,
    );
    log(`wrote ${Math.round((100 * to) / rows)} % of ${gigabytes} GB`);
  }
  disconnect(client);
}

function render({ settings, copy_s, pause_ms, pause_while_copying_ms, acked, lost: missing, ...more }: Result): string {
  const objects =
    settings.large_objects === 0
      ? ""
      : `, and ${more.pause_with_large_objects_ms} ms with ${settings.large_objects} large objects`;
  const { target_wal_mb, longest_flush_ms, wait_events } = more.while_verifying;
  return (
    `${settings.gb} GB, ${settings.clients} writing clients: copied in ${copy_s} s (longest write pause ` +
    `${pause_while_copying_ms} ms); verified in ${more.verify_s} s (${more.pause_while_verifying_ms} ms); cutover ` +
    `downtime ${pause_ms} ms${objects}; ${missing} of ${acked} acknowledged rows are missing\n` +
    `during the verification: ${target_wal_mb} MB of WAL on the target; longest flush of an unrelated file ` +
    `${longest_flush_ms} ms; wait events of slow inserts ${JSON.stringify(wait_events)}`
  );
}

await runBench({ gb: "5", clients: "16", "large-objects": "0" }, measure, render);
