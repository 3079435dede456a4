import { expect, test } from "vitest";
import { StartDeadline } from "../../../src/postgres/server/safe_start.js";

/** Whether a deadline of 60 s has passed after each of these titles, which are 40 s apart. */
function passedAfter(titles: readonly string[]): boolean[] {
  let [nowMs, shown] = [0, ""];
  const deadline = new StartDeadline(
    60_000,
    () => ["postgres: checkpointer ", shown],
    () => nowMs,
  );
  return titles.map((text) => {
    [nowMs, shown] = [nowMs + 40_000, text];
    return deadline.hasPassed();
  });
}

const recovering = (segment: string) => `postgres: shop: startup recovering 0000000200000001000000${segment}`;

test("crash recovery may take any time while it reaches later segments", () => {
  expect(passedAfter(["0A", "1F", "A0", "A1"].map(recovering))).toEqual([false, false, false, false]);
});

test("a recovery that stays in a segment, or returns to one, is ended", () => {
  expect(passedAfter(["0B", "0A", "0B"].map(recovering))).toEqual([false, false, true]);
});

test("without process titles the deadline counts from the start", () => {
  expect(passedAfter(["postgres: startup ", "postgres: startup "])).toEqual([false, true]);
});
