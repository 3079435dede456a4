import { expect, test } from "vitest";
import { operatorCause } from "../../src/core/messages/operators.js";
import { earliestMs, lastPart, pastOf } from "../../src/drawing/past.js";
import { at, sight, term } from "./pictures.js";

const SPAN = { fromMs: at(0), toMs: at(360) };

test("the term history gives the leaders, and the write downtime of each leader change", () => {
  const ordered = term(3, "n1", 200, { cause: "switchover by an operator: by ada on db1" });
  const past = pastOf({ span: SPAN, terms: [term(1, "n1", 10), term(2, "n2", 100), ordered], sights: [] });
  expect(past.reigns.map(({ leader }) => leader)).toEqual(["n1", "n2", "n1"]);
  expect(past.outages.map(({ fromMs, toMs }) => toMs - fromMs)).toEqual([2100, 2100]);
  expect(past.outages[0]?.fromMs).toBe(at(100) - 2000);
  expect(past.events.map(({ kind }) => kind)).toEqual(["founded", "failover", "order"]);
  expect(past.reigns.at(-1)?.toMs).toBe(SPAN.toMs);
});

test("the cause of a requested term keeps the format that released versions store and read", () => {
  expect(operatorCause("switchover", "by ada on db1")).toBe("switchover by an operator: by ada on db1");
});

test("a sample without a leader ends the last recorded term", () => {
  const sights = [sight(300, "n1"), sight(310, null), sight(320, null)];
  const past = pastOf({ span: SPAN, terms: [term(1, "n1", 10)], sights });
  expect(past.reigns).toMatchObject([{ leader: "n1", toMs: at(310) }]);
  expect(past.outages).toEqual([{ fromMs: at(310), toMs: at(360), why: "no_leader" }]);
});

test("a leader that is not in the history yet is taken from the samples", () => {
  const sights = [sight(300, "n1"), sight(310, null), sight(311, "n2"), sight(312, "n2")];
  const past = pastOf({ span: SPAN, terms: [term(1, "n1", 10)], sights });
  expect(past.reigns.map(({ leader, fromMs, toMs }) => [leader, fromMs, toMs]).slice(1)).toEqual([
    ["n2", at(311), at(360)],
  ]);
  expect(past.outages).toEqual([{ fromMs: at(310), toMs: at(311), why: "no_leader" }]);
  expect(pastOf({ span: SPAN, terms: [], sights }).reigns.map(({ leader }) => leader)).toEqual(["n1", "n2"]);
});

test("commits that are blocked under a leader count as a separate outage", () => {
  const sights = [sight(1, "n1", {}, true), sight(1.2, "n1", {}, true), sight(1.4, "n1"), sight(50, "n1", {}, true)];
  const past = pastOf({ span: SPAN, terms: [term(1, "n1", 0)], sights });
  expect(past.outages).toEqual([
    { fromMs: at(1), toMs: at(1.4), why: "commits_blocked" },
    // There is no later sample.
    { fromMs: at(50), toMs: at(50) + 25_000, why: "commits_blocked" },
  ]);
});

test.each([
  ["an hour old", [term(1, "n1", 0)], [sight(50, "n1")], 0],
  ["two minutes old", [term(1, "n1", 58)], [], 58],
  ["seconds old", [term(1, "n1", 59.9)], [], 59],
  ["without a record of its bootstrap", [term(1, "n1", 55, { founding: null })], [], 55],
  ["observed before its first term", [term(1, "n1", 55)], [sight(54, null)], 54],
  ["seen from a witness", [], [sight(57, "n1")], 57],
  ["without any data", [], [], 59],
  ["older than a day", [term(7, "n1", -2000)], [sight(50, "n1")], 60 - 1440],
])("the time axis fits a cluster %s", (_name, terms, sights, fromMinute) => {
  expect(lastPart(at(60), 86_400_000, earliestMs(terms, sights))).toEqual({ fromMs: at(fromMinute), toMs: at(60) });
});
