import { afterEach, expect, test, vi } from "vitest";
import { SystemClock } from "../../src/runtime/clock.js";

const HOUR_MS = 3_600_000;

afterEach(() => {
  vi.restoreAllMocks();
});

test("a wall clock that is set back or forward by an hour moves no deadline", () => {
  const clock = new SystemClock();
  const wall = Date.now.bind(Date);
  let beforeMs = clock.nowMs();
  for (const set of [-HOUR_MS, 0, HOUR_MS, -HOUR_MS]) {
    vi.spyOn(Date, "now").mockImplementation(() => wall() + set);
    const askedMs = performance.now();
    const nowMs = clock.nowMs();
    expect(nowMs).toBeGreaterThanOrEqual(beforeMs);
    // A machine that hesitates between the two calls of this test is no jump.
    expect(nowMs - beforeMs).toBeLessThan(performance.now() - askedMs + 5_000);
    beforeMs = nowMs;
  }
});

test("a timer never ends early, also after a fraction of a millisecond", async () => {
  const clock = new SystemClock();
  const early = Array.from({ length: 40 }, async (_, index) => {
    const ms = index / 7;
    const startedMs = performance.now();
    await new Promise<void>((resolve) => clock.after(ms, resolve));
    return performance.now() - startedMs < ms;
  });
  expect(await Promise.all(early)).not.toContain(true);
});
