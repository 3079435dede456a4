import { expect, test } from "vitest";
import { type Cell, type Column, type Measurement, missedTargets, renderMatrix } from "../../../bench/rto/matrix.js";
import { backlogOf, readyAfterMs } from "../../../bench/rto/replay_sampler.js";

const ROUND = {
  tolerance_ms: null,
  new_primary: "n2",
  backlog_bytes: 0,
  backlog_ms: 0,
  unavoidable_ms: 0,
  wal_bytes: 0,
  lag_bytes: 0,
  acked: 100,
  lost: 0,
};

function cell(column: Column, downtimes: readonly number[], more: Partial<Measurement> = {}): Cell {
  return {
    row: "crash",
    column,
    errors: [],
    rounds: downtimes.map((downtime_ms) => ({ ...ROUND, ...more, downtime_ms })),
  };
}

test.each<[string, Cell, string[]]>([
  ["1.5 s above idle", cell("heavy", [3500]), []],
  ["more than 1.5 s above idle", cell("heavy", [3501]), ["above_idle"]],
  ["one round above the limit", cell("heavy", [2000, 2000, 10_001]), ["above_limit"]],
  ["the new primary's own replay", cell("lag", [14_000], { backlog_ms: 12_000, unavoidable_ms: 12_000 }), []],
  ["a replay that another standby had finished", cell("lag", [9000], { backlog_ms: 8000 }), ["above_idle"]],
  ["a lost row", cell("lag", [2000], { lost: 1 }), ["rows_lost"]],
  ["a failed round", { ...cell("lag", [2000]), errors: ["timeout"] }, ["failed"]],
])("targets: %s", (_, other, codes) => {
  expect(missedTargets([cell("idle", [2000]), other]).map(({ code }) => code)).toEqual(codes);
});

test("the matrix shows the median, the worst round, the backlog and failed cells", { tags: ["wording"] }, () => {
  const cells = [
    cell("idle", [2000, 2600, 2100]),
    { ...cell("heavy", []), errors: ["timeout"] },
    cell("lag", [5000], { backlog_bytes: 2 ** 30, backlog_ms: 4000 }),
  ];
  expect(renderMatrix(cells, { wal_kb: 2 ** 21, lag_kb: 2 ** 20 }).split("\n")[2]).toBe(
    "| host crash | 2.1 s (worst 2.6 s) | failed | 5.0 s (own replay: 1024 MB in 4.0 s) |",
  );
});

test("a backlog excludes a partial record and WAL that arrives after the fault", () => {
  const samples = (received: number) => [10, 50, 100, 100].map((replayed, i) => ({ received, replayed, atMs: i * 50 }));
  expect(backlogOf(samples(900), 100)).toEqual({ bytes: 90, ms: 50 });
  expect(backlogOf(samples(10), 100)).toEqual({ bytes: 0, ms: 0 });
  expect([100, 101].map((end) => readyAfterMs(samples(900), end))).toEqual([100, Number.POSITIVE_INFINITY]);
});
