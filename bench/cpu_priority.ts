import { existsSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { listChildren } from "../src/platform/process/proc_table.js";
import { programOutput } from "../src/platform/process/run_program.js";
import { readArguments } from "../src/platform/process/titles.js";

/** Sets the nice value of a running sidecar and its watchdog. New child processes do not inherit it. Needs root. */
export async function setSidecarPriority(sidecar: number, nice: number): Promise<void> {
  await programOutput("chrt", ["--reset-on-fork", "--other", "--pid", "0", String(sidecar)]);
  const watchdogs: number[] = [];
  for (const { pid } of listChildren(sidecar))
    if ((await readArguments(pid))?.includes("quorate-fuse")) watchdogs.push(pid);
  for (const pid of [sidecar, ...watchdogs]) {
    setPriority(pid, nice);
    // Outside a CPU cgroup, the kernel first divides CPU time among sessions.
    if (existsSync(`/proc/${pid}/autogroup`)) writeFileSync(`/proc/${pid}/autogroup`, String(nice));
  }
}
