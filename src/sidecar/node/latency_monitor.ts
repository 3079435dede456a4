import type { Problem } from "../../core/messages/postgres_facts.js";
import type { ClockPort, Ports, StorePort } from "../../core/ports.js";

/** Older delays no longer count. */
const WINDOW_MS = 600_000;
/** A single delay does not indicate a slow host. */
const DELAYS_MIN = 3;
/**
 * A delay counts from this fraction of `detect`: a slower state file write fences a leader, and a longer stall can cost
 * its lease.
 */
const DETECT_DIVISOR = 4;

type DelayKind = "writing the state file" | "an event loop stall";

interface Delay {
  readonly what: DelayKind;
  readonly ms: number;
  readonly atMs: number;
}

/**
 * Reports a problem when this host is too slow for `detect`, in which case a leader can be replaced merely for being
 * slow.
 */
export class LatencyMonitor {
  private delays: readonly Delay[] = [];

  constructor(
    private readonly detectMs: number,
    private readonly report: (problems: readonly Problem[]) => void,
  ) {}

  /** Null unless the problem is reported. */
  get recommendedDetectMs(): number | null {
    if (this.delays.length < DELAYS_MIN) return null;
    return 1000 * Math.ceil((Math.max(...this.delays.map(({ ms }) => ms)) * DETECT_DIVISOR) / 1000);
  }

  record(what: DelayKind, ms: number, nowMs: number): void {
    const recent = this.delays.filter(({ atMs }) => nowMs - atMs < WINDOW_MS);
    const isLate = ms >= this.detectMs / DETECT_DIVISOR;
    if (!isLate && recent.length === this.delays.length) return;
    this.delays = isLate ? [...recent, { what, ms, atMs: nowMs }].slice(-DELAYS_MIN) : recent;
    this.report(this.delays.length < DELAYS_MIN ? [] : [slowHostProblem(this.detectMs, this.delays)]);
  }
}

/** Values are rounded so that the text does not change with every measurement. */
function slowHostProblem(detectMs: number, delays: readonly Delay[]): Problem {
  const worst = delays.reduce((a, b) => (b.ms > a.ms ? b : a));
  const seconds = (ms: number) => `${Math.max(0.1, Math.ceil(ms / 100) / 10)} s`;
  return {
    code: "slow_for_detect",
    text:
      `host is too slow for a failure detection timeout of ${seconds(detectMs)}: ${worst.what} took ` +
      `${seconds(worst.ms)}`,
    next: "provide a faster disk or more CPU time, or raise timings.detect, to avoid unnecessary failovers",
  };
}

/** Wraps the store and the clock so that their delays are measured. */
export function timedPorts(
  clock: ClockPort,
  store: StorePort,
  monitor: LatencyMonitor,
): Pick<Ports, "clock" | "store"> {
  const timedClock: ClockPort = {
    nowMs: () => clock.nowMs(),
    jitter: () => clock.jitter(),
    after: (ms, callback) => {
      const dueMs = clock.nowMs() + ms;
      return clock.after(ms, () => {
        const nowMs = clock.nowMs();
        monitor.record("an event loop stall", nowMs - dueMs, nowMs);
        callback();
      });
    },
  };
  const timedStore: StorePort = {
    persist: (durable, done) => {
      const startedMs = clock.nowMs();
      store.persist(durable, (error) => {
        const nowMs = clock.nowMs();
        monitor.record("writing the state file", nowMs - startedMs, nowMs);
        done(error);
      });
    },
  };
  return { clock: timedClock, store: timedStore };
}
