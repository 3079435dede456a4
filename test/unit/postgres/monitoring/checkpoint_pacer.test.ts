import { expect, test } from "vitest";
import { firstPace, nextPace, type Pace } from "../../../../src/postgres/monitoring/checkpoint_pacer.js";

function targets(syncs: readonly ("fast" | "slow")[]): number[] {
  let pace: Pace = { target: 0.8, slowSyncs: 0 };
  return syncs.map((sync) => {
    pace = nextPace(pace, sync === "slow", 0.8);
    return pace.target;
  });
}

test("a checkpoint accelerates while the disk keeps up, also after one slow sync", () => {
  expect(targets(["fast", "fast", "fast", "slow", "fast", "fast"])).toEqual([0.4, 0.2, 0.1, 0.4, 0.2, 0.1]);
});

test("a disk that stays slow gets the configured rate, and no further attempt", () => {
  expect(targets(["fast", "slow", "fast", "slow", "slow", "fast"])).toEqual([0.4, 0.8, 0.4, 0.8, 0.8, 0.8]);
});

test("the target stops changing, so that a long checkpoint causes no further reloads", () => {
  const [before, last] = targets(Array(20).fill("fast")).slice(-2);
  expect(last).toBe(before);
});

test("the first rate depends on how much can be dirty, and is never below the configured one", () => {
  const MB = 2 ** 20;
  const seconds = (buffer_bytes: number, replay_bytes: number) =>
    100 * firstPace({ configured: 0.8, timeout_s: 100, buffer_bytes, replay_bytes }).target;
  expect([seconds(8000 * MB, 16 * MB), seconds(128 * MB, 8000 * MB), seconds(8000 * MB, 8000 * MB)]).toEqual([
    2, 16, 80,
  ]);
});
