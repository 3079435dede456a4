/**
 * Fences PostgreSQL by terminating every process of a data directory, whichever sidecar started it. Also implements a
 * clean shutdown and cleanup after a kill. design/server.md#fencing
 */

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../../core/failure.js";
import { readIfExists } from "../../platform/exists.js";
import { pollUntil } from "../../platform/polling.js";
import type { DataDirProcess, ProcessId } from "../../platform/process/proc_table.js";
import { dataDirLister, isRunning, listByDataDir, listChildren, signal } from "../../platform/process/proc_table.js";
import { programOutput } from "../../platform/process/run_program.js";
import { isRecordedIn, listSegments, parseLock } from "../../platform/process/server_memory.js";
import { noteProgress, ProgressDeadline, processProgress } from "../../platform/progress.js";
import { findPostmaster, PID_FILE } from "../data_directory/postmaster_pid.js";
import { knownPostmaster } from "./postmaster_record.js";
import { serverDeadline } from "./server_progress.js";

const GRACE_MS = 100;
const DEADLINE_MS = 10_000;
const POLL_MS = 3;
/** Polling known processes is far cheaper than listing all processes again. */
const RELIST_INTERVAL_MS = 30;

export interface FenceReport {
  /** Number of terminated processes. */
  readonly ended: number;
  /** How many of them needed SIGKILL. */
  readonly killed: number;
  readonly tookMs: number;
}

export interface FenceOptions {
  readonly dataDir: string;
  /** Time from SIGQUIT to SIGKILL, 100 by default. 0 sends SIGKILL immediately. */
  readonly graceMs?: number;
  /** How long to wait while no process exits or works, 10 s by default. */
  readonly deadlineMs?: number;
  /**
   * Terminated first, with its children, before any disk access. Defaults to the postmaster that this process last
   * started or reattached.
   */
  readonly postmaster?: ProcessId | undefined;
}

/**
 * Terminates all processes of the server and resolves when none remains. Idempotent.
 *
 * A commit that is waiting for its quorum must never become visible:
 * - SIGQUIT is used because SIGTERM cancels the wait and exposes the commit (design/postgres.md#trap-19).
 * - Backends are killed before the postmaster, because a backend that detects its death stops waiting and exposes the
 *   commit for a few milliseconds. The postmaster is stopped meanwhile, so that it cannot fork.
 */
export async function fence(options: FenceOptions): Promise<FenceReport> {
  const startedAt = performance.now();
  const graceMs = options.graceMs ?? GRACE_MS;
  const known = new Map<number, ProcessId>();
  const killedPids = new Set<number>();
  const postmaster = options.postmaster ?? knownPostmaster(options.dataDir);
  const endKnownServer = async () => {
    if (postmaster === undefined) return;
    if (graceMs > 0 && signal(postmaster, "SIGQUIT")) {
      addWithChildren(postmaster, known);
      await waitForExit(known, startedAt + graceMs);
    }
    if (signal(postmaster, "SIGSTOP")) addWithChildren(postmaster, known);
    kill([...known.values()], [postmaster], killedPids);
  };
  // The known server does not wait for the data directory, whose disk may have failed or may hang.
  const [ended, lister] = [endKnownServer(), dataDirLister(options.dataDir)];
  const [, listProcesses] = await Promise.all([ended, lister.finally(() => ended)]);
  const graceIsUsed = known.size > 0;
  let processes = list(listProcesses, known);
  if (graceMs > 0 && !graceIsUsed && known.size > 0) {
    for (const root of roots(processes)) signal(root, "SIGQUIT");
    await waitForExit(known, performance.now() + graceMs);
    processes = list(listProcesses, known);
  }
  // A backend that has touched much shared memory needs CPU time to exit.
  const exiting = processProgress(() => ({ workers: [...known.values()].filter(isRunning).map(({ pid }) => pid) }), {
    oneRequestMs: 0,
  });
  const deadline = new ProgressDeadline(options.deadlineMs ?? DEADLINE_MS, exiting);
  for (;;) {
    const alive = [...known.values()].filter(isRunning);
    if (alive.length === 0) break;
    if (deadline.reached(BigInt(known.size - alive.length))) noteProgress();
    // If this process stalled, the deadline may have expired before the first SIGKILL.
    if (kill(alive, roots(processes), killedPids) === 0 && deadline.hasPassed()) throw unkillableError(options, alive);
    await waitForExit(known, performance.now() + RELIST_INTERVAL_MS);
    // The postmaster may have forked another process before it received the signal.
    processes = list(listProcesses, known);
  }
  return { ended: known.size, killed: killedPids.size, tookMs: performance.now() - startedAt };
}

function addWithChildren(postmaster: ProcessId, known: Map<number, ProcessId>): void {
  for (const process of [postmaster, ...listChildren(postmaster.pid)]) known.set(process.pid, process);
}

/** Adds all running processes to `known`. */
function list(listProcesses: () => DataDirProcess[], known: Map<number, ProcessId>): DataDirProcess[] {
  const processes = listProcesses();
  for (const { pid, startTicks } of processes) known.set(pid, { pid, startTicks });
  return processes;
}

/** Returns the processes whose parent does not belong to the server: the postmaster, or orphans of a dead one. */
function roots(processes: readonly DataDirProcess[]): DataDirProcess[] {
  const pids = new Set(processes.map(({ pid }) => pid));
  return processes.filter(({ parent }) => !pids.has(parent));
}

/** Kills the children, then the postmaster. Returns how many processes received their first SIGKILL. */
function kill(alive: readonly ProcessId[], postmasters: readonly ProcessId[], killedPids: Set<number>): number {
  const countBefore = killedPids.size;
  const isRoot = new Set(postmasters.map(({ pid }) => pid));
  for (const root of alive.filter(({ pid }) => isRoot.has(pid))) signal(root, "SIGSTOP");
  for (const process of [...alive].sort((a, b) => Number(isRoot.has(a.pid)) - Number(isRoot.has(b.pid)))) {
    if (signal(process, "SIGKILL")) killedPids.add(process.pid);
  }
  return killedPids.size - countBefore;
}

async function waitForExit(known: ReadonlyMap<number, ProcessId>, deadline: number): Promise<void> {
  while (performance.now() < deadline && [...known.values()].some(isRunning)) await delay(POLL_MS);
}

function unkillableError(options: FenceOptions, alive: readonly ProcessId[]): Error {
  const pids = alive.map(({ pid }) => pid).join(", ");
  return new Failure(
    "FENCE_FAILED",
    `could not fence PostgreSQL: processes ${pids} of ${options.dataDir} survived SIGKILL for ` +
      `${options.deadlineMs ?? DEADLINE_MS} ms and are blocked in the kernel`,
    { hint: "check dmesg for disk errors, or restart the host" },
  );
}

/**
 * Terminates the orphans of a killed postmaster. A busy backend can survive it, block the next start and even
 * acknowledge a commit. Also removes postmaster.pid, which blocks the start if its PID has been reused by another
 * process.
 */
export async function sweepOrphans(options: FenceOptions): Promise<FenceReport> {
  const postmaster = await findPostmaster(options.dataDir);
  if (postmaster !== null) {
    throw new Failure(
      "postgres_running",
      `PostgreSQL is already running on ${options.dataDir} with PID ${postmaster.pid}`,
      { hint: "stop it first" },
    );
  }
  const report = await fence(options);
  await rm(join(options.dataDir, PID_FILE), { force: true });
  return report;
}

/** Performs a fast shutdown (SIGINT). Rejects after `deadlineMs` without progress, in which case the caller fences. */
export async function stopFast(options: { readonly dataDir: string; readonly deadlineMs: number }): Promise<void> {
  const postmaster = await findPostmaster(options.dataDir);
  if (postmaster === null) return;
  signal(postmaster, "SIGINT");
  if (!(await pollUntil(serverDeadline(postmaster, options.deadlineMs), POLL_MS, () => !isRunning(postmaster))))
    throw new Error(
      `PostgreSQL (PID ${postmaster.pid}) made no progress in its shutdown for ${options.deadlineMs} ms and must be fenced`,
    );
}

/**
 * Frees the SysV shared memory of a fenced server whose data directory is about to be removed, and returns true if none
 * remains. A directory that is kept does not need this, since its next start reclaims the segment. Call it before
 * `sweepOrphans`, which removes the file with the segment ID.
 */
export async function releaseSharedMemory(dataDir: string): Promise<boolean> {
  const text = await readIfExists(join(dataDir, PID_FILE));
  if (text === null) return true;
  const lock = parseLock(text);
  if (lock === null || (await listByDataDir(dataDir)).length > 0) return false;
  const segments = listSegments();
  if (segments === null) return false;
  const segment = segments.find((each) => isRecordedIn(lock, each));
  if (segment === undefined) return true;
  if (segment.attached > 0) return false;
  return programOutput("ipcrm", ["-m", String(segment.id)]).then(
    () => true,
    () => false,
  );
}
