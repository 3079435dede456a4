import { readFile } from "node:fs/promises";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { pause } from "../src/local_cluster/waiting.js";
import { rounded } from "./statistics.js";

/** Linux reports CPU time in units of 10 ms, regardless of the kernel's tick rate. */
const TICKS_PER_SECOND = 100;

/** The highest CPU and memory usage among the sidecars over the next seconds. */
export async function sidecarUsage(cluster: LocalCluster, seconds: number, signal: AbortSignal) {
  const pids = cluster.plan.nodes.flatMap(({ id }) => cluster.pidOf(id) ?? []);
  const before = await Promise.all(pids.map(cpuSeconds));
  const fromMs = performance.now();
  await pause(seconds * 1000, signal);
  const after = await Promise.all(pids.map(cpuSeconds));
  const elapsedS = (performance.now() - fromMs) / 1000;
  const used = after.map((cpu, i) => ((cpu - (before[i] ?? 0)) / elapsedS) * 100);
  const sizes = await Promise.all(pids.map(pssMegabytes));
  return { cpu_percent: rounded(Math.max(...used), 1), pss_mb: Math.max(...sizes) };
}

/** User and system CPU time, excluding exited children. */
async function cpuSeconds(pid: number): Promise<number> {
  const stat = await readFile(`/proc/${pid}/stat`, "latin1");
  // Field 2 is the command in parentheses and may contain spaces. User time is field 14, system time field 15.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** PSS divides shared memory among the processes that map it. */
async function pssMegabytes(pid: number): Promise<number> {
  const text = await readFile(`/proc/${pid}/smaps_rollup`, "latin1");
  return rounded(Number(/^Pss:\s+(\d+) kB/m.exec(text)?.[1]) / 1024, 1);
}
