import { expect, test } from "vitest";
import { StartDeadline } from "../../../../src/postgres/server/safe_start.js";

/** Returns whether a 60 s deadline has passed after each of these process titles, which are 40 s apart. */
function passedAfter(titles: readonly string[]): boolean[] {
  let [nowMs, currentTitle] = [0, ""];
  const deadline = new StartDeadline(
    60_000,
    () => ["postgres: checkpointer ", currentTitle],
    () => nowMs,
  );
  return titles.map((text) => {
    [nowMs, currentTitle] = [nowMs + 40_000, text];
    return deadline.hasPassed();
  });
}

const recovering = (segment: string) => `postgres: shop: startup recovering 0000000200000001000000${segment}`;

test("crash recovery has no deadline while it advances to later segments", () => {
  expect(passedAfter(["0A", "1F", "A0", "A1"].map(recovering))).toEqual([false, false, false, false]);
});

test("the deadline passes if recovery stays in a segment or returns to an earlier one", () => {
  expect(passedAfter(["0B", "0A", "0B"].map(recovering))).toEqual([false, false, true]);
});

test("the deadline counts from startup if process titles show no segment", () => {
  expect(passedAfter(["postgres: startup ", "postgres: startup "])).toEqual([false, true]);
});
