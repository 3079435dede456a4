import { randomInt } from "node:crypto";
import { uptime } from "node:os";
import { performance } from "node:perf_hooks";
import type { ClockPort } from "./ports.js";

/** `os.uptime()` counts in hundredths of a second, so only a larger gap proves a suspended machine. */
const SUSPENSION_MIN_MS = 200;
/** The wall clock goes on during a suspension: a jump of this much is reason to read the uptime. */
const WALL_GAP_MS = 100;
/** The uptime is read this often in any case, since a wall clock that was set back can hide a suspension. */
const LOOK_EVERY_MS = 10_000;
const RANDOM_STEPS = 2 ** 32;

/**
 * Monotonic time that counts suspended time. Node's own clock stands still while the machine is suspended,
 * `os.uptime()` does not. Reading the uptime opens a file of /proc, so the wall clock tells when that is worth it.
 * Nothing else depends on the wall clock.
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

  /** Never early: Node drops fractions, and a tick that comes before its time does nothing but plan the next one. */
  after(ms: number, callback: () => void): () => void {
    const timer = setTimeout(callback, Math.ceil(ms) + 1);
    return () => clearTimeout(timer);
  }
}
