import { expect, test } from "vitest";
import type { Problem } from "../../../../src/core/messages/postgres_facts.js";
import { LatencyMonitor } from "../../../../src/sidecar/node/latency_monitor.js";

test("reports the host as too slow for timings.detect after three delays, until they age out", () => {
  let problems: readonly Problem[] = [];
  const monitor = new LatencyMonitor(1500, (reported) => {
    problems = reported;
  });
  for (const atMs of [0, 1000]) monitor.record("writing the state file", 2080, atMs);
  monitor.record("writing the state file", 370, 1500);
  expect(problems).toEqual([]);
  monitor.record("an event loop stall", 400, 2000);
  expect(problems).toEqual([
    {
      code: "slow_for_detect",
      text: expect.stringMatching(/writing the state file.*2\.1 s/),
      next: expect.stringMatching(/timings\.detect/),
    },
  ]);
  expect(monitor.recommendedDetectMs).toBe(9000);
  monitor.record("writing the state file", 2, 601_500);
  expect([problems, monitor.recommendedDetectMs]).toEqual([[], null]);
});
