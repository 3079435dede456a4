import type { Trouble } from "../core/messages/postgres_facts.js";
import type { ClockPort, Ports, StorePort } from "../runtime/ports.js";

/** Older delays no longer count. */
const FORGET_MS = 600_000;
/** A single delay does not indicate a slow host. */
const TIMES_MIN = 3;
/**
 * A delay counts from this fraction of `detect`: a slower state file write fences a leader, and a longer stall can cost
 * its lease.
 */
const PART_OF_DETECT = 4;

type What = "writing the state file" | "an event loop stall";

interface Late {
  readonly what: What;
  readonly ms: number;
  readonly atMs: number;
}

/**
 * Reports a problem when this host is too slow for `detect`, in which case a leader can be replaced merely for being
 * slow.
 */
export class Slowness {
  private late: readonly Late[] = [];

  constructor(
    private readonly detectMs: number,
    private readonly tell: (troubles: readonly Trouble[]) => void,
  ) {}

  took(what: What, ms: number, nowMs: number): void {
    const kept = this.late.filter(({ atMs }) => nowMs - atMs < FORGET_MS);
    const isLate = ms >= this.detectMs / PART_OF_DETECT;
    if (!isLate && kept.length === this.late.length) return;
    this.late = isLate ? [...kept, { what, ms, atMs: nowMs }].slice(-TIMES_MIN) : kept;
    this.tell(this.late.length < TIMES_MIN ? [] : [slowFor(this.detectMs, this.late)]);
  }
}

/** Values are rounded so that the text does not change with every measurement. */
function slowFor(detectMs: number, late: readonly Late[]): Trouble {
  const worst = late.reduce((a, b) => (b.ms > a.ms ? b : a));
  const seconds = (ms: number) => `${Math.max(0.1, Math.ceil(ms / 100) / 10)} s`;
  const better = Math.ceil((worst.ms * PART_OF_DETECT) / 1000);
  return {
    code: "slow_for_detect",
    text:
      `host is too slow for a failure detection timeout of ${seconds(detectMs)}: ${worst.what} took ` +
      `${seconds(worst.ms)}`,
    next:
      `provide a faster disk or more CPU time, or set timings.detect to ${better}s on all nodes, to avoid ` +
      "unnecessary failovers",
  };
}

/** Wraps the store and the clock so that their delays are measured. */
export function timedPorts(clock: ClockPort, store: StorePort, slowness: Slowness): Pick<Ports, "clock" | "store"> {
  const timedClock: ClockPort = {
    nowMs: () => clock.nowMs(),
    jitter: () => clock.jitter(),
    after: (ms, callback) => {
      const dueMs = clock.nowMs() + ms;
      return clock.after(ms, () => {
        const nowMs = clock.nowMs();
        slowness.took("an event loop stall", nowMs - dueMs, nowMs);
        callback();
      });
    },
  };
  const timedStore: StorePort = {
    persist: (durable, done) => {
      const startedMs = clock.nowMs();
      store.persist(durable, (error) => {
        const nowMs = clock.nowMs();
        slowness.took("writing the state file", nowMs - startedMs, nowMs);
        done(error);
      });
    },
  };
  return { clock: timedClock, store: timedStore };
}
