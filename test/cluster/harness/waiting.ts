import { setTimeout as sleep } from "node:timers/promises";

const PAUSE_MIN_MS = 20;
const PAUSE_MAX_MS = 500;
/**
 * A probe may spawn a process or open a connection. Pausing for a multiple of its duration leaves most of the CPU to
 * the system under test.
 */
const PAUSE_PER_PROBE = 4;

/** Polls until the condition holds. On timeout, the error includes `what`. */
export async function waitFor(
  what: string | (() => string),
  deadlineMs: number,
  condition: () => boolean | Promise<boolean>,
  intervalMs?: number,
): Promise<void> {
  await waitForValue(what, deadlineMs, async () => ((await condition()) ? true : null), intervalMs);
}

/**
 * Like `waitFor`, for a condition that returns a value.
 * @param intervalMs a fixed polling interval, to catch a short-lived state. By default the interval grows with the
 * duration of the probe.
 */
export async function waitForValue<T>(
  what: string | (() => string),
  deadlineMs: number,
  probe: () => T | null | undefined | Promise<T | null | undefined>,
  intervalMs?: number,
): Promise<T> {
  const endMs = performance.now() + deadlineMs;
  for (;;) {
    const startedMs = performance.now();
    const value = await probe();
    if (value !== null && value !== undefined) return value;
    const nowMs = performance.now();
    if (nowMs > endMs)
      throw new Error(`timed out after ${deadlineMs} ms waiting for ${typeof what === "string" ? what : what()}`);
    await sleep(intervalMs ?? Math.min(PAUSE_MAX_MS, Math.max(PAUSE_MIN_MS, PAUSE_PER_PROBE * (nowMs - startedMs))));
  }
}

/** Like `waitForValue`, with a default deadline that suits single servers. It also polls again after `false`. */
export function until<T>(
  what: string,
  probe: () => T | undefined | false | Promise<T | undefined | false>,
  deadlineMs = 60_000,
): Promise<T> {
  return waitForValue<T>(what, deadlineMs, async () => {
    const value = await probe();
    return value === false ? null : value;
  });
}

/** Like `waitFor`, for a promise. The work is not cancelled on timeout. */
export function within<T>(what: string, deadlineMs: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => reject(new Error(`timed out after ${deadlineMs} ms waiting for ${what}`)),
      deadlineMs,
    );
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
