import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { hasVariable, listProc, type ProcEntry, sendSignal } from "../../../src/local_cluster/proc_files.js";

const SHUTDOWN_MS = 1_000;

/** A test may keep its data elsewhere, but its processes inherit the variable. */
export function belongsToRun(entry: ProcEntry, directory: string): boolean {
  return entry.cwd.startsWith(`${directory}/`) || hasVariable(entry, "TMPDIR", directory);
}

/**
 * Removes the temporary directory of a run, with the processes and mounts that an interruption or a timeout left in it. It is
 * synchronous, because vitest exits at once on SIGINT.
 *
 * @param beforeKill is called while the processes are frozen, so that none can start a server that it would miss.
 */
export function removeRunDirectory(directory: string, beforeKill: () => void): void {
  if (!existsSync(directory)) return;
  const isBelow = (path: string) => path.startsWith(`${directory}/`);
  const running = freezeProcesses(directory);
  beforeKill();
  for (const entry of running) {
    // After SIGQUIT a postmaster releases its shared memory.
    sendSignal(entry, entry.executable === "postgres" ? "SIGQUIT" : "SIGKILL");
    sendSignal(entry, "SIGCONT");
  }
  if (running.length > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SHUTDOWN_MS);
  const remaining = freezeProcesses(directory);
  beforeKill();
  for (const entry of remaining) sendSignal(entry, "SIGKILL");
  const mounts = existsSync("/proc/mounts") ? readFileSync("/proc/mounts", "utf8").split("\n") : [];
  for (const path of mounts.map((line) => line.split(" ")[1] ?? "").filter(isBelow))
    spawnSync("umount", ["-l", path], { stdio: "inherit" });
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}

/** Repeats the scan, because a process can fork before it is stopped. */
function freezeProcesses(directory: string): readonly ProcEntry[] {
  const frozen = new Map<number, ProcEntry>();
  for (;;) {
    const found = listProc().filter((entry) => !frozen.has(entry.pid) && belongsToRun(entry, directory));
    if (found.length === 0) return [...frozen.values()];
    for (const entry of found) {
      sendSignal(entry, "SIGSTOP");
      frozen.set(entry.pid, entry);
    }
  }
}
