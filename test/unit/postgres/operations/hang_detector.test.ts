import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { HangDetector } from "../../../../src/postgres/operations/hang_detector.js";

const DETECT_MS = 100_000;
const pass = (detects: number) => vi.advanceTimersByTimeAsync(detects * DETECT_MS);

beforeEach(() => void vi.useFakeTimers({ toFake: ["performance", "setInterval", "clearInterval"] }));
afterEach(() => void vi.useRealTimers());

/** An operation that returns a result even when it is abandoned. */
function begin(detector: HangDetector, isPossible = true) {
  const events: (boolean | "abandoned")[] = [];
  let finish = (): void => undefined;
  const work = new Promise<string>((resolve) => {
    finish = () => resolve("done");
  });
  const run = async () => {
    events.push("abandoned");
    finish();
  };
  const abandon = { isPossible: () => isPossible, run };
  const watched = detector.watch({ kind: "promote", onStalled: (is) => events.push(is), abandon }, () => work);
  return { events, finish, outcome: watched.catch((error: { code: string }) => error.code) };
}

test("reports a stall and its end, and never abandons work that advances", async () => {
  let advances = false;
  const { events, finish, outcome } = begin(new HangDetector(DETECT_MS, { probe: () => () => advances }));
  await pass(3.9);
  expect(events).toEqual([]);
  await pass(0.2);
  advances = true;
  await pass(10);
  finish();
  expect([await outcome, events]).toEqual(["done", [true, false]]);
});

test("a hung operation fails, and the limit doubles until one succeeds", async () => {
  const detector = new HangDetector(DETECT_MS, { probe: () => () => false });
  for (const detects of [8, 16]) {
    const { events, outcome } = begin(detector);
    await pass(detects - 0.1);
    expect(events).toEqual([true]);
    await pass(0.2);
    expect([await outcome, events]).toEqual(["operation_hung", [true, "abandoned"]]);
  }
  const { finish, outcome } = begin(detector);
  finish();
  await outcome;
  expect(detector.deadline("promote").limitMs).toBe(8 * DETECT_MS);
});

test("a hang is only reported while there is no server to fence", async () => {
  const { events, finish, outcome } = begin(new HangDetector(DETECT_MS, { probe: () => () => false }), false);
  await pass(9);
  finish();
  expect([await outcome, events]).toEqual(["done", [true]]);
});

test("doubles the limit of a short step after each failure of its operation, until that succeeds", async () => {
  const detector = new HangDetector(1_500, { probe: () => () => true });
  const limits: number[] = [];
  const attempt = (kind: string, fails: boolean) =>
    detector.watch({ kind, onStalled: () => undefined }, async () => {
      limits.push(detector.stepLimitMs(10));
      if (fails) throw new Error("timeout");
    });
  await expect(attempt("promote", true)).rejects.toThrow();
  await attempt("revoke", false);
  await expect(attempt("promote", true)).rejects.toThrow();
  await attempt("promote", false);
  await attempt("promote", false);
  expect(limits).toEqual([10, 10, 20, 40, 10]);
});

test("the limit for CPU time doubles after each attempt that stalled, even if it was never fenced", async () => {
  const limits: number[] = [];
  const detector = new HangDetector(DETECT_MS, {
    probe: ({ cpuOnlyMs = 0 }) => {
      limits.push(cpuOnlyMs / DETECT_MS);
      return () => false;
    },
  });
  for (const detects of [4.1, 4.1, 0, 0]) {
    const { finish, outcome } = begin(detector);
    await pass(detects);
    finish();
    await outcome;
  }
  expect(limits).toEqual([8, 16, 32, 8]);
});
