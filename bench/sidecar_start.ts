import assert from "node:assert/strict";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { readEntry } from "../src/local_cluster/proc_files.js";
import { until } from "../src/local_cluster/waiting.js";
import { type Bench, leaderIn } from "./bench.js";
import { cpuSeconds } from "./process_usage.js";
import { quantile, rounded } from "./statistics.js";

const DEADLINE_MS = 60_000;

export interface Start {
  readonly elapsed_ms: number;
  readonly cpu_ms: number;
}

/** Restarts a follower's sidecar beside its running PostgreSQL, and measures it until the cluster is healthy again. */
export async function measureStart({ signal }: Bench, cluster: LocalCluster): Promise<Start> {
  const leader = await leaderIn(cluster);
  const id = cluster.plan.nodes.find((node) => node.id !== leader.id)?.id;
  assert(id !== undefined, "the cluster has no follower");
  const stopped = sidecarOf(cluster, id);
  cluster.expectDeath(id);
  process.kill(stopped, "SIGTERM");
  const wait = { what: `the sidecar of ${id} to exit`, deadlineMs: DEADLINE_MS, signal };
  await until(() => readEntry(stopped) === null || null, wait);
  await cluster.untilStatus(`the absence of ${id} to be reported`, DEADLINE_MS, ({ healthy }) => !healthy);
  const fromMs = performance.now();
  cluster.start(id);
  await cluster.untilHealthy(`the sidecar of ${id} to start`, DEADLINE_MS);
  return { elapsed_ms: performance.now() - fromMs, cpu_ms: (await cpuSeconds(sidecarOf(cluster, id))) * 1000 };
}

function sidecarOf(cluster: LocalCluster, id: string): number {
  const pid = cluster.pidOf(id);
  assert(pid !== null, `${id} has no sidecar`);
  return pid;
}

export function summarizeStarts(starts: readonly Start[]) {
  const of = (name: keyof Start, fraction: number) => {
    const values = starts.map((start) => start[name]);
    return rounded(quantile(values, fraction) ?? 0, 0);
  };
  return { median_ms: of("elapsed_ms", 0.5), worst_ms: of("elapsed_ms", 1), cpu_ms: of("cpu_ms", 0.5) };
}
