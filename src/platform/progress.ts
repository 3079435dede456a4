/** Distinguishes slow work from hung work: design/server.md#progress-of-long-operations */

import { AsyncLocalStorage } from "node:async_hooks";
import type { ChildProcess } from "node:child_process";
import { Failure } from "../core/failure.js";
import { Periodic } from "./periodic.js";
import type { Deadline } from "./polling.js";
import { listDescendants, readUsage, type Usage } from "./process/proc_table.js";

/** Whether the work has advanced since the previous call. */
export type ProgressProbe = () => boolean;

/** A probe may read the whole process table. Work that ends sooner is never probed. */
export const PROBE_INTERVAL_MS = 500;
/** A longer gap between two checks means that this process did not run, and probably the work did not either. */
const GAP_MAX_MS = 2_000;
/** On a saturated host, some process always waits for a CPU. A hang must still be detected, at most five times later. */
const CPU_WAIT_FRACTION_MAX = 0.8;

/** A deadline that passes only after `limitMs` without progress. It must be checked repeatedly. */
export class ProgressDeadline implements Deadline {
  private readonly startedMs = performance.now();
  private checkedMs = this.startedMs;
  private probedMs = this.startedMs;
  private idleForMs = 0;
  private position = -1n;

  /** @param cpuWaitMs how long the work has waited for a CPU since the previous call. That time is not idle. */
  constructor(
    readonly limitMs: number,
    private readonly probe: ProgressProbe = () => false,
    private readonly cpuWaitMs: () => number = () => 0,
  ) {}

  readonly advanced = (): void => {
    [this.idleForMs, this.checkedMs] = [0, performance.now()];
  };

  /** Records an LSN or a count. Only a new maximum is progress. */
  reached(position: bigint): boolean {
    if (position <= this.position) return false;
    this.position = position;
    this.advanced();
    return true;
  }

  idleMs(): number {
    const nowMs = performance.now();
    this.idleForMs += Math.min(nowMs - this.checkedMs, GAP_MAX_MS);
    this.checkedMs = nowMs;
    if (nowMs - this.probedMs >= PROBE_INTERVAL_MS) {
      const waitMaxMs = CPU_WAIT_FRACTION_MAX * Math.min(nowMs - this.probedMs, GAP_MAX_MS);
      this.idleForMs -= Math.min(this.cpuWaitMs(), waitMaxMs, this.idleForMs);
      this.probedMs = nowMs;
      if (this.probe()) this.advanced();
    }
    return this.idleForMs;
  }

  readonly elapsedMs = (): number => performance.now() - this.startedMs;
  readonly remainingMs = (): number => this.limitMs - this.idleMs();
  readonly hasPassed = (): boolean => Number.isFinite(this.limitMs) && this.remainingMs() <= 0;
}

/** Calls every probe, because each compares with its previous call. */
export function anyProgress(...probes: readonly ProgressProbe[]): ProgressProbe {
  return () => probes.map((probe) => probe()).includes(true);
}

export interface ProgressWatch {
  /** The longest time without progress. A function is read at every check. */
  readonly limitMs: number | (() => number);
  /** The error for a stall. By default, `work_stalled`. */
  readonly stalled?: (limitMs: number) => Error;
  readonly signal?: AbortSignal;
  /** Evidence other than `noteProgress`. @param processes lists those that the work has started, with their children. */
  readonly probe?: (processes: () => readonly number[]) => ProgressProbe;
  /** See `ProgressDeadline`. */
  readonly cpuWaitMs?: (() => number) | undefined;
  /** An expensive measure of progress, used only after half of the limit. Any change counts. */
  readonly measure?: () => Promise<number>;
  /** Called repeatedly with the time without progress. An error ends the work like a stall. */
  readonly check?: (idleMs: number) => unknown;
  readonly intervalMs?: number;
}

interface Work {
  readonly advanced: () => void;
  readonly children: Set<ChildProcess>;
  readonly probes: Set<ProgressProbe>;
}

/** The nested watches that the running code belongs to. Other work of this process is no evidence for them. */
const enclosing = new AsyncLocalStorage<readonly Work[]>();
const running = new Set<Work>();

/** A timer or connection inherits the context, and may outlive the work that created it. */
function currentWork(): readonly Work[] {
  const works = enclosing.getStore() ?? [];
  return works.slice(works.findLastIndex((work) => !running.has(work)) + 1);
}

/**
 * Runs `run` for as long as it advances. After a stall, its signal is aborted, and its rejection is replaced with the
 * cause. This uses only a timer and /proc, so it also works while `run` waits for a query or a file.
 * @param run may call `advanced` instead of `noteProgress`, and must do so in listeners of objects that it did not create.
 */
export async function watchProgress<T>(
  watch: ProgressWatch,
  run: (signal: AbortSignal, advanced: () => void) => Promise<T>,
): Promise<T> {
  const { stalled = workStalled, measure, intervalMs = PROBE_INTERVAL_MS / 2 } = watch;
  const [children, probes] = [new Set<ChildProcess>(), new Set<ProgressProbe>()];
  if (watch.probe !== undefined) probes.add(watch.probe(() => withDescendants(children)));
  const probe = () => anyProgress(...probes)();
  const deadline = new ProgressDeadline(Number.POSITIVE_INFINITY, probe, watch.cpuWaitMs);
  const work = { advanced: deadline.advanced, children, probes };
  const works = [...currentWork(), work];
  const advanced = () => advanceAll(works);
  const failed = new AbortController();
  let [measured, measuredMs] = [0, performance.now()];
  const check = async () => {
    await watch.check?.(deadline.idleMs());
    const limitMs = typeof watch.limitMs === "number" ? watch.limitMs : watch.limitMs();
    if (measure !== undefined && Math.min(deadline.idleMs(), performance.now() - measuredMs) > limitMs / 2) {
      const value = await measure();
      if (value !== measured) advanced();
      [measured, measuredMs] = [value, performance.now()];
    }
    if (deadline.idleMs() >= limitMs) throw stalled(limitMs);
  };
  // A server that the work has started may still use the signal afterwards.
  const onError = (error: unknown) => running.has(work) && failed.abort(error);
  const timer = new Periodic(check, { intervalMs, onError, signal: failed.signal }).start();
  const signal = watch.signal === undefined ? failed.signal : AbortSignal.any([watch.signal, failed.signal]);
  running.add(work);
  try {
    return await enclosing.run(works, run, signal, advanced);
  } catch (error) {
    throw failed.signal.aborted ? failed.signal.reason : error;
  } finally {
    void timer.stop();
    running.delete(work);
  }
}

function workStalled(limitMs: number): Error {
  return new Failure("work_stalled", `no progress for ${limitMs / 1000} s`);
}

function withDescendants(children: ReadonlySet<ChildProcess>): readonly number[] {
  const pids = [...children].flatMap(({ pid }) => pid ?? []);
  return pids.length === 0 ? [] : [...pids, ...listDescendants(pids)];
}

function advanceAll(works: readonly Work[]): void {
  for (const { advanced } of works) advanced();
}

/** Records progress of the calling work that no process shows, such as a file that was read or an LSN that has grown. */
export function noteProgress(): void {
  advanceAll(currentWork());
}

/** Records that the calling work has started this process. */
export function noteProcess(child: ChildProcess): void {
  for (const { children } of currentWork()) {
    children.add(child);
    child.once("exit", () => children.delete(child));
  }
}

/** Counts `probe` for the calling work while that waits for a process that it did not start, such as the checkpointer. */
export function withEvidence<T>(probe: ProgressProbe, awaited: Promise<T>): Promise<T> {
  const probes = currentWork().at(-1)?.probes.add(probe);
  return awaited.finally(() => probes?.delete(probe));
}

/** Process or thread IDs. */
export interface Tasks {
  readonly workers: readonly number[];
  /** These use CPU time merely to poll, so only their disk I/O counts. */
  readonly pollers?: readonly number[];
}

/** A startup process that looks for WAL ten times per second stays far below this. */
const BUSY_CPU_FRACTION = 0.05;
/** For work that is not retried with a higher limit, and for a process whose I/O the kernel does not show. */
const CPU_ONLY_MS = 3_600_000;

/** How long activity without a visible result counts as work. */
export interface ActivityLimits {
  /** A single disk request. After that, the disk may be hung. */
  readonly oneRequestMs: number;
  /** Computing without any I/O. After that, the process may be in an endless loop. */
  readonly cpuOnlyMs?: number;
}

/**
 * A process works if it uses much CPU time, or if two consecutive samples find it held up by the CPU or the disk. One
 * that only polls is asleep in nearly every sample.
 */
export function processProgress(list: () => Tasks, limits: ActivityLimits, read = readUsage): ProgressProbe {
  const { oneRequestMs, cpuOnlyMs = CPU_ONLY_MS } = limits;
  let previous = new Map<number, Usage & { readonly ranMs: number; readonly computedMs: number }>();
  let previousMs = 0;
  let wasHeldUp = false;
  return () => {
    const nowMs = performance.now();
    const { workers, pollers = [] } = list();
    const samples = [...workers, ...pollers].flatMap((id) => {
      const [usage, before] = [read(id), previous.get(id)];
      if (usage === null) return [];
      const usedMs = usage.cpuMs - (before ?? usage).cpuMs;
      const ranMs = before === undefined || usedMs > 0 ? nowMs : before.ranMs;
      const isBusy = usedMs > BUSY_CPU_FRACTION * (nowMs - previousMs);
      // Some CPU limiters stop and continue the process.
      const wantsCpu = usage.state === "R" || (usage.state === "T" && usedMs > 0);
      const didIo = before === undefined || usage.state === "D" || usage.ioBytes !== before.ioBytes;
      // The time that a process waits for a CPU does not use up its limit.
      const computedMs = didIo ? 0 : before.computedMs + (isBusy && !wantsCpu ? nowMs - previousMs : usedMs);
      const cpuCounts = workers.includes(id) && computedMs <= (usage.ioBytes === null ? CPU_ONLY_MS : cpuOnlyMs);
      const isHeldUp = usage.state === "D" ? nowMs - ranMs < oneRequestMs : cpuCounts && wantsCpu;
      return [{ ...usage, id, ranMs, computedMs, isHeldUp, computes: cpuCounts && isBusy }];
    });
    const isHeldUp = samples.some((sample) => sample.isHeldUp);
    const hasAdvanced = samples.some(({ computes }) => computes) || (isHeldUp && wasHeldUp);
    [previous, previousMs, wasHeldUp] = [new Map(samples.map((sample) => [sample.id, sample])), nowMs, isHeldUp];
    return hasAdvanced;
  };
}

/** Each call returns the longest time that one of these processes or threads has waited for a CPU since the last. */
export function cpuWaits(list: () => readonly number[], read = readUsage): () => number {
  let previous = new Map<number, number>();
  return () => {
    const before = previous;
    previous = new Map(list().map((id) => [id, read(id)?.cpuWaitMs ?? 0]));
    return Math.max(0, ...[...previous].map(([id, waitMs]) => waitMs - (before.get(id) ?? waitMs)));
  };
}
