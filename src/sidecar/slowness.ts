import type { Trouble } from "../core/messages/postgres_facts.js";
import type { ClockPort, Ports, StorePort } from "../runtime/ports.js";

/** What happened longer ago no longer counts. */
const FORGET_MS = 600_000;
/** One hiccup is no slow machine. */
const TIMES_MIN = 3;
/** Of `detect`: a leader whose state file takes longer is fenced, and one that is held up longer may lose its lease. */
const PART_OF_DETECT = 4;

type What = "writing the state file" | "the next turn of the sidecar";

interface Late {
  readonly what: What;
  readonly ms: number;
  readonly atMs: number;
}

/** Says so when this machine is too slow for `detect`: leaders are then replaced that are only slow. */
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

/** Rounded, so that the text does not change with each measurement. */
function slowFor(detectMs: number, late: readonly Late[]): Trouble {
  const worst = late.reduce((a, b) => (b.ms > a.ms ? b : a));
  const seconds = (ms: number) => `${Math.max(0.1, Math.ceil(ms / 100) / 10)} s`;
  const better = Math.ceil((worst.ms * PART_OF_DETECT) / 1000);
  return {
    code: "slow_for_detect",
    text: `this machine is too slow for detect: ${seconds(detectMs)}: ${worst.what} took ${seconds(worst.ms)}`,
    next: `give it a quicker disk or more processor time, or set timings.detect to ${better}s on all nodes, so that no leader is replaced for being slow`,
  };
}

/** The same store and clock, whose delays are noticed. */
export function timedPorts(clock: ClockPort, store: StorePort, slowness: Slowness): Pick<Ports, "clock" | "store"> {
  const timedClock: ClockPort = {
    nowMs: () => clock.nowMs(),
    jitter: () => clock.jitter(),
    after: (ms, callback) => {
      const dueMs = clock.nowMs() + ms;
      return clock.after(ms, () => {
        const nowMs = clock.nowMs();
        slowness.took("the next turn of the sidecar", nowMs - dueMs, nowMs);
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
