import { expect, test } from "vitest";
import type { Trouble } from "../../src/core/messages/postgres_facts.js";
import { Slowness } from "../../src/sidecar/slowness.js";

test("reports the host as too slow for timings.detect after three delays, until they age out", () => {
  let told: readonly Trouble[] = [];
  const slowness = new Slowness(1500, (troubles) => {
    told = troubles;
  });
  for (const atMs of [0, 1000]) slowness.took("writing the state file", 2080, atMs);
  slowness.took("writing the state file", 370, 1500);
  expect(told).toEqual([]);
  slowness.took("an event loop stall", 400, 2000);
  expect(told).toEqual([
    {
      code: "slow_for_detect",
      text: expect.stringMatching(/writing the state file.*2\.1 s/),
      next: expect.stringMatching(/timings\.detect.*\b9s/),
    },
  ]);
  slowness.took("writing the state file", 2, 601_500);
  expect(told).toEqual([]);
});
