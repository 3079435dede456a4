import { afterEach, expect, test, vi } from "vitest";
import { SystemClock } from "../../../../src/sidecar/event_loop/clock.js";

const HOUR_MS = 3_600_000;

afterEach(() => {
  vi.restoreAllMocks();
});

test("is not affected by setting the wall clock back or forward by an hour", () => {
  const clock = new SystemClock();
  const wall = Date.now.bind(Date);
  let beforeMs = clock.nowMs();
  for (const set of [-HOUR_MS, 0, HOUR_MS, -HOUR_MS]) {
    vi.spyOn(Date, "now").mockImplementation(() => wall() + set);
    const calledMs = performance.now();
    const nowMs = clock.nowMs();
    expect(nowMs).toBeGreaterThanOrEqual(beforeMs);
    // Allow for a scheduling delay between the two calls.
    expect(nowMs - beforeMs).toBeLessThan(performance.now() - calledMs + 5_000);
    beforeMs = nowMs;
  }
});

test("never fires a timer early, even for a fractional number of milliseconds", async () => {
  const clock = new SystemClock();
  const early = Array.from({ length: 40 }, async (_, index) => {
    const ms = index / 7;
    const startedMs = performance.now();
    await new Promise<void>((resolve) => clock.after(ms, resolve));
    return performance.now() - startedMs < ms;
  });
  expect(await Promise.all(early)).not.toContain(true);
});
