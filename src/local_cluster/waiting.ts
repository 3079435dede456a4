import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../core/failure.js";
import { deadlineAfter } from "../platform/polling.js";

export interface WaitOptions {
  /**
   * Completes the message "timed out after 5 s waiting for …". Use a function if the reason changes during the wait.
   */
  readonly what: string | (() => string);
  readonly deadlineMs: number;
  readonly everyMs?: number;
  readonly signal: AbortSignal;
}

const POLL_INTERVAL_MS = 50;

/**
 * Polls until the probe returns a value other than null or undefined. Rejects at the deadline or when the signal
 * aborts.
 */
export async function until<T>(
  probe: () => T | null | undefined | Promise<T | null | undefined>,
  wait: WaitOptions,
): Promise<T> {
  const deadline = deadlineAfter(wait.deadlineMs);
  for (;;) {
    wait.signal.throwIfAborted();
    const result = await probe();
    if (result !== null && result !== undefined) return result;
    if (deadline.hasPassed()) {
      const what = typeof wait.what === "string" ? wait.what : wait.what();
      throw new Failure("demo_failed", `timed out after ${Math.round(wait.deadlineMs / 1000)} s waiting for ${what}`);
    }
    await delay(wait.everyMs ?? POLL_INTERVAL_MS, undefined, { signal: wait.signal });
  }
}

/** Rejects when the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal });
}

/** Unix time with fractional milliseconds, comparable with times from other processes on this host. */
export function wallMs(): number {
  return performance.timeOrigin + performance.now();
}
