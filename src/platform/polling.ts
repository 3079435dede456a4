/** Deadlines, polling and timeouts. All of them use the monotonic clock. */
import { setTimeout as sleep } from "node:timers/promises";

export interface Deadline {
  readonly remainingMs: () => number;
  readonly elapsedMs: () => number;
  readonly hasPassed: () => boolean;
}

export function deadlineAfter(ms: number): Deadline {
  const startedMs = performance.now();
  const elapsedMs = () => performance.now() - startedMs;
  return { elapsedMs, remainingMs: () => ms - elapsedMs(), hasPassed: () => elapsedMs() >= ms };
}

/**
 * Calls `read` at once, then `intervalMs` after each call, until its value is final. The last call ends after the
 * deadline.
 * @param signal rejects the wait between two calls.
 * @returns the last value, which is not final if the deadline passed first.
 */
export async function pollValue<T>(
  deadline: Deadline,
  intervalMs: number,
  read: () => T | Promise<T>,
  isFinal: (value: T) => boolean,
  signal?: AbortSignal,
): Promise<T> {
  for (;;) {
    const value = await read();
    if (isFinal(value) || deadline.hasPassed()) return value;
    await sleep(intervalMs, undefined, { signal });
  }
}

/** Polls until `check` returns a value. @returns undefined if the deadline passed first. */
export function poll<T>(
  deadline: Deadline,
  intervalMs: number,
  check: () => T | undefined | Promise<T | undefined>,
  signal?: AbortSignal,
): Promise<T | undefined> {
  return pollValue(deadline, intervalMs, check, (result) => result !== undefined, signal);
}

/** `poll` for a condition. @returns false if the deadline passed first. */
export function pollUntil(
  deadline: Deadline,
  intervalMs: number,
  condition: () => boolean | Promise<boolean>,
  signal?: AbortSignal,
): Promise<boolean> {
  return pollValue(deadline, intervalMs, condition, Boolean, signal);
}

/**
 * Settles like `work`, or after `ms` with what `onTimeout` returns or throws. The work is not cancelled, and its later
 * rejection is ignored. The timer is cleared in either case.
 * @param options.ref false: the timer does not keep the process alive.
 */
export async function withTimeout<T, U>(
  work: Promise<T>,
  ms: number,
  onTimeout: () => U,
  options: { readonly ref?: boolean } = {},
): Promise<T | U> {
  let timer: NodeJS.Timeout | undefined;
  const expired = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, ms);
    if (options.ref === false) timer.unref();
  });
  try {
    return await Promise.race([work, expired.then(onTimeout)]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Aborts with any of `signals`, or with a TimeoutError after `ms`. An `AbortSignal.timeout` that only `AbortSignal.any`
 * refers to is garbage collected once its own last listener is removed, and never fires. It also rejects a fractional
 * `ms`. Here the timer refers to the controller.
 */
export function abortAfter(ms: number, ...signals: readonly AbortSignal[]): AbortSignal {
  const timeout = new AbortController();
  setTimeout(() => timeout.abort(new DOMException(`timed out after ${ms / 1000} s`, "TimeoutError")), ms).unref();
  return AbortSignal.any([...signals, timeout.signal]);
}
