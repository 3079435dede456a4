import type * as z from "zod";
import { pause } from "../src/local_cluster/waiting.js";
import { startBarePeers } from "./bare_peers.js";
import { type Bench, describeMachine, formCluster, runBench } from "./bench.js";
import { compareIdle, renderPairs } from "./idle_pairs.js";
import type { benchIdleShape } from "./json_shapes.js";
import { flag, wholeNumber } from "./options.js";
import { cpuSeconds, memory } from "./process_cost.js";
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
const FIRST_MS = 60_000;

interface Cost {
  readonly id: string;
  readonly first_minute_cpu_percent: number;
  readonly cpu_percent: number;
  readonly pss_mb: number;
  readonly rss_mb: number;
}

async function measure(bench: Bench): Promise<Result> {
  const over = new AbortController();
  try {
    return await measureBeside(bench, AbortSignal.any([bench.signal, over.signal]));
  } finally {
    over.abort();
  }
}

async function measureBeside(bench: Bench, untilOver: AbortSignal): Promise<Result> {
  const seconds = wholeNumber(bench.flags, "seconds", 1);
  const cluster = await formCluster(bench);
  const sidecars = cluster.plan.nodes.flatMap(({ id }) => {
    const pid = cluster.pidOf(id);
    return pid === null ? [] : [{ id, pid }];
  });
  const bare = await startBarePeers(cluster.plan.nodes, untilOver);
  const pids = [...sidecars.map(({ pid }) => pid), ...bare];
  bench.say(`measuring for ${FIRST_MS / 1000} s, and then for ${seconds} s`);
  const first = await cpuPercents(pids, FIRST_MS, bench.signal);
  const later = await cpuPercents(pids, seconds * 1000, bench.signal);
  const costs: Cost[] = [];
  for (const [index, { id, pid }] of sidecars.entries())
    costs.push({
      id,
      first_minute_cpu_percent: first[index] ?? Number.NaN,
      cpu_percent: later[index] ?? Number.NaN,
      ...(await memory(pid)),
    });
  const bareMost = (percents: readonly number[]) => Math.max(...percents.slice(sidecars.length));
  const most = (figure: "first_minute_cpu_percent" | "cpu_percent" | "pss_mb") =>
    Math.max(...costs.map((cost) => cost[figure]));
  return {
    schema: "quorate.bench/1",
    bench: "idle",
    machine: describeMachine(bench.binaries),
    settings: { nodes: cluster.plan.nodes.length, seconds },
    sidecars: costs,
    summary: {
      first_minute_cpu_percent: most("first_minute_cpu_percent"),
      cpu_percent: most("cpu_percent"),
      pss_mb: most("pss_mb"),
      bare_first_minute_cpu_percent: bareMost(first),
      bare_cpu_percent: bareMost(later),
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
  const { bare_first_minute_cpu_percent: bareFirst, bare_cpu_percent: bareLater } = summary;
  return [
    `one idle sidecar: ${first} % of a core in its first minute, then ${later} %, ${pss_mb} MB`,
    `baseline process that only exchanges messages: ${bareFirst} %, then ${bareLater} %`,
  ].join("\n");
}

await runBench(
  { seconds: "60", age: "0", beside: "" },
  async (bench) => {
    const other = flag(bench.flags, "beside");
    if (other === "") return measure(bench);
    return compareIdle(bench, other, wholeNumber(bench.flags, "age", 0), wholeNumber(bench.flags, "seconds", 1));
  },
  (result) => (result.bench === "idle" ? render(result) : renderPairs(result)),
);
