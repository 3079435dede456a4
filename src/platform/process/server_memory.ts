/**
 * Determines the data directory of a PostgreSQL server from its System V shared memory, which every user can list. A
 * postmaster creates a segment whose key is the inode number of its data directory, or the next free number, and records
 * it in postmaster.pid: design/server.md#process-management
 */
import { readFileSync } from "node:fs";
import { hasCode } from "../errors.js";

export interface Segment {
  readonly key: number;
  readonly id: number;
  readonly creatorPid: number;
  /** The number of processes that use it. */
  readonly attached: number;
}

/** Null if the kernel does not list them. */
export function listSegments(): readonly Segment[] | null {
  try {
    return parseSegments(readFileSync("/proc/sysvipc/shm", "latin1"));
  } catch (error) {
    if (hasCode(error, "ENOENT", "EACCES", "EPERM")) return null;
    throw error;
  }
}

export function parseSegments(table: string): readonly Segment[] {
  return table
    .split("\n")
    .slice(1)
    .flatMap((line) => {
      const [key, id, , , creatorPid, , attached] = line.trim().split(/\s+/).map(Number);
      if (key === undefined || id === undefined || creatorPid === undefined || attached === undefined) return [];
      return [{ key, id, creatorPid, attached }];
    });
}

/** What the postmaster.pid of a directory records. The server may have exited, and its PID and ID may be reused. */
export interface LockedBy {
  readonly pid: number;
  readonly key: bigint;
  readonly id: number;
}

/** Null if the file is incomplete. */
export function parseLock(text: string): LockedBy | null {
  const lines = text.split("\n");
  const [, key, id] = /^\s*(\d+)\s+(\d+)\s*$/.exec(lines[6] ?? "") ?? [];
  // A standalone backend writes its PID negated.
  const pid = Math.abs(Number(lines[0]));
  return key === undefined || id === undefined || !(pid > 0) ? null : { pid, key: BigInt(key), id: Number(id) };
}

/** PostgreSQL skips a key only if another server's segment has exactly that number. */
const SKIPPED_KEYS_MAX = 32n;

/** A key has 32 bits. The kernel prints it with a sign, and PostgreSQL without. */
function distance(from: bigint, { key }: Segment): bigint {
  return BigInt.asUintN(32, BigInt(key) - from);
}

/** The ID alone proves nothing, because IDs start again from 0 after a reboot. */
export function isRecordedIn(lock: LockedBy, segment: Segment): boolean {
  return segment.id === lock.id && distance(lock.key, segment) === 0n;
}

/**
 * Whether the postmaster runs on the directory, or null if its segments prove neither. The absence of a segment proves
 * nothing: the server may be starting, or have an IPC namespace of its own.
 */
export function runsOnDirectory(
  postmaster: number,
  segments: readonly Segment[],
  { inode, lock }: { readonly inode: bigint; readonly lock: LockedBy | null },
): boolean | null {
  // An unused segment may be left from an earlier process with this PID.
  const own = segments.filter(({ creatorPid, attached }) => creatorPid === postmaster && attached > 0);
  if (own.length === 0) return null;
  const near = own.filter((segment) => distance(inode, segment) <= SKIPPED_KEYS_MAX);
  if (near.length === 0) return false;
  // Inode numbers can be adjacent, or equal on two file systems. Only one server at a time holds the lock file.
  if (lock === null) return null;
  const isRecorded = near.some((segment) => isRecordedIn(lock, segment));
  // One of the two can match by chance after a reboot, and the PID differs in another PID namespace.
  return isRecorded === (lock.pid === postmaster) ? isRecorded : null;
}
