import { expect, test } from "vitest";
import { nextPace, type Pace } from "../../../../src/postgres/monitoring/checkpoint_pacer.js";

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
