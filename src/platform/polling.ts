import { setTimeout as sleep } from "node:timers/promises";

/** A bound on waiting, by a monotonic clock. */
export interface Deadline {
  readonly leftMs: () => number;
  readonly elapsedMs: () => number;
}

export function deadlineAfter(ms: number): Deadline {
  const startedMs = performance.now();
  const elapsedMs = () => performance.now() - startedMs;
  return { elapsedMs, leftMs: () => ms - elapsedMs() };
}

/** Asks until there is an answer. Undefined: the deadline passed first. */
export async function poll<T>(
  deadline: Deadline,
  everyMs: number,
  ask: () => Promise<T | undefined>,
): Promise<T | undefined> {
  for (;;) {
    const answer = await ask();
    if (answer !== undefined || deadline.leftMs() <= 0) return answer;
    await sleep(everyMs);
  }
}
