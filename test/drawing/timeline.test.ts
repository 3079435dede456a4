import { expect, test } from "vitest";
import { operatorCause } from "../../src/core/messages/admin_requests.js";
import { buildTimeline, earliestMs, recentSpan } from "../../src/drawing/timeline.js";
import { at, sampleAt, term } from "./fixtures.js";

const SPAN = { fromMs: at(0), toMs: at(360) };

test("the term history gives the leaders, and the write downtime of each leader change", () => {
  const requested = term(3, "n1", 200, { cause: "switchover by an operator: by ada on db1" });
  const past = buildTimeline({ span: SPAN, terms: [term(1, "n1", 10), term(2, "n2", 100), requested], samples: [] });
  expect(past.leaderPeriods.map(({ leader }) => leader)).toEqual(["n1", "n2", "n1"]);
  expect(past.outages.map(({ fromMs, toMs }) => toMs - fromMs)).toEqual([2100, 2100]);
  expect(past.outages[0]?.fromMs).toBe(at(100) - 2000);
  expect(past.events.map(({ kind }) => kind)).toEqual(["bootstrap", "failover", "request"]);
  expect(past.leaderPeriods.at(-1)?.toMs).toBe(SPAN.toMs);
});

test("the cause of a requested term keeps the format that released versions store and read", () => {
  expect(operatorCause("switchover", "by ada on db1")).toBe("switchover by an operator: by ada on db1");
});

test("a sample without a leader ends the last recorded term", () => {
  const samples = [sampleAt(300, "n1"), sampleAt(310, null), sampleAt(320, null)];
  const past = buildTimeline({ span: SPAN, terms: [term(1, "n1", 10)], samples });
  expect(past.leaderPeriods).toMatchObject([{ leader: "n1", toMs: at(310) }]);
  expect(past.outages).toEqual([{ fromMs: at(310), toMs: at(360), reason: "no_leader" }]);
});

test("a leader that is not in the history yet is taken from the samples", () => {
  const samples = [sampleAt(300, "n1"), sampleAt(310, null), sampleAt(311, "n2"), sampleAt(312, "n2")];
  const past = buildTimeline({ span: SPAN, terms: [term(1, "n1", 10)], samples });
  expect(past.leaderPeriods.map(({ leader, fromMs, toMs }) => [leader, fromMs, toMs]).slice(1)).toEqual([
    ["n2", at(311), at(360)],
  ]);
  expect(past.outages).toEqual([{ fromMs: at(310), toMs: at(311), reason: "no_leader" }]);
  expect(buildTimeline({ span: SPAN, terms: [], samples }).leaderPeriods.map(({ leader }) => leader)).toEqual([
    "n1",
    "n2",
  ]);
});

test("commits that are blocked under a leader count as a separate outage", () => {
  const samples = [
    sampleAt(1, "n1", {}, true),
    sampleAt(1.2, "n1", {}, true),
    sampleAt(1.4, "n1"),
    sampleAt(50, "n1", {}, true),
  ];
  const past = buildTimeline({ span: SPAN, terms: [term(1, "n1", 0)], samples });
  expect(past.outages).toEqual([
    { fromMs: at(1), toMs: at(1.4), reason: "commits_blocked" },
    // There is no later sample.
    { fromMs: at(50), toMs: at(50) + 25_000, reason: "commits_blocked" },
  ]);
});

test.each([
  ["an hour old", [term(1, "n1", 0)], [sampleAt(50, "n1")], 0],
  ["two minutes old", [term(1, "n1", 58)], [], 58],
  ["seconds old", [term(1, "n1", 59.9)], [], 59],
  ["without a record of its bootstrap", [term(1, "n1", 55, { founding: null })], [], 55],
  ["observed before its first term", [term(1, "n1", 55)], [sampleAt(54, null)], 54],
  ["seen from a witness", [], [sampleAt(57, "n1")], 57],
  ["without any data", [], [], 59],
  ["older than a day", [term(7, "n1", -2000)], [sampleAt(50, "n1")], 60 - 1440],
])("the time axis fits a cluster %s", (_name, terms, samples, fromMinute) => {
  expect(recentSpan(at(60), 86_400_000, earliestMs(terms, samples))).toEqual({ fromMs: at(fromMinute), toMs: at(60) });
});
