import { expect, test } from "vitest";
import {
  listOutages,
  type OutageRecord,
  outageLength,
  UNKNOWN_OUTAGE,
  withOngoing,
} from "../../../../src/core/status/outages.js";

const TERMS = [2, 3, 5].map((term) => ({ term, atMs: term * 100 }));

function record(served_term: number, term: number, from_unix_ms: number, to_unix_ms: number): OutageRecord {
  return { served_term, term, from_unix_ms, to_unix_ms, reason: "no_leader", upper_bound: false };
}

test.each([
  ["unrecorded leader changes are unknown", [], [null, null]],
  ["one outage covers a term that never served", [record(2, 5, 250, 510)], [260]],
  ["the first of two measurements counts", [record(2, 3, 250, 310), record(2, 3, 200, 320)], [60, null]],
  [
    "a node that missed a term does not count its outage twice",
    [record(2, 3, 250, 310), record(2, 5, 240, 510)],
    [60, 200],
  ],
  ["an end before the start is unknown", [record(2, 5, 900, 510)], [null]],
  ["an outage within a term does not explain its start", [record(3, 3, 350, 360)], [null, 10, null]],
])("%s", (_name, records, durations) => {
  expect(listOutages(TERMS, records).map(({ duration_ms }) => duration_ms)).toEqual(durations);
});

test("a leader that does not serve yet belongs to the ongoing outage", () => {
  const outages = withOngoing(listOutages(TERMS, []), { ...UNKNOWN_OUTAGE, from_unix_ms: 400 });
  expect(outages.map(({ term }) => term)).toEqual([3, null]);
});

test("a duration keeps its seconds, and is never rounded down", { tags: ["wording"] }, () => {
  const texts = [1, 84_010, 149_000, 3_725_000].map((duration_ms) =>
    outageLength({ ...UNKNOWN_OUTAGE, to_unix_ms: 1, duration_ms }),
  );
  expect(texts).toEqual(["for 0.1 s", "for 84.1 s", "for 2 min 29 s", "for 1 h 2 min 5 s"]);
  expect(outageLength(UNKNOWN_OUTAGE)).toBe("for an unknown time, ongoing");
});
