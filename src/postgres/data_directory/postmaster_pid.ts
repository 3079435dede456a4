import { join } from "node:path";
import { readIfExists } from "../../platform/exists.js";
import type { ProcessId } from "../../platform/process/proc_table.js";
import { findByDataDir } from "../../platform/process/proc_table.js";

/** The contents of postmaster.pid, taken from a single read because PostgreSQL updates the file line by line. */
export interface PostmasterPid {
  readonly pid: number;
  readonly port: number | null;
  readonly socketDir: string | null;
  /** The status line (`starting`, `stopping`, `ready` or `standby`), or null if it has not been written yet. */
  readonly status: string | null;
}

export const PID_FILE = "postmaster.pid";

export async function readPostmasterPid(dataDir: string): Promise<PostmasterPid | null> {
  const text = await readIfExists(join(dataDir, PID_FILE));
  return text === null ? null : parsePostmasterPid(text);
}

/** Returns null if PostgreSQL has created the file but not yet written its PID. */
export function parsePostmasterPid(text: string): PostmasterPid | null {
  const lines = text.split("\n").map((line) => line.trim());
  // A standalone backend writes its PID negated.
  const pid = Math.abs(Number(lines[0]));
  if (!Number.isSafeInteger(pid) || pid === 0) return null;
  return {
    pid,
    port: parseInteger(lines[3]),
    socketDir: lines[4] || null,
    status: lines[7] || null,
  };
}

function parseInteger(text: string | undefined): number | null {
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : null;
}

/**
 * Returns the running postmaster of this data directory, if any. A stale postmaster.pid may refer to an unrelated
 * process.
 */
export async function findPostmaster(dataDir: string): Promise<ProcessId | null> {
  const pidFile = await readPostmasterPid(dataDir);
  if (pidFile === null) return null;
  const postmaster = await findByDataDir(dataDir, pidFile.pid);
  return postmaster === null ? null : { pid: postmaster.pid, startTicks: postmaster.startTicks };
}
