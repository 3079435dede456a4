import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type pg from "pg";
import type * as z from "zod";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import { leaderOf } from "../src/local_cluster/failover.js";
import { HOST } from "../src/local_cluster/plan.js";
import { quorateCommand } from "../src/local_cluster/sidecars.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import type { benchFeedShape } from "./json_schemas.js";
import { integerFlag, UsageError } from "./options.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Measures the rows per second that `quorate feed` prints, compared with `pg_recvlogical`, which uses the same plugin
 * and writes its output unparsed. Both read the same WAL from the leader, in turn, each from its own slot.
 */

type Result = z.output<typeof benchFeedShape>;
type Pair = Result["pairs"][number];

const ROWS_PER_TRANSACTION = 1_000;
const PUBLICATION = "bench";

async function measure(bench: Bench): Promise<Result> {
  const rows = integerFlag(bench.flags, "rows", ROWS_PER_TRANSACTION);
  const rounds = integerFlag(bench.flags, "rounds", 1);
  const recvlogical = join(bench.binaries.binDir, "pg_recvlogical");
  if (!existsSync(recvlogical))
    throw new UsageError(
      `${recvlogical} does not exist. Hint: select a distribution package of PostgreSQL, such as --postgres 15.`,
    );
  const cluster = await startCluster(bench, { settings: { wal_level: "logical", max_wal_size: "4GB" } });
  const leader = leaderOf(await cluster.untilHealthy("the cluster", LONG_CONNECT_TIMEOUT_MS)).id;
  const port = cluster.plan.nodes.find(({ id }) => id === leader)?.pgPort ?? 0;
  const client = await connect({ host: HOST, port }, LONG_CONNECT_TIMEOUT_MS);
  const uri = `postgresql://postgres@${HOST}:${port}/postgres`;
  try {
    bench.log(`writing ${rows} rows`);
    const end = await write(client, rows, rounds);
    const pairs: Pair[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const recvlogicalArgs = ["-d", uri, "-S", `plain_${round}`, "--start", "-f", "/dev/null", "--endpos", end];
      const options = ["-o", "proto_version=1", "-o", `publication_names=${PUBLICATION}`];
      const base = await timed(bench, () =>
        runToCompletion(recvlogical, [...recvlogicalArgs, ...options], bench.signal),
      );
      const feed = await timed(bench, () => runFeed(uri, `feed_${round}`, rows, bench.signal));
      const pair = { recvlogical_rows_per_s: Math.round(rows / base), feed_rows_per_s: Math.round(rows / feed) };
      bench.log(`round ${round + 1}: ${JSON.stringify(pair)}`);
      pairs.push(pair);
    }
    const ratios = pairs.map((pair) => pair.feed_rows_per_s / pair.recvlogical_rows_per_s);
    return {
      schema: "quorate.bench/1",
      bench: "feed",
      machine: describeMachine(bench.binaries),
      settings: { rows, rounds },
      pairs,
      summary: { ratio: rounded(quantile(ratios, 0.5) ?? 0, 2) },
    };
  } finally {
    disconnect(client);
  }
}

/** Writes the rows, and returns the LSN up to which both consumers read. */
async function write(client: pg.Client, rows: number, rounds: number): Promise<string> {
  await client.query("create table bench (id int primary key, item text, price numeric, at timestamptz default now())");
  await client.query(`create publication ${PUBLICATION} for table bench`);
  for (let round = 0; round < rounds; round += 1)
    for (const name of [`plain_${round}`, `feed_${round}`])
      await client.query(`select pg_create_logical_replication_slot('${name}', 'pgoutput')`);
  for (let i = 0; i < rows; i += ROWS_PER_TRANSACTION)
    await client.query(
      `insert into bench select i, 'item number ' || i, i / 7.0 from generate_series(${i + 1}, ${Math.min(rows, i + ROWS_PER_TRANSACTION)}) i`,
    );
  const { rows: lsnRows } = await client.query<{ lsn: string }>("select pg_current_wal_flush_lsn()::text as lsn");
  return lsnRows[0]?.lsn ?? "";
}

async function timed({ signal }: Bench, work: () => Promise<void>): Promise<number> {
  signal.throwIfAborted();
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1000;
}

async function runToCompletion(binary: string, args: readonly string[], signal: AbortSignal): Promise<void> {
  const child = spawn(binary, args, { stdio: ["ignore", "ignore", "inherit"], signal });
  const [code] = (await once(child, "exit")) as [number | null];
  if (code !== 0) throw new Error(`${binary} exited with code ${code}`);
}

/** Runs `quorate feed` until it has printed the last row. */
async function runFeed(uri: string, slot: string, rows: number, signal: AbortSignal): Promise<void> {
  const args = [quorateCommand(), "feed", PUBLICATION, "--slot", slot, "--uri", uri, "--ack", "written"];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "ignore"], signal });
  const last = Buffer.from(`"id":"${rows}"`);
  let tail: Buffer = Buffer.alloc(0);
  for await (const chunk of child.stdout as AsyncIterable<Buffer>) {
    const text = Buffer.concat([tail, chunk]);
    if (text.includes(last)) break;
    tail = text.subarray(-last.length);
  }
  const exited = once(child, "exit");
  child.kill("SIGKILL");
  await exited;
}

function render({ pairs, summary }: Result): string {
  const lines = pairs.map(
    (pair) => `  ${pair.feed_rows_per_s} rows/s, pg_recvlogical ${pair.recvlogical_rows_per_s} rows/s`,
  );
  return [`quorate feed reaches ${summary.ratio} times the throughput of pg_recvlogical`, ...lines].join("\n");
}

await runBench({ rows: "500000", rounds: "3" }, measure, render);
