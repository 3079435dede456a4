import { setTimeout as delay } from "node:timers/promises";
import { deadlineAfter } from "../platform/polling.js";

/** The demo cannot go on. The message gives the cause. */
export class DemoFailed extends Error {
  override readonly name = "DemoFailed";

  constructor(
    message: string,
    readonly code = "demo_failed",
  ) {
    super(message);
  }
}

export interface Wait {
  /** Completes the message "waited 5 s in vain for …". A function if the reason changes during the wait. */
  readonly what: string | (() => string);
  readonly deadlineMs: number;
  readonly everyMs?: number;
  readonly signal: AbortSignal;
}

const EVERY_MS = 50;

/** Calls the probe until it returns something, as neither null nor undefined is. Rejects at the deadline, or when the signal aborts. */
export async function until<T>(
  probe: () => T | null | undefined | Promise<T | null | undefined>,
  wait: Wait,
): Promise<T> {
  const deadline = deadlineAfter(wait.deadlineMs);
  for (;;) {
    wait.signal.throwIfAborted();
    const answer = await probe();
    if (answer !== null && answer !== undefined) return answer;
    if (deadline.hasPassed()) {
      const what = typeof wait.what === "string" ? wait.what : wait.what();
      throw new DemoFailed(`waited ${Math.round(wait.deadlineMs / 1000)} s in vain for ${what}`);
    }
    await delay(wait.everyMs ?? EVERY_MS, undefined, { signal: wait.signal });
  }
}

/** Waits; rejects when the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal });
}

/** The wall clock with a fraction, to compare with times from other processes of this machine. */
export function wallMs(): number {
  return performance.timeOrigin + performance.now();
}
