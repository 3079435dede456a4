import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../core/failure.js";
import { deadlineAfter, poll } from "../platform/polling.js";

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
  const check = async () => {
    wait.signal.throwIfAborted();
    return (await probe()) ?? undefined;
  };
  const result = await poll<T>(deadlineAfter(wait.deadlineMs), wait.everyMs ?? POLL_INTERVAL_MS, check, wait.signal);
  if (result !== undefined) return result;
  const what = typeof wait.what === "string" ? wait.what : wait.what();
  throw new Failure("demo_failed", `timed out after ${Math.round(wait.deadlineMs / 1000)} s waiting for ${what}`);
}

/** Rejects when the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal });
}

/** Unix time with fractional milliseconds, comparable with times from other processes on this host. */
export function wallMs(): number {
  return performance.timeOrigin + performance.now();
}
