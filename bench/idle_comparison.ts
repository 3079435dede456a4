import { join, resolve } from "node:path";
import type * as z from "zod";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { leaderOf } from "../src/local_cluster/failover.js";
import { pause } from "../src/local_cluster/waiting.js";
import { type Bench, describeMachine, startCluster } from "./bench.js";
import type { benchIdlePairsShape } from "./json_schemas.js";
import { cpuSeconds } from "./process_usage.js";
import { mean, pairedRatio, rounded } from "./statistics.js";

/** Long enough for Linux's CPU time resolution of 10 ms. */
const WINDOW_MS = 20_000;
const HEALTHY_MS = 90_000;

type Result = z.output<typeof benchIdlePairsShape>;

/**
 * Measures two leaders in the same time windows, so that varying machine load affects both alike.
 * @param other a built checkout of another version.
 */
export async function compareIdle(bench: Bench, other: string, minutes: number, seconds: number): Promise<Result> {
  const home = await createClusterDir(join(bench.home.dir, "beside"));
  try {
    const own = await startCluster(bench);
    const beside = await startCluster({ ...bench, home }, { entryPoint: join(resolve(other), "dist/main.js") });
    bench.log(`waiting until both clusters are ${minutes} minutes old`);
    await pause(minutes * 60_000, bench.signal);
    const pids = [await leaderPid(own), await leaderPid(beside)] as const;
    const pairs: Result["pairs"] = [];
    while (pairs.length * WINDOW_MS < seconds * 1000) {
      const before = await Promise.all(pids.map(cpuSeconds));
      await pause(WINDOW_MS, bench.signal);
      const after = await Promise.all(pids.map(cpuSeconds));
      const [own = 0, theirs = 0] = after.map((s, i) => rounded(((s - (before[i] ?? 0)) / WINDOW_MS) * 100_000, 2));
      pairs.push({ cpu_percent: own, beside_cpu_percent: theirs });
      bench.log(`${pairs.length}: ${own} % of a core, other version ${theirs} %`);
    }
    const compared = pairs.map((pair) => ({ baseline: pair.beside_cpu_percent, value: pair.cpu_percent }));
    const { ratio, ci95 } = pairedRatio(compared);
    return {
      schema: "quorate.bench/1",
      bench: "idle_pairs",
      machine: describeMachine(bench.binaries),
      settings: { seconds, minutes_old: minutes },
      pairs,
      summary: { ratio: rounded(ratio, 2), ci95: [rounded(ci95[0], 2), rounded(ci95[1], 2)] },
    };
  } finally {
    const left = await destroyLocalCluster(home);
    if (left.length > 0) bench.log(`could not clean up: ${left.join("; ")}`);
  }
}

async function leaderPid(cluster: LocalCluster): Promise<number> {
  const pid = cluster.pidOf(leaderOf(await cluster.untilHealthy("a leader", HEALTHY_MS)).id);
  if (pid === null) throw new Error("the leader's sidecar has exited");
  return pid;
}

export function renderPairs({ pairs, settings, summary: { ratio, ci95 } }: Result): string {
  const [own, theirs] = [mean(pairs.map((p) => p.cpu_percent)), mean(pairs.map((p) => p.beside_cpu_percent))];
  return (
    `idle leader after ${settings.minutes_old} minutes: ${rounded(own, 2)} % of a core, other version ` +
    `${rounded(theirs, 2)} %: ratio ${ratio} (${ci95.join(" to ")}, ${pairs.length} windows)`
  );
}
