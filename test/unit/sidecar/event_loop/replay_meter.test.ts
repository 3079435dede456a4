import { expect, test } from "vitest";
import { ReplayMeter } from "../../../../src/sidecar/event_loop/replay_meter.js";

const MB = 2 ** 20;

/** Each report is [seconds, flushed MB, replayed MB]. */
function meterAfter(...reports: (readonly [number, number, number | null])[]): ReplayMeter {
  const meter = new ReplayMeter();
  for (const [s, flushed, replayed] of reports) {
    const replayLsn = replayed === null ? null : BigInt(replayed * MB);
    meter.record("n2", { flushLsn: BigInt(flushed * MB), replayLsn }, s * 1000);
  }
  return meter;
}

const rateAfter = (...reports: Parameters<typeof meterAfter>) => {
  const rate = meterAfter(...reports).bytesPerSecond("n2");
  return rate === null ? null : Math.round(rate / MB);
};

test("measures the rate of a node that replays a backlog, and keeps it afterwards", () => {
  expect(rateAfter([0, 250, 0], [1, 250, 100], [2, 250, 200], [3, 250, 250], [60, 251, 251])).toBe(100);
});

test("does not mistake the primary's write rate for the replay rate", () => {
  expect(rateAfter([0, 1, 0], [1, 6, 5], [2, 11, 10], [3, 16, 15])).toBeNull();
});

test("does not count the time for which replay was paused", () => {
  expect(rateAfter([0, 100, 0], [19, 900, 0], [20, 900, 30], [21, 900, 130])).toBe(100);
});

test("does not shorten the interval for a repeated report", () => {
  expect(rateAfter([0, 900, 0], [0.9, 900, 0], [1, 900, 100])).toBe(100);
});

test("requires a minimum duration of replay", () => {
  expect(rateAfter([0, 900, 0], [0.1, 900, 50])).toBeNull();
});

test("measures nothing across a restart or a term as primary", () => {
  expect(rateAfter([0, 900, 500], [1, 900, 100])).toBeNull();
  expect(rateAfter([0, 900, 0], [1, 900, null], [2, 900, 800])).toBeNull();
});

test("follows a rate that changes", () => {
  const slow = Array.from({ length: 60 }, (_, i) => [2 + i, 9000, 510 + i * 10] as const);
  expect(rateAfter([0, 9000, 0], [1, 9000, 500], ...slow)).toBe(10);
});

test("counts progress from the last time that WAL arrived", () => {
  const meter = meterAfter([0, 500, 0], [1, 900, 100], [2, 900, 200], [3, 900, 300]);
  expect(meter.replayedBytes("n2")).toBe(200 * MB);
  expect(meter.replayedBytes("n3")).toBe(0);
});
