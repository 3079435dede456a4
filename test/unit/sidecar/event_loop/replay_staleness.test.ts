import { expect, test } from "vitest";
import { ReplayStaleness } from "../../../../src/sidecar/event_loop/replay_staleness.js";

test("staleness counts from the arrival of the oldest WAL that is not replayed", () => {
  const staleness = new ReplayStaleness();
  const at = (nowMs: number, flushLsn: bigint, replayLsn: bigint | null) => {
    staleness.record({ flushLsn, replayLsn }, nowMs);
    return staleness.ms(nowMs);
  };
  expect([at(0, 10n, 10n), at(1000, 10n, 10n)]).toEqual([0, 0]);
  expect([at(2000, 20n, 10n), at(3000, 30n, 10n), at(9000, 30n, 25n)]).toEqual([0, 1000, 6000]);
  // A rewind, and then a promotion.
  expect([at(10_000, 15n, 10n), at(11_000, 15n, 10n), at(12_000, 40n, null)]).toEqual([0, 1000, 0]);
});

test("staleness stays accurate through the backlog of a day", () => {
  const staleness = new ReplayStaleness();
  for (let second = 1; second <= 86_400; second += 1)
    staleness.record({ flushLsn: BigInt(second), replayLsn: 0n }, second * 1000);
  expect(staleness.ms(86_400_000)).toBe(86_399_000);
  staleness.record({ flushLsn: 86_400n, replayLsn: 43_200n }, 86_400_000);
  expect(staleness.ms(86_400_000) / 43_200_000).toBeCloseTo(1, 1);
});
