import { expect, test } from "vitest";
import { operatorCause } from "../../../../src/core/messages/admin_requests.js";
import { UNKNOWN_OUTAGE } from "../../../../src/core/status/outages.js";
import { buildTimeline, earliestMs, recentSpan } from "../../../../src/sidecar/charts/timeline.js";
import { at, sampleAt, term } from "./fixtures.js";

const SPAN = { fromMs: at(0), toMs: at(360) };

test("a leader's bar spans the time between two outages, and a term that never served has none", () => {
  const requested = term(4, "n1", 200, { cause: "switchover by an operator: by ada on db1" });
  const terms = [term(1, "n1", 10), term(2, "n3", 95), term(3, "n2", 100), requested];
  const outages = [
    { ...UNKNOWN_OUTAGE, term: 3, from_unix_ms: at(90), to_unix_ms: at(101) },
    { ...UNKNOWN_OUTAGE, term: 3, reason: "commits_blocked", from_unix_ms: at(150), to_unix_ms: at(151) },
    { ...UNKNOWN_OUTAGE, term: 4, to_unix_ms: at(200) },
    { ...UNKNOWN_OUTAGE, from_unix_ms: at(300) },
  ];
  const past = buildTimeline({ span: SPAN, terms, outages });
  expect(past.leaderPeriods).toEqual([
    { leader: "n1", fromMs: at(10), toMs: at(90) },
    { leader: "n2", fromMs: at(101), toMs: at(200) },
    { leader: "n1", fromMs: at(200), toMs: at(300) },
  ]);
  expect(past.outages.at(-1)).toMatchObject({ fromMs: at(300), toMs: SPAN.toMs });
  expect(past.events.map(({ kind }) => kind)).toEqual(["bootstrap", "failover", "failover", "request"]);
});

test("the cause of a requested term keeps the format that released versions store and read", () => {
  expect(operatorCause("switchover", "by ada on db1")).toBe("switchover by an operator: by ada on db1");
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
