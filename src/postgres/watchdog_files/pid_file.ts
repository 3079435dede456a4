/** Finds the watchdogs of earlier sidecars, which the pid file lists newest first. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { isRunning, type ProcessId, signal } from "../../platform/process/proc_table.js";
import { readTitle } from "../../platform/process/titles.js";
import { ProofFile } from "./proof_file.js";

export function pidFilePath(stateDir: string): string {
  return join(stateDir, "fuse.json");
}

/**
 * Returns a check for whether the previous sidecar's watchdog is still running, and so may yet write the restart
 * record.
 */
export async function watchPreviousWatchdog(stateDir: string): Promise<() => boolean> {
  const watchdogs = await readWatchdogPids(stateDir);
  return () => watchdogs.some(isRunning);
}

export async function readWatchdogPids(stateDir: string): Promise<readonly ProcessId[]> {
  try {
    const value: unknown = JSON.parse(await readFile(pidFilePath(stateDir), "utf8"));
    return (Array.isArray(value) ? value : [value]).filter(isProcessId);
  } catch (error) {
    // A missing or torn file lists no watchdog. An unlisted watchdog exits by itself after firing.
    if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return [];
    throw error;
  }
}

function isProcessId(value: unknown): value is ProcessId {
  const { pid, startTicks } = (value ?? {}) as Partial<ProcessId>;
  return typeof pid === "number" && typeof startTicks === "string";
}

/** The file that the failsafe process of an earlier sidecar may still be writing. */
export function proofFileOf(watchdogs: readonly ProcessId[]): ProofFile | null {
  const running = watchdogs.find(isRunning);
  return running === undefined ? null : ProofFile.ofWatchdog(running);
}

/** Ends the process that keeps PostgreSQL running without a sidecar, if any. The watchdog then stops the server. */
export async function endFailsafeProcess(stateDir: string): Promise<void> {
  const file = proofFileOf(await readWatchdogPids(stateDir));
  const writer = file?.newest() == null ? null : file.writer;
  file?.close();
  // The PostgreSQL user can write any PID into the file.
  if (writer !== null && (await readTitle(writer.pid))?.includes("quorate-failsafe") === true)
    signal(writer, "SIGTERM");
}
