import { expect, test } from "vitest";
import { mergeSuspensions, type ReportedOutage } from "../../../../src/core/status/outages.js";

function suspension(fromMs: number, more: Partial<ReportedOutage> = {}): ReportedOutage {
  const times = { from_unix_ms: fromMs, to_unix_ms: fromMs + 300, duration_ms: 300, suspended_ms: 200 };
  return { term: 2, reason: "commits_blocked", upper_bound: false, ...times, ...more };
}

test("a run of suspensions is one outage with their total duration", () => {
  expect(mergeSuspensions([0, 9_000, 18_000].map((ms) => suspension(ms)))).toEqual([
    { ...suspension(0), to_unix_ms: 18_300, duration_ms: 900, suspended_ms: 600, count: 3 },
  ]);
});

test.for<[string, ReportedOutage]>([
  ["a long pause", suspension(11_000)],
  ["another term", suspension(1_000, { term: 3 })],
  ["an outage without a suspension", suspension(1_000, { suspended_ms: undefined })],
  ["an ongoing outage", suspension(1_000, { to_unix_ms: null })],
])("%s ends the run", ([, next]) => {
  expect(mergeSuspensions([suspension(0), next]).map(({ count }) => count)).toEqual([1, 1]);
});
