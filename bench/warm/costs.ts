/** What prewarming costs: commit latency, disk reads and CPU once warm, and delays of the event loop. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { setImmediate as nextTurn } from "node:timers/promises";
import type pg from "pg";
import { runReader } from "../../src/features/prewarm/reader.js";
import { HOT_PAGES_RPC, type HotPagesRequest } from "../../src/features/prewarm/schema.js";
import { encodeBuffers } from "../../src/features/prewarm/service/buffers.js";
import { fetchList, partOf } from "../../src/features/prewarm/service/transfer.js";
import { pause } from "../../src/local_cluster/waiting.js";
import { MB } from "../../src/platform/format.js";
import { isRunning, listChildren, signal } from "../../src/platform/process/proc_table.js";
import { readTitle } from "../../src/platform/process/titles.js";
import { integerFlag } from "../options.js";
import { cpuTimes } from "../process_usage.js";
import { mean, pairedRatio, quantile, rounded } from "../statistics.js";
import { cachedMegabytes, evict } from "./disks.js";
import type { Scenario } from "./round.js";
import { type Quorate, waitFor } from "./systems.js";
import { COMMIT, Readers, withClient } from "./workload.js";

const WINDOW_MS = 2_500;
const PAIRS_PER_ROUND = 3;
const WRITERS = 4;
const THINK_MS = 5;
/** A reader that was stopped during a read takes the disk for slow, and pauses this long. */
const RESUME_MS = 1_000;
const CONTROL_MB = 256;

async function commitP99({ primary, bench }: Quorate): Promise<number> {
  const latencies: number[] = [];
  const write = async (client: pg.Client) => {
    await client.query(COMMIT);
    for (const endMs = performance.now() + WINDOW_MS; performance.now() < endMs; await pause(THINK_MS, bench.signal)) {
      const startedMs = performance.now();
      await client.query(COMMIT);
      latencies.push(performance.now() - startedMs);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, () => withClient(primary, write)));
  return quantile(latencies, 0.99) ?? Number.NaN;
}

async function readerOf(system: Quorate) {
  for (const child of listChildren(system.pidOf(system.standby)))
    if ((await readTitle(child.pid))?.includes("prewarm_child")) return child;
  return undefined;
}

/** Stops and continues the reader process of a warming standby, so that the machine's drift affects both sides. */
export async function measureLatency(system: Quorate) {
  const { bench, disks, standby } = system;
  const reader = await waitFor(bench, "the reader process", async () => readerOf(system));
  const pairs = [];
  for (let n = 0; n < PAIRS_PER_ROUND * integerFlag(bench.flags, "rounds", 1); n++) {
    signal(reader, "SIGSTOP");
    const baseline = await commitP99(system).finally(() => signal(reader, "SIGCONT"));
    await pause(RESUME_MS, bench.signal);
    const reads = disks.meter(standby);
    pairs.push({ baseline, value: await commitP99(system), reads: reads() });
    if (!isRunning(reader)) throw new Error("the standby was warm too early. Hint: raise --hot, or lower --rate.");
  }
  const { ratio, ci95 } = pairedRatio(pairs);
  return {
    idle_p99_ms: pairs.map(({ baseline }) => rounded(baseline, 1)),
    warming_p99_ms: pairs.map(({ value }) => rounded(value, 1)),
    ratio: rounded(ratio, 2),
    ci95: ci95.map((bound) => rounded(bound, 2)),
    disk_reads_per_s: Math.round(mean(pairs.map(({ reads }) => reads))),
  };
}

/** An idle control file shows whether the machine evicts pages although it has free memory. */
export async function measureSteadyState(system: Quorate, { pages, hotMb }: Scenario) {
  const { bench, disks } = system;
  const seconds = integerFlag(bench.flags, "steady", 1);
  const control = join(bench.home.dir, "control");
  await writeFile(control, Buffer.alloc(CONTROL_MB * MB));
  await evict([control]);
  await system.untilReady(hotMb);
  // The CPU time of the first pass counts once its process has exited.
  await waitFor(bench, "the reader to exit", async () => (await readerOf(system)) === undefined || null);
  await readFile(control);
  const readers = new Readers([system.primary], pages, integerFlag(bench.flags, "queries", 1));
  const observe = async (role: "primary" | "standby" | "other") => {
    const node = system[role];
    disks.throttle(node, true);
    const [reads, before] = [disks.meter(node), await cpuTimes(system.pidOf(node))];
    await pause(seconds * 1000, bench.signal);
    const used = (await cpuTimes(system.pidOf(node))).map((after, i) => after - (before[i] ?? 0));
    const percent = (i: number) => rounded((100 * ((used[i] ?? 0) + (used[i + 1] ?? 0))) / seconds, 2);
    return { role, disk_reads_per_s: reads(), sidecar_cpu_percent: percent(0), children_cpu_percent: percent(2) };
  };
  const nodes = await Promise.all([observe("primary"), observe("standby"), observe("other")]).finally(() =>
    readers.stop(),
  );
  return { nodes, control_cached_percent: Math.round((100 * (await cachedMegabytes([control]))) / CONTROL_MB) };
}

/** Runs the code of both sidecars in this process, without gRPC, on generated buffers: every eighth page of a table. */
export async function measureList({ primary, bench }: Quorate) {
  const blocks = integerFlag(bench.flags, "list-gb", 1) * 131_072;
  const buffers = `select 1663::oid as tablespace, 5::oid as database, 1::oid as relation, 0::int2 as fork,
    1::int2 as usage, generate_series(1::int8, ${blocks}) * 8 as block`;
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  const startedMs = performance.now();
  const list = await withClient(primary, async (client) => {
    await client.query("begin");
    return encodeBuffers({ query: async (sql) => (await client.query(sql)).rows }, buffers);
  });
  const query_s = rounded((performance.now() - startedMs) / 1000, 1);
  const call = async (request: HotPagesRequest) => {
    const message = await nextTurn(Buffer.from(JSON.stringify(partOf(list, request))));
    return HOT_PAGES_RPC.response.parse(JSON.parse(message.toString()), { jitless: true });
  };
  const received = await fetchList(call, null);
  if ("kind" in received) throw new Error(`could not transfer the list: ${received.kind}`);
  const budgets = { bytesPerS: MB, memoryBytes: 2 ** 50, previousMemoryBytes: 2 ** 50 };
  const { hotBytes } = await runReader({
    current: received.parts,
    previous: list.parts,
    options: { dataDir: bench.home.dir, versionDir: "", blockBytes: 8192, ...budgets },
    isPaused: () => false,
    onProgress: () => undefined,
  });
  delays.disable();
  const list_mb = rounded(list.parts.reduce((sum, { length }) => sum + length, 0) / MB, 1);
  return { buffers_gb: hotBytes / 2 ** 30, list_mb, query_s, longest_delay_ms: rounded(delays.max / 1e6, 1) };
}
