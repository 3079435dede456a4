import { expect, test } from "vitest";
import {
  cacheState,
  isBehindOnWal,
  isOutdated,
  listToServe,
  memoryBudget,
} from "../../../../src/features/prewarm/decide.js";

const list = (pages: number) => ({ id: String(pages), pages, parts: [] });

test("a new leader serves its predecessor's list until its own is as long, or the workload has shrunk", () => {
  const served = (own: number, minutes: number) => listToServe(list(own), list(100), minutes * 60_000)?.pages;
  expect([served(10, 1), served(95, 1), served(10, 20)]).toEqual([100, 95, 10]);
  expect(listToServe(null, list(100), 1e9)).toEqual(list(100));
});

test("a list is outdated by a change of 1%, or by a statistics reset", () => {
  expect([0, 900, 1100, -1].map((count) => isOutdated(list(100_000), count))).toEqual([false, false, true, true]);
});

test.each([
  [undefined, 1000, 600],
  [0, 1000, 600],
  [2 ** 63, 300, 200],
  [250, 1000, 100],
  [50, 1000, 0],
])("with a memory limit of %s and %i available, the budget is %i", (limitBytes, availableBytes, budget) => {
  expect(memoryBudget({ totalBytes: 1000, bufferBytes: 100, limitBytes, availableBytes })).toBe(budget);
});

test("yields to a flush or replay that is behind or unknown", () => {
  const gb = 2n ** 30n;
  expect(isBehindOnWal(gb, gb - 100n, gb - 200n)).toBe(false);
  expect([isBehindOnWal(gb, 0n, 0n), isBehindOnWal(gb, gb, 0n), isBehindOnWal(null, gb, gb)]).not.toContain(false);
});

test.each([
  [100, 95, false, "warming"],
  [100, 95, true, "warm"],
  [100, 50, true, "warming"],
  [50, 50, false, "limited"],
])("%i planned, %i cached, warm before: %s", (plannedBytes, cachedBytes, wasWarm, state) => {
  expect(cacheState({ hotBytes: 100, plannedBytes, cachedBytes, diskBytes: 0, cpuMs: 0 }, wasWarm)).toBe(state);
});
