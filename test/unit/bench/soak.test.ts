import { expect, test } from "vitest";
import { evaluate, type Observations, type Observed, shareOfSeconds } from "../../../bench/soak/report.js";
import type { Sample } from "../../../bench/soak/resources.js";
import { planEvents } from "../../../bench/soak/schedule.js";

/** Twelve events. The sixth is a real fault, which leads from term 2 to term 5. */
function failuresOf(changes: Partial<Observations>, resource: Sample["resource"] = "pid", value = (_: number) => 1) {
  const events = planEvents(7200, 600, 1).map(
    (planned, index): Observed => ({
      ...planned,
      began_at: "",
      disturbance_ms: null,
      term_before: index <= 5 ? 2 : 5,
      term_after: index < 5 ? 2 : 5,
      leader: "n1",
      wait_ms: {},
      samples: [{ owner: "n1", resource, value: value(index) }],
    }),
  );
  const run = { events, errors: [], acked: 9, lost: 0, backups: 1, terms: terms(5), seconds_with_commit: {} };
  return evaluate({ ...run, ...changes }).failures.map(({ code }) => code);
}

const terms = (...numbers: number[]) => numbers.map((term) => ({ term, leader: "n2", cause: "" }));

test("two hours have every real fault, and kill no sidecar after the first quarter", () => {
  const plan = planEvents(7200, 60, 1);
  const faults = plan.filter(({ kind }) => kind === "fault").map(({ event }) => event);
  expect([plan.length, faults.length, new Set(faults).size]).toEqual([120, 12, 6]);
  const kills = plan.filter(({ event }) => ["crash", "crash-all", "leader-restart"].includes(event));
  expect(Math.max(...kills.map(({ at_s }) => at_s))).toBeLessThan(1800);
  expect(planEvents(7200, 60, 2)).not.toEqual(plan);
});

test("a real fault accounts for exactly one promotion", () => {
  expect(failuresOf({})).toEqual([]);
  expect(failuresOf({ terms: terms(3, 5) })).toEqual(["leader_change"]);
  expect(failuresOf({ terms: terms(5, 6) })).toEqual(["leader_change"]);
  expect(failuresOf({ terms: [] })).toEqual(["no_failover"]);
});

test("a lost row or an error fails the run", () => {
  expect(failuresOf({ lost: 1, errors: ["timed out"] })).toEqual(["error", "lost_rows"]);
});

test("steady growth fails the run, and growth that levels off does not", () => {
  expect(failuresOf({}, "descriptors", (index) => 30 + index)).toEqual(["growth"]);
  expect(failuresOf({}, "live_heap_mb", (index) => 30 + index / 2)).toEqual(["growth"]);
  expect(failuresOf({}, "live_heap_mb", (index) => Math.min(36, 30 + index))).toEqual([]);
  expect(failuresOf({}, "code_mb", (index) => 10 + 2 * index)).toEqual(["growth"]);
});

test("a sidecar may restart only in the first quarter", () => {
  expect(failuresOf({}, "pid", (index) => (index < 2 ? 10 : 11))).toEqual([]);
  expect(failuresOf({}, "pid", (index) => (index < 8 ? 10 : 11))).toEqual(["sidecar_exit"]);
});

test("each complete second counts once", () => {
  expect(shareOfSeconds([900, 1000, 1999, 3500, 5200], 1000, 5500)).toBe(0.5);
});
