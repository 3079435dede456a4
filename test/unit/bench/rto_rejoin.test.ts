import { expect, test } from "vitest";
import { type RejoinCell, type RejoinRound, summarizeCell } from "../../../bench/rto/rejoin_report.js";
import { rejoinOutcome } from "../../cluster/truncation/outcome.js";

const FAST: RejoinRound = {
  method: "truncated",
  refusal: null,
  downtime_ms: 2000,
  acknowledges_ms: 5000,
  promotable_ms: 8000,
  received_bytes: 100,
  copied_bytes: 0,
  acked: 100,
  lost: 0,
};
const SLOW: RejoinRound = { ...FAST, method: "rewound", refusal: "page_written", acknowledges_ms: 5001 };

const summarize = (more: Partial<RejoinCell>) =>
  summarizeCell({
    build: "quorate",
    database_bytes: 1,
    row: "crash",
    load: "pgbench",
    rounds: [],
    errors: [],
    ...more,
  });

test.each<[string, Partial<RejoinCell>, string[]]>([
  ["9 of 10 rounds", { rounds: [...Array(9).fill(FAST), SLOW] }, []],
  ["8 of 9 rounds", { rounds: [...Array(8).fill(FAST), SLOW] }, ["slow_rejoin"]],
  ["a failed round", { rounds: [FAST], errors: ["timeout"] }, ["failed", "slow_rejoin"]],
  ["another version", { build: "beside", rounds: [SLOW] }, []],
  ["a lost row", { rounds: [{ ...FAST, lost: 1 }] }, ["rows_lost"]],
])("rejoin targets: %s", (_, cell, missed) => {
  expect(summarize(cell).missed).toEqual(missed);
});

test("only diverged rounds count toward the results of the check", () => {
  const rounds: RejoinRound[] = [FAST, SLOW, { ...FAST, method: "streamed" }];
  expect(summarize({ rounds })).toMatchObject({ diverged: 2, truncated: 1, refused: { page_written: 1 } });
});

test("a clone after a truncation counts as a clone", () => {
  expect(rejoinOutcome(["wal_truncated", "cloning"].map((mark) => ({ mark, data: {} }))).method).toBe("cloned");
});
