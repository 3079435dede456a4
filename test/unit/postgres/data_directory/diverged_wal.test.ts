import { expect, test } from "vitest";
import { forkPoint } from "../../../../src/postgres/data_directory/diverged_wal.js";

const history = (timeline: number, ...ancestors: [number, number][]) => ({
  timeline: BigInt(timeline),
  ancestors: ancestors.map(([id, end]) => ({ timeline: BigInt(id), end: BigInt(end) })),
});

test.each([
  ["the leader left the node's timeline", history(2, [1, 10]), history(3, [1, 10], [2, 50]), [2n, 50n]],
  ["the node left a timeline earlier", history(3, [1, 10], [2, 40]), history(4, [1, 10], [2, 50]), [2n, 40n]],
  ["the leader left a timeline earlier", history(3, [1, 10], [2, 60]), history(4, [1, 10], [2, 50]), [2n, 50n]],
  ["both left at the same LSN", history(3, [1, 10], [2, 50]), history(5, [1, 10], [2, 50], [4, 90]), [2n, 50n]],
  ["the histories are equal", history(2, [1, 10]), history(2, [1, 10]), null],
  ["the histories are unrelated", history(2, [1, 10]), history(4, [3, 10]), null],
])("the fork point if %s", (_what, own, leaders, expected) => {
  const fork = forkPoint(own, leaders);
  expect(fork && [fork.timeline, fork.lsn]).toEqual(expected);
});
