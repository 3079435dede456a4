/** Distinguishes a process that waits for CPU time or memory from one that hangs: design/detection.md#overload */
import { performance as nodePerformance } from "node:perf_hooks";
import { Periodic } from "../periodic.js";
import { listSiblings, readScheduling, type Scheduling, waitsOnSemaphore } from "../process/proc_table.js";

export type Shortage = "cpu" | "memory";

/** What some processes have waited for since the previous call. The first call has nothing to compare with. */
export type StarvationProbe = () => Shortage | null;

export const SAMPLE_INTERVAL_MS = 500;
/** A login, a poll or the sending of WAL needs far less CPU time without a pause. */
const COMPUTES_MAX_MS = 250;
/** After this time, starvation extends no timeout. */
export const STARVED_MAX_MS = 300_000;
/** A busy event loop is no evidence that the server works, so it extends a timeout by at most this. */
export const BUSY_MAX_MS = 20_000;

interface Sample extends Scheduling {
  /** The CPU time that it has used since it last slept or completed something. */
  readonly computedMs: number;
}

/** `hung`: stopped, spinning or blocked on a disk. `idle`: it waits for an event, or gets the CPU time that it needs. */
export type Condition = Shortage | "hung" | "idle";

const KERNEL = { readScheduling, waitsOnSemaphore, listSiblings };

export class StarvationMeter {
  private previous: ReadonlyMap<number, Sample> = new Map();
  private previousMs: number | null = null;

  constructor(
    private readonly computesMaxMs = COMPUTES_MAX_MS,
    private readonly kernel = KERNEL,
  ) {}

  /** @param hasAdvanced the processes have visibly completed work since the previous call, so they are not spinning. */
  sample(pids: readonly number[], hasAdvanced = false): readonly Condition[] {
    const nowMs = performance.now();
    const elapsedMs = this.previousMs === null ? null : nowMs - this.previousMs;
    const samples = new Map<number, Sample>();
    const measure = (pid: number): Change[] => {
      const read = samples.get(pid) ?? this.kernel.readScheduling(pid);
      if (read === null) return [];
      const before = this.previous.get(pid);
      const usedMs = read.cpuMs - (before ?? read).cpuMs;
      const now = { ...read, computedMs: hasAdvanced || read.state === "S" ? 0 : (before?.computedMs ?? 0) + usedMs };
      samples.set(pid, now);
      return elapsedMs === null ? [] : [{ now, before: before ?? now, isNew: before === undefined, usedMs, elapsedMs }];
    };
    let lockHolders: Condition | undefined;
    const conditions = pids.flatMap((pid) =>
      measure(pid).map((change) => {
        const own = change.now.computedMs > this.computesMaxMs ? "hung" : conditionOf(change);
        if (own !== "idle" || !this.kernel.waitsOnSemaphore(pid)) return own;
        lockHolders ??= conditionOfLockHolders(this.kernel.listSiblings(pid).flatMap(measure));
        return lockHolders;
      }),
    );
    [this.previous, this.previousMs] = [samples, nowMs];
    return conditions;
  }
}

interface Change {
  readonly now: Sample;
  /** The same as `now` for a process that was not sampled before. */
  readonly before: Sample;
  readonly isNew: boolean;
  readonly usedMs: number;
  readonly elapsedMs: number;
}

function conditionOf({ now, before, usedMs, elapsedMs }: Change): Condition {
  if (now.state === "T") return "hung";
  if (now.state === "D") return now.majorFaults > before.majorFaults ? "memory" : "hung";
  // The kernel adds the time in the run queue only when the process runs.
  const isQueued = now.state === "R" && before.state === "R" && usedMs < elapsedMs / 10;
  return isQueued || now.cpuWaitMs - before.cpuWaitMs > elapsedMs / 2 ? "cpu" : "idle";
}

/**
 * The holder of a lightweight lock is unknown, and can be any process of the server. A backend waits for what they wait for,
 * unless one is stopped or has been blocked on a disk for the whole interval.
 */
function conditionOfLockHolders(changes: readonly Change[]): Condition {
  const known = changes.filter(({ isNew }) => !isNew);
  if (known.some((change) => change.usedMs === 0 && conditionOf(change) === "hung")) return "hung";
  return shortageOf(known.map(conditionOf)) ?? "idle";
}

export function shortageOf(conditions: readonly Condition[]): Shortage | null {
  return conditions.find((condition) => condition === "cpu" || condition === "memory") ?? null;
}

export function starvationOf(list: () => readonly number[]): StarvationProbe {
  const meter = new StarvationMeter();
  return () => shortageOf(meter.sample(list()));
}

/**
 * Like `withTimeout`, but the time starts again whenever the probe finds a shortage. The time in which this process
 * has been too busy or too slow to read a response does not count.
 */
export async function withTimeoutUnlessStarved<T, U>(
  work: Promise<T>,
  ms: number,
  probe: StarvationProbe | undefined,
  onTimeout: () => U,
  isBusy = busyEventLoop(),
): Promise<T | U> {
  const startedMs = performance.now();
  let [checkedMs, starvedMs, busyMs] = [startedMs, startedMs, 0];
  const { promise: expired, resolve: expire } = Promise.withResolvers<void>();
  let timer = setTimeout(expire, ms);
  const check = () => {
    const [wasBusy, isStarved, nowMs] = [isBusy(), probe?.() != null, performance.now()];
    const sinceMs = nowMs - checkedMs;
    checkedMs = nowMs;
    if (isStarved && nowMs - startedMs < STARVED_MAX_MS) [starvedMs, busyMs] = [nowMs, 0];
    else if (wasBusy && busyMs < BUSY_MAX_MS) busyMs = Math.min(BUSY_MAX_MS, busyMs + sinceMs);
    else return;
    clearTimeout(timer);
    timer = setTimeout(expire, Math.max(0, starvedMs + busyMs + ms - nowMs));
  };
  const checks = probe && new Periodic(check, { intervalMs: SAMPLE_INTERVAL_MS / 2 }).start();
  try {
    return await Promise.race([work, expired.then(onTimeout)]);
  } finally {
    clearTimeout(timer);
    void checks?.stop();
  }
}

/** For a process without priority. Waiting for a CPU after a wake-up counts as idle time, and only makes the check late. */
export function withTimeoutExcludingOwnDelay<T, U>(work: Promise<T>, ms: number, onTimeout: () => U): Promise<T | U> {
  const isBusy = busyEventLoop();
  let checkedMs = performance.now();
  const wasDelayed = () => {
    const previousMs = checkedMs;
    checkedMs = performance.now();
    return isBusy() || checkedMs - previousMs > SAMPLE_INTERVAL_MS;
  };
  return withTimeoutUnlessStarved(work, ms, () => null, onTimeout, wasDelayed);
}

/** Each call returns whether the event loop has been computing, or waiting for a CPU, for most of the time since the last. */
function busyEventLoop(): () => boolean {
  let last = nodePerformance.eventLoopUtilization();
  return () => {
    const before = last;
    last = nodePerformance.eventLoopUtilization();
    return nodePerformance.eventLoopUtilization(last, before).utilization > 0.5;
  };
}
