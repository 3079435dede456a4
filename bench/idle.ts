import type * as z from "zod";
import { pause } from "../src/local_cluster/waiting.js";
import { startBaselinePeers } from "./baseline_peers.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import { compareIdle, renderPairs } from "./idle_comparison.js";
import type { benchIdleShape } from "./json_schemas.js";
import { flag, integerFlag } from "./options.js";
import { cpuSeconds, memory } from "./process_usage.js";
import { rounded } from "./statistics.js";

/**
 * Measures the CPU time and memory of the sidecars in an idle, healthy cluster, and reports the highest values.
 * Baseline processes that only exchange similar messages run alongside, to show the cost of messaging alone.
 *
 * `--beside DIR` instead compares the leader with that of another version, given as a built checkout. `--age 60` first
 * runs both for an hour, so that V8 has optimized the hot code.
 */

type Result = z.output<typeof benchIdleShape>;

/**
 * The first minute is measured separately: V8 compiles code, and needs about 25 s to collect the garbage from
 * bootstrap.
 */
const WARM_UP_MS = 60_000;

interface Cost {
  readonly id: string;
  readonly first_minute_cpu_percent: number;
  readonly cpu_percent: number;
  readonly pss_mb: number;
  readonly rss_mb: number;
}

async function measure(bench: Bench): Promise<Result> {
  const finished = new AbortController();
  try {
    return await measureWithBaseline(bench, AbortSignal.any([bench.signal, finished.signal]));
  } finally {
    finished.abort();
  }
}

async function measureWithBaseline(bench: Bench, stopSignal: AbortSignal): Promise<Result> {
  const seconds = integerFlag(bench.flags, "seconds", 1);
  const cluster = await startCluster(bench);
  const sidecars = cluster.plan.nodes.flatMap(({ id }) => {
    const pid = cluster.pidOf(id);
    return pid === null ? [] : [{ id, pid }];
  });
  const baselinePids = await startBaselinePeers(cluster.plan.nodes, stopSignal);
  const pids = [...sidecars.map(({ pid }) => pid), ...baselinePids];
  bench.log(`measuring for ${WARM_UP_MS / 1000} s, and then for ${seconds} s`);
  const first = await cpuPercents(pids, WARM_UP_MS, bench.signal);
  const later = await cpuPercents(pids, seconds * 1000, bench.signal);
  const costs: Cost[] = [];
  for (const [index, { id, pid }] of sidecars.entries())
    costs.push({
      id,
      first_minute_cpu_percent: first[index] ?? Number.NaN,
      cpu_percent: later[index] ?? Number.NaN,
      ...(await memory(pid)),
    });
  const baselineMax = (percents: readonly number[]) => Math.max(...percents.slice(sidecars.length));
  const maxOf = (figure: "first_minute_cpu_percent" | "cpu_percent" | "pss_mb") =>
    Math.max(...costs.map((cost) => cost[figure]));
  return {
    schema: "quorate.bench/1",
    bench: "idle",
    machine: describeMachine(bench.binaries),
    settings: { nodes: cluster.plan.nodes.length, seconds },
    sidecars: costs,
    summary: {
      first_minute_cpu_percent: maxOf("first_minute_cpu_percent"),
      cpu_percent: maxOf("cpu_percent"),
      pss_mb: maxOf("pss_mb"),
      bare_first_minute_cpu_percent: baselineMax(first),
      bare_cpu_percent: baselineMax(later),
    },
  };
}

/** Measures the percentage of a core that each process uses over the next `ms`. */
async function cpuPercents(pids: readonly number[], ms: number, signal: AbortSignal): Promise<readonly number[]> {
  const before = await Promise.all(pids.map(cpuSeconds));
  const startedAt = performance.now();
  await pause(ms, signal);
  const after = await Promise.all(pids.map(cpuSeconds));
  const elapsed = (performance.now() - startedAt) / 1000;
  return after.map((used, index) => rounded(((used - (before[index] ?? 0)) / elapsed) * 100, 2));
}

function render({ summary }: Result): string {
  const { first_minute_cpu_percent: first, cpu_percent: later, pss_mb } = summary;
  const { bare_first_minute_cpu_percent: baselineFirst, bare_cpu_percent: baselineLater } = summary;
  return [
    `one idle sidecar: ${first} % of a core in its first minute, then ${later} %, ${pss_mb} MB`,
    `baseline process that only exchanges messages: ${baselineFirst} %, then ${baselineLater} %`,
  ].join("\n");
}

await runBench(
  { seconds: "60", age: "0", beside: "" },
  async (bench) => {
    const other = flag(bench.flags, "beside");
    if (other === "") return measure(bench);
    return compareIdle(bench, other, integerFlag(bench.flags, "age", 0), integerFlag(bench.flags, "seconds", 1));
  },
  (result) => (result.bench === "idle" ? render(result) : renderPairs(result)),
);
