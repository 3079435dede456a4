/**
 * Fences a Postgres: ends every process of a data directory, whichever sidecar started it. Also a clean stop, and the
 * removal of what a killed Postgres leaves behind. docs/development/postgres.md#fencing
 */

import { execFile } from "node:child_process";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { CodedError } from "../../platform/errors.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { DataDirProcess, ProcessId } from "../../platform/proc_table.js";
import { isRunning, listByDataDir, listChildren, signal } from "../../platform/proc_table.js";
import { findPostmaster, PID_FILE, readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { knownPostmaster } from "./postmaster_record.js";

const run = promisify(execFile);

const GRACE_MS = 100;
const DEADLINE_MS = 10_000;
const POLL_MS = 3;
/** A look at the processes that are known is far cheaper than another list of all. */
const LIST_AGAIN_MS = 30;

export interface FenceReport {
  /** Processes that were ended. */
  readonly ended: number;
  /** Of them, those that only SIGKILL ended. */
  readonly killed: number;
  readonly tookMs: number;
}

export interface FenceOptions {
  readonly dataDir: string;
  /** From SIGQUIT to SIGKILL; 100 by default. 0: SIGKILL at once, for an emergency. */
  readonly graceMs?: number;
  /** How long to wait until none is left; 10 s by default. */
  readonly deadlineMs?: number;
  /** Ended first, with its children, before any access to the disk. By default the one that this process last started or adopted. */
  readonly postmaster?: ProcessId | undefined;
}

/**
 * Ends this Postgres and every process of it. Resolves when none is left. A second call does no harm.
 *
 * A commit that waits for its quorum must never become visible:
 * - SIGQUIT, not SIGTERM: SIGTERM cancels the wait, and the row shows (docs/development/postgres.md#trap-19).
 * - SIGKILL to the backends before the postmaster: a backend that sees its postmaster die gives up waiting, and shows
 *   its row for some milliseconds. The postmaster is frozen meanwhile, so that it starts no other process.
 */
export async function fence(options: FenceOptions): Promise<FenceReport> {
  const startedAt = performance.now();
  const graceMs = options.graceMs ?? GRACE_MS;
  const known = new Map<number, ProcessId>();
  const hit = new Set<number>();
  const postmaster = options.postmaster ?? knownPostmaster(options.dataDir);
  // Any access to the data directory depends on its disk, which may have failed or may hang.
  if (postmaster !== undefined && graceMs > 0 && isRunning(postmaster)) {
    signal(postmaster, "SIGQUIT");
    addFamily(postmaster, known);
    await untilNoneRuns(known, startedAt + graceMs);
  }
  if (postmaster !== undefined && signal(postmaster, "SIGSTOP")) addFamily(postmaster, known);
  if (postmaster !== undefined) kill([...known.values()], [postmaster], hit);
  const graceIsUsed = known.size > 0;
  let processes = list(options.dataDir, known);
  if (graceMs > 0 && !graceIsUsed && known.size > 0) {
    for (const root of roots(processes)) signal(root, "SIGQUIT");
    await untilNoneRuns(known, startedAt + graceMs);
    processes = list(options.dataDir, known);
  }
  const deadline = startedAt + (options.deadlineMs ?? DEADLINE_MS);
  for (;;) {
    const alive = [...known.values()].filter(isRunning);
    if (alive.length === 0) break;
    // After a stall of this process the deadline may have passed before the first SIGKILL.
    if (kill(alive, roots(processes), hit) === 0 && performance.now() > deadline) throw stuck(options, alive);
    await untilNoneRuns(known, performance.now() + LIST_AGAIN_MS);
    // List again each time: the postmaster may have started another process before it got the signal.
    processes = list(options.dataDir, known);
  }
  return { ended: known.size, killed: hit.size, tookMs: performance.now() - startedAt };
}

function addFamily(postmaster: ProcessId, known: Map<number, ProcessId>): void {
  for (const process of [postmaster, ...listChildren(postmaster.pid)]) known.set(process.pid, process);
}

/** Adds all running processes to `known`. */
function list(dataDir: string, known: Map<number, ProcessId>): DataDirProcess[] {
  const processes = listByDataDir(dataDir);
  for (const { pid, startTicks } of processes) known.set(pid, { pid, startTicks });
  return processes;
}

/** Processes whose parent is no process of this Postgres: the postmaster, or orphans of a dead one. */
function roots(processes: readonly DataDirProcess[]): DataDirProcess[] {
  const own = new Set(processes.map(({ pid }) => pid));
  return processes.filter(({ parent }) => !own.has(parent));
}

/** Kills the children, then the postmaster. Returns how many processes got their first SIGKILL. */
function kill(alive: readonly ProcessId[], postmasters: readonly ProcessId[], hit: Set<number>): number {
  const first = hit.size;
  const isRoot = new Set(postmasters.map(({ pid }) => pid));
  for (const root of alive.filter(({ pid }) => isRoot.has(pid))) signal(root, "SIGSTOP");
  for (const process of [...alive].sort((a, b) => Number(isRoot.has(a.pid)) - Number(isRoot.has(b.pid)))) {
    if (signal(process, "SIGKILL")) hit.add(process.pid);
  }
  return hit.size - first;
}

async function untilNoneRuns(known: ReadonlyMap<number, ProcessId>, deadline: number): Promise<void> {
  while (performance.now() < deadline && [...known.values()].some(isRunning)) await delay(POLL_MS);
}

function stuck(options: FenceOptions, alive: readonly ProcessId[]): Error {
  const pids = alive.map(({ pid }) => pid).join(", ");
  return new Error(
    `fence: processes ${pids} of ${options.dataDir} survived SIGKILL for ${options.deadlineMs ?? DEADLINE_MS} ms, so they hang in the kernel; look at the disk (dmesg), or restart the host`,
  );
}

/**
 * Ends the orphans of a killed postmaster: a busy backend lives on, blocks the next start, and may even acknowledge a
 * commit. Then removes postmaster.pid. It may name a living process that is no Postgres, which blocks the start as
 * well.
 */
export async function sweepOrphans(options: FenceOptions): Promise<FenceReport> {
  const postmaster = await findPostmaster(options.dataDir);
  if (postmaster !== null) {
    throw new CodedError(
      "postgres_running",
      `Postgres ${postmaster.pid} already runs on ${options.dataDir}; stop it first`,
    );
  }
  const report = await fence(options);
  await rm(join(options.dataDir, PID_FILE), { force: true });
  return report;
}

/** A clean stop (SIGINT). Rejects if Postgres still runs at the deadline; the caller then fences. */
export async function stopFast(options: { readonly dataDir: string; readonly deadlineMs: number }): Promise<void> {
  const postmaster = await findPostmaster(options.dataDir);
  if (postmaster === null) return;
  signal(postmaster, "SIGINT");
  if (!(await pollUntil(deadlineAfter(options.deadlineMs), POLL_MS, () => !isRunning(postmaster))))
    throw new Error(`Postgres ${postmaster.pid} did not stop within ${options.deadlineMs} ms; fence it`);
}

/**
 * Frees the SysV shared memory of a fenced Postgres whose directory is about to be removed. True if none is left. A
 * directory that stays needs no such call: its next start takes the segment over. Call it before `sweepOrphans`, which
 * removes the file that names the segment.
 */
export async function releaseSharedMemory(dataDir: string): Promise<boolean> {
  const named = await readPostmasterPid(dataDir);
  if (named === null || named.shmId === null || listByDataDir(dataDir).length > 0) return named === null;
  const attached = await attachments(named.shmId);
  if (attached === "unknown") return false;
  if (attached === null) return true;
  if (attached > 0) return false;
  return run("ipcrm", ["-m", String(named.shmId)]).then(
    () => true,
    () => false,
  );
}

/** How many processes are attached to the segment; null: no such segment exists. */
async function attachments(shmId: number): Promise<number | null | "unknown"> {
  const table = await readFile("/proc/sysvipc/shm", "latin1").catch(() => null);
  if (table === null) return "unknown";
  for (const line of table.split("\n").slice(1)) {
    const fields = line.trim().split(/\s+/);
    if (Number(fields[1]) === shmId) return Number(fields[6]);
  }
  return null;
}
