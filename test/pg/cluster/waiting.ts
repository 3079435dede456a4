import { setTimeout as sleep } from "node:timers/promises";

const PAUSE_MIN_MS = 20;
const PAUSE_MAX_MS = 500;
/** A probe may start a process or open a connection. The pause leaves most of the CPU to what it waits for. */
const PAUSE_PER_PROBE = 4;

/** Waits for a condition, never for a fixed time. At the deadline it reports what did not happen. */
export async function waitFor(
  what: string | (() => string),
  deadlineMs: number,
  condition: () => boolean | Promise<boolean>,
  everyMs?: number,
): Promise<void> {
  await waitForValue(what, deadlineMs, async () => ((await condition()) ? true : null), everyMs);
}

/**
 * As `waitFor`, for a condition that has a result.
 * @param everyMs a fixed pause between probes, to catch a short state. By default the pause grows with the duration of the probe.
 */
export async function waitForValue<T>(
  what: string | (() => string),
  deadlineMs: number,
  probe: () => T | null | undefined | Promise<T | null | undefined>,
  everyMs?: number,
): Promise<T> {
  const endMs = performance.now() + deadlineMs;
  for (;;) {
    const startedMs = performance.now();
    const value = await probe();
    if (value !== null && value !== undefined) return value;
    const nowMs = performance.now();
    if (nowMs > endMs)
      throw new Error(`timed out after ${deadlineMs} ms waiting for ${typeof what === "string" ? what : what()}`);
    await sleep(everyMs ?? Math.min(PAUSE_MAX_MS, Math.max(PAUSE_MIN_MS, PAUSE_PER_PROBE * (nowMs - startedMs))));
  }
}

/** As `waitFor`, for work that is in progress. The work is not cancelled at the deadline. */
export function within<T>(what: string, deadlineMs: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`not within ${deadlineMs} ms: ${what}`)), deadlineMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
