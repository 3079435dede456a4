import { readFile } from "node:fs/promises";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import type { ProcEntry } from "../src/local_cluster/proc_files.js";
import { pause } from "../src/local_cluster/waiting.js";
import { hasCode } from "../src/platform/errors.js";
import { rounded } from "./statistics.js";

/** Linux reports CPU time in units of 10 ms, regardless of the kernel's tick rate. */
const TICKS_PER_SECOND = 100;
const SAMPLE_MS = 5000;

export interface ProcessUsage {
  readonly cpu_percent: number;
  readonly pss_mb: number;
  /** Includes the Node.js binary, which all its processes share. */
  readonly rss_mb: number;
}

export const formatUsage = ({ cpu_percent, pss_mb, rss_mb }: ProcessUsage) =>
  `${cpu_percent} % of a core, ${pss_mb} MB (${rss_mb} MB resident)`;

export const failsafePids = (processes: readonly ProcEntry[]) =>
  processes.filter(({ args }) => args.includes("quorate-failsafe")).map(({ pid }) => pid);

export async function sidecarUsage(cluster: LocalCluster, seconds: number, signal: AbortSignal) {
  const pids = cluster.plan.nodes.flatMap(({ id }) => cluster.pidOf(id) ?? []);
  const { cpu_percent, pss_mb } = await processUsage(pids, seconds, signal);
  return { cpu_percent, pss_mb };
}

/** The highest CPU and memory usage among these processes over the next seconds. */
export async function processUsage(
  pids: readonly number[],
  seconds: number,
  signal: AbortSignal,
): Promise<ProcessUsage> {
  const before = await Promise.all(pids.map(cpuSeconds));
  const fromMs = performance.now();
  await pause(seconds * 1000, signal);
  const after = await Promise.all(pids.map(cpuSeconds));
  const elapsedS = (performance.now() - fromMs) / 1000;
  const used = after.map((cpu, i) => ((cpu - (before[i] ?? 0)) / elapsedS) * 100);
  const largest = async (kind: "Pss" | "Rss") =>
    Math.max(...(await Promise.all(pids.map((pid) => megabytes(pid, kind)))));
  return { cpu_percent: rounded(Math.max(...used), 2), pss_mb: await largest("Pss"), rss_mb: await largest("Rss") };
}

/** The most anonymous memory that any sidecar has in the next seconds. It excludes the Node.js binary, and other files. */
export async function peakOwnMegabytes(cluster: LocalCluster, seconds: number, signal: AbortSignal): Promise<number> {
  const pids = cluster.plan.nodes.flatMap(({ id }) => cluster.pidOf(id) ?? []);
  let peak = 0;
  for (const endMs = performance.now() + seconds * 1000; performance.now() < endMs; await pause(SAMPLE_MS, signal))
    peak = Math.max(peak, ...(await Promise.all(pids.map((pid) => megabytes(pid, "Anonymous")))));
  return peak;
}

/** The mean CPU usage of the servers over the next seconds, in percent of a core. */
export async function postgresUsage(postmasters: readonly number[], seconds: number, signal: AbortSignal) {
  const total = async () => sum(await Promise.all(postmasters.map(serverCpuSeconds)));
  const before = await total();
  await pause(seconds * 1000, signal);
  return rounded((((await total()) - before) / seconds / postmasters.length) * 100, 1);
}

async function serverCpuSeconds(postmaster: number): Promise<number> {
  const children = (await readFile(`/proc/${postmaster}/task/${postmaster}/children`, "latin1")).match(/\d+/g) ?? [];
  // A child that has exited meanwhile counts with the postmaster.
  const unlessExited = (error: unknown) => (hasCode(error, "ENOENT", "ESRCH") ? 0 : Promise.reject(error));
  const running = await Promise.all(children.map((pid) => cpuSeconds(Number(pid)).catch(unlessExited)));
  return sum([...running, ...(await cpuTimes(postmaster))]);
}

function sum(values: readonly number[]): number {
  return values.reduce((a, b) => a + b, 0);
}

/** Excludes exited children. */
export async function cpuSeconds(pid: number): Promise<number> {
  return sum((await cpuTimes(pid)).slice(0, 2));
}

/** The user and system seconds of the process, then those of its exited children. */
export async function cpuTimes(pid: number): Promise<number[]> {
  const stat = await readFile(`/proc/${pid}/stat`, "latin1");
  // Field 2 is the command in parentheses and may contain spaces. The times are fields 14 to 17.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields.slice(11, 15).map((ticks) => Number(ticks) / TICKS_PER_SECOND);
}

/** PSS divides shared memory among the processes that map it. */
async function megabytes(pid: number, kind: "Pss" | "Rss" | "Anonymous"): Promise<number> {
  const text = await readFile(`/proc/${pid}/smaps_rollup`, "latin1");
  return rounded(Number(new RegExp(`^${kind}:\\s+(\\d+) kB`, "m").exec(text)?.[1]) / 1024, 1);
}
