import { describe, expect, test } from "vitest";
import { within } from "../harness/waiting.js";
import { BaselineFailovers } from "./baseline.js";
import type { ScenarioResult } from "./result.js";
import { segmentsBetween } from "./segments.js";
import { renderYear } from "./table.js";

describe("the segments that a restore needs", () => {
  test("come from the newest timeline that has them, also across a 4 GB boundary", () => {
    const history = "1\t0/FD000100\tno recovery target specified\n\n3\t0/FF000000\tno recovery target specified\n";
    expect(segmentsBetween("0000000100000000000000FC", "000000040000000100000000", history)).toEqual([
      "0000000100000000000000FC",
      "0000000300000000000000FD",
      "0000000300000000000000FE",
      "0000000400000000000000FF",
      "000000040000000100000000",
    ]);
  });
});

test("a timeout names what was awaited", async () => {
  await expect(within("something that never happens", 10, new Promise(() => undefined))).rejects.toThrow(
    "timed out after 10 ms waiting for something that never happens",
  );
});

const entry: ScenarioResult = {
  scenario: { name: "upgrade", kind: 3 },
  fault: "switchover",
  skipped: null,
  scenarioMs: 12,
  status: "healthy",
  failoverMs: 345,
  recoveryMs: 678,
  failures: [],
};

test("a failover is slow relative to the baseline, which machine load raises only up to a limit", () => {
  const baseline = new BaselineFailovers();
  const slow = { ...entry, scenarioMs: 3_000, failoverMs: 2_500 };
  baseline.record("switchover", 300);
  expect(baseline.limitViolations(entry)).toEqual([]);
  expect(baseline.limitViolations(slow)).toEqual([
    expect.stringMatching(/3000.*1600/),
    expect.stringMatching(/2500.*300/),
  ]);
  baseline.record("node killed", 1_700);
  expect(baseline.limitViolations(slow)).toEqual([expect.stringMatching(/2500.*300/)]);
  baseline.record("switchover", 20_000);
  expect(baseline.of("switchover")).toBe(900);
  expect(baseline.limitViolations(slow)).toEqual([]);
});

test("the table shows the baseline downtime next to each failover", () => {
  const failed: ScenarioResult = {
    ...entry,
    scenarioMs: null,
    status: null,
    failoverMs: null,
    recoveryMs: null,
    failures: ["stuck"],
  };
  expect(renderYear([entry, failed], { of: () => 301 }).split("\n")).toEqual([
    "scenario  kind  downtime  status   fault       failover  baseline  recovery",
    "upgrade   3     12 ms     healthy  switchover  345 ms    301 ms    678 ms    ok",
    "upgrade   3     -         -        switchover  -         301 ms    -         FAILED",
  ]);
});
