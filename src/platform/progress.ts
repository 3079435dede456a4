/** Distinguishes slow work from hung work: docs/development/postgres.md#progress-of-long-operations */
import type { Deadline } from "./polling.js";
import { readUsage, type Usage } from "./proc_table.js";

/** Whether the work has advanced since the previous call. */
export type ProgressProbe = () => boolean;

/** A probe may read the whole process table. Work that ends sooner is never probed. */
export const PROBE_INTERVAL_MS = 500;
/** A longer gap between two checks means that this process did not run, and probably the work did not either. */
const GAP_MAX_MS = 2_000;

/** A deadline that passes only after `limitMs` without progress. It must be checked repeatedly. */
export class ProgressDeadline implements Deadline {
  private readonly startedMs = performance.now();
  private checkedMs = this.startedMs;
  private probedMs = this.startedMs;
  private idleForMs = 0;
  private position = -1n;

  constructor(
    readonly limitMs: number,
    private readonly probe: ProgressProbe = () => false,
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

let notes = 0;

/** Records progress that no process shows, such as a WAL file that the sidecar has read or an LSN that has grown. */
export function noteProgress(): void {
  notes++;
}

export function notedProgress(): ProgressProbe {
  let seen = notes;
  return () => {
    const before = seen;
    seen = notes;
    return seen !== before;
  };
}

/** Process or thread IDs. */
export interface Tasks {
  readonly workers: readonly number[];
  /** These use CPU time merely to poll, so only their disk I/O counts. */
  readonly pollers?: readonly number[];
}

/** A startup process that looks for WAL ten times per second stays far below this. */
const BUSY_CPU_FRACTION = 0.05;

/**
 * A process works if it uses much CPU time, or if two consecutive samples find it held up by the CPU or the disk. One
 * that only polls is asleep in nearly every sample.
 * @param oneRequestMs how long a single disk request counts as work. After that, the disk may be hung.
 */
export function processProgress(list: () => Tasks, oneRequestMs: number, read = readUsage): ProgressProbe {
  let previous = new Map<number, Usage & { readonly ranMs: number }>();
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
      return [{ ...usage, id, usedMs, ranMs, isWorker: workers.includes(id) }];
    });
    const isBusy = samples.some(
      ({ isWorker, usedMs }) => isWorker && usedMs > BUSY_CPU_FRACTION * (nowMs - previousMs),
    );
    const isHeldUp = samples.some(({ state, isWorker, usedMs, ranMs }) => {
      if (state === "D") return nowMs - ranMs < oneRequestMs;
      // Some CPU limiters stop and continue the process.
      return isWorker && (state === "R" || (state === "T" && usedMs > 0));
    });
    const hasAdvanced = isBusy || (isHeldUp && wasHeldUp);
    [previous, previousMs, wasHeldUp] = [new Map(samples.map((sample) => [sample.id, sample])), nowMs, isHeldUp];
    return hasAdvanced;
  };
}
