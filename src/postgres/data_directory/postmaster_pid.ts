import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../platform/errors.js";
import type { ProcessId } from "../../platform/proc_table.js";
import { listByDataDir } from "../../platform/proc_table.js";

/** The content of postmaster.pid, from one read: Postgres rewrites the file line by line. */
export interface PostmasterPid {
  readonly pid: number;
  readonly port: number | null;
  readonly socketDir: string | null;
  /** Status line: `starting`, `stopping`, `ready`, `standby`; null if not written yet. */
  readonly status: string | null;
  /** SysV shared memory segment, if it has one. */
  readonly shmId: number | null;
}

export const PID_FILE = "postmaster.pid";

export async function readPostmasterPid(dataDir: string): Promise<PostmasterPid | null> {
  try {
    return parsePostmasterPid(await readFile(join(dataDir, PID_FILE), "utf8"));
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

/** Null: Postgres has created the file and has not written its process id yet. */
export function parsePostmasterPid(text: string): PostmasterPid | null {
  const lines = text.split("\n").map((line) => line.trim());
  // A standalone backend writes its number negated.
  const pid = Math.abs(Number(lines[0]));
  if (!Number.isSafeInteger(pid) || pid === 0) return null;
  return {
    pid,
    port: count(lines[3]),
    socketDir: lines[4] || null,
    shmId: count(lines[6]?.split(/\s+/)[1]),
    status: lines[7] || null,
  };
}

function count(text: string | undefined): number | null {
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : null;
}

/** The postmaster of this data directory, if it runs. A stale postmaster.pid may name another process. */
export async function findPostmaster(dataDir: string): Promise<ProcessId | null> {
  const named = await readPostmasterPid(dataDir);
  if (named === null) return null;
  const found = listByDataDir(dataDir).find(({ pid }) => pid === named.pid);
  return found === undefined ? null : { pid: found.pid, startTicks: found.startTicks };
}
