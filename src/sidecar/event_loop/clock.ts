import { randomInt } from "node:crypto";
import { uptime } from "node:os";
import { performance } from "node:perf_hooks";
import type { ClockPort } from "../../core/ports.js";

/** `os.uptime()` has a resolution of 10 ms, so only a larger gap proves that the host was suspended. */
const SUSPENSION_MIN_MS = 200;
/** The wall clock advances during a suspend. A jump of this size triggers a read of the uptime. */
const WALL_GAP_MS = 100;
/** The uptime is also read at this interval, because setting the wall clock back can hide a suspend. */
const UPTIME_CHECK_INTERVAL_MS = 10_000;
const RANDOM_STEPS = 2 ** 32;

/**
 * A monotonic clock that includes suspended time. Node's own clock stops while the host is suspended; `os.uptime()`
 * does not. Reading the uptime opens a file in /proc, so the wall clock is used to decide when to read it, and for
 * nothing else.
 */
export class SystemClock implements ClockPort {
  private offsetMs = uptime() * 1000 - performance.now();
  private lastCheckMs = 0;
  private wallOffsetMs = Number.NEGATIVE_INFINITY;

  nowMs(): number {
    const monotonicMs = performance.now();
    const wallOffsetMs = Date.now() - monotonicMs;
    const wallClockJumped = Math.abs(wallOffsetMs - this.wallOffsetMs) > WALL_GAP_MS;
    if (!wallClockJumped && monotonicMs - this.lastCheckMs < UPTIME_CHECK_INTERVAL_MS)
      return monotonicMs + this.offsetMs;
    this.lastCheckMs = monotonicMs;
    this.wallOffsetMs = wallOffsetMs;
    const suspendedMs = uptime() * 1000 - monotonicMs - this.offsetMs;
    if (suspendedMs > SUSPENSION_MIN_MS) this.offsetMs += suspendedMs;
    return monotonicMs + this.offsetMs;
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
