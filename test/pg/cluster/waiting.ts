import { until } from "../../../src/demo/waiting.js";

const NEVER = new AbortController().signal;
const EVERY_MS = 50;

/** Waits for a condition, never for a fixed time. At the deadline it says what did not happen. */
export async function waitFor(
  what: string | (() => string),
  deadlineMs: number,
  condition: () => boolean | Promise<boolean>,
  everyMs: number = EVERY_MS,
): Promise<void> {
  await until(async () => ((await condition()) ? true : null), { what, deadlineMs, everyMs, signal: NEVER });
}

/** As `waitFor`, for a condition that has a result. */
export function waitForValue<T>(
  what: string | (() => string),
  deadlineMs: number,
  probe: () => T | null | undefined | Promise<T | null | undefined>,
  everyMs: number = EVERY_MS,
): Promise<T> {
  return until(probe, { what, deadlineMs, everyMs, signal: NEVER });
}
