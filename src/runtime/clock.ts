import { randomInt } from "node:crypto";
import { uptime } from "node:os";
import { performance } from "node:perf_hooks";
import type { ClockPort } from "./ports.js";

/** `os.uptime()` has a resolution of 10 ms, so only a larger gap proves that the host was suspended. */
const SUSPENSION_MIN_MS = 200;
/** The wall clock advances during a suspend. A jump of this size triggers a read of the uptime. */
const WALL_GAP_MS = 100;
/** The uptime is also read at this interval, because setting the wall clock back can hide a suspend. */
const LOOK_EVERY_MS = 10_000;
const RANDOM_STEPS = 2 ** 32;

/**
 * A monotonic clock that includes suspended time. Node's own clock stops while the host is suspended; `os.uptime()`
 * does not. Reading the uptime opens a file in /proc, so the wall clock is used to decide when to read it, and for
 * nothing else.
 */
export class SystemClock implements ClockPort {
  private offsetMs = uptime() * 1000 - performance.now();
  private lookedMs = 0;
  private wallOffsetMs = Number.NEGATIVE_INFINITY;

  nowMs(): number {
    const here = performance.now();
    const wallOffsetMs = Date.now() - here;
    const wallMoved = Math.abs(wallOffsetMs - this.wallOffsetMs) > WALL_GAP_MS;
    if (!wallMoved && here - this.lookedMs < LOOK_EVERY_MS) return here + this.offsetMs;
    this.lookedMs = here;
    this.wallOffsetMs = wallOffsetMs;
    const slept = uptime() * 1000 - here - this.offsetMs;
    if (slept > SUSPENSION_MIN_MS) this.offsetMs += slept;
    return here + this.offsetMs;
  }

  jitter(): number {
    return randomInt(RANDOM_STEPS) / RANDOM_STEPS;
  }

  /** Never fires early. Node.js truncates fractional delays, and an early tick would only schedule another one. */
  after(ms: number, callback: () => void): () => void {
    const timer = setTimeout(callback, Math.ceil(ms) + 1);
    return () => clearTimeout(timer);
  }
}
