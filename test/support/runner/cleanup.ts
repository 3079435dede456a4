import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { hasVariable, listProc, sendSignal } from "../../../src/local_cluster/proc_files.js";

const SHUTDOWN_MS = 1_000;

/**
 * Removes the temporary directory of a run, with the processes and mounts that an interruption or a timeout left in it. It is
 * synchronous, because vitest exits at once on SIGINT.
 */
export function removeRunDirectory(directory: string): void {
  if (!existsSync(directory)) return;
  const isBelow = (path: string) => path.startsWith(`${directory}/`);
  const processes = () => listProc().filter((entry) => isBelow(entry.cwd) || hasVariable(entry, "TMPDIR", directory));
  const running = processes();
  for (const entry of running) {
    // After SIGQUIT a postmaster releases its shared memory.
    sendSignal(entry, entry.executable === "postgres" ? "SIGQUIT" : "SIGKILL");
    sendSignal(entry, "SIGCONT");
  }
  if (running.length > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SHUTDOWN_MS);
  for (const entry of processes()) sendSignal(entry, "SIGKILL");
  const mounts = existsSync("/proc/mounts") ? readFileSync("/proc/mounts", "utf8").split("\n") : [];
  for (const path of mounts.map((line) => line.split(" ")[1] ?? "").filter(isBelow))
    spawnSync("umount", ["-l", path], { stdio: "inherit" });
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}
