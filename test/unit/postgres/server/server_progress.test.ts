import { expect, test } from "vitest";
import { segmentProgress } from "../../../../src/postgres/server/server_progress.js";

function advancesAt(titles: readonly string[]): boolean[] {
  const remaining = [...titles];
  return titles.map(segmentProgress(() => ["postgres: checkpointer ", remaining.shift() ?? ""]));
}

const recovering = (segment: string) => `postgres: shop: startup recovering 0000000200000001000000${segment}`;

test("recovery advances only when it reaches a later segment", () => {
  expect(advancesAt(["0B", "0A", "0B", "A0"].map(recovering))).toEqual([true, false, false, true]);
  expect(advancesAt(["postgres: startup "])).toEqual([false]);
});
