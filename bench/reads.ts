import { readFile } from "node:fs/promises";
import type pg from "pg";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import { leaderOf } from "../src/local_cluster/failover.js";
import { HOST } from "../src/local_cluster/plan.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import { integerFlag } from "./options.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Counts stale reads when each write is followed by a read on alternating standbys, and measures the time from the
 * start of the write to the end of the read. The methods alternate, so that they share the host's load.
 */
const METHODS = ["plain", "remote_apply", "token"] as const;
type Method = (typeof METHODS)[number];

async function writeThenRead(method: Method, n: number, primary: pg.Client, standby: pg.Client) {
  await primary.query(`set synchronous_commit = ${method === "remote_apply" ? method : "on"}`);
  const startedMs = performance.now();
  await primary.query("insert into public.bench_reads values ($1)", [n]);
  if (method === "token") {
    const { rows } = await primary.query<{ token: string }>("select quorate_reads.token()");
    await standby.query("call quorate_reads.wait($1, '30 s')", [rows[0]?.token]);
  }
  const { rowCount } = await standby.query("select from public.bench_reads where n = $1", [n]);
  return { method, isStale: rowCount === 0, ms: performance.now() - startedMs };
}

async function measure(bench: Bench) {
  const writes = integerFlag(bench.flags, "writes", 1);
  const cluster = await startCluster(bench, {});
  const leader = leaderOf(await cluster.untilHealthy("a leader", 90_000));
  const open = (port: number) => connect({ host: HOST, port }, LONG_CONNECT_TIMEOUT_MS);
  const primary = await open(leader.port);
  const followers = cluster.plan.nodes.filter(({ id }) => id !== leader.id);
  const standbys = await Promise.all(followers.map(({ pgPort }) => open(pgPort)));
  const samples: Awaited<ReturnType<typeof writeThenRead>>[] = [];
  try {
    await primary.query(await readFile(new URL("../deploy/read_your_writes.sql", import.meta.url), "utf8"));
    await primary.query("create table public.bench_reads (n int primary key)");
    for (const standby of standbys)
      while ((await standby.query("select from pg_class where relname = 'bench_reads'")).rowCount === 0)
        bench.signal.throwIfAborted();
    for (let i = 0; i < writes; i++) {
      bench.signal.throwIfAborted();
      const standby = standbys[i % standbys.length];
      if (standby === undefined) throw new Error("the cluster has no standby");
      for (const method of METHODS) samples.push(await writeThenRead(method, samples.length, primary, standby));
      if ((i + 1) % 100 === 0) bench.log(`${i + 1} of ${writes} writes per method`);
    }
  } finally {
    for (const client of [primary, ...standbys]) disconnect(client);
  }
  const summary = METHODS.map((method) => {
    const own = samples.filter((sample) => sample.method === method);
    const latencies = own.map(({ ms }) => ms);
    const at = (fraction: number) => rounded(quantile(latencies, fraction) ?? 0, 1);
    return { method, stale_reads: own.filter(({ isStale }) => isStale).length, median_ms: at(0.5), worst_ms: at(1) };
  });
  const machine = describeMachine(bench.binaries);
  return { schema: "quorate.bench/1", bench: "reads", machine, settings: { writes }, summary } as const;
}

await runBench({ writes: "300" }, measure, ({ summary, settings }) =>
  summary
    .map(
      ({ method, stale_reads, median_ms, worst_ms }) =>
        `${method}: ${stale_reads} of ${settings.writes} reads stale; write and read take ${median_ms} ms in the ` +
        `median, at most ${worst_ms} ms`,
    )
    .join("\n"),
);
