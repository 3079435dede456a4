import { expect, test } from "vitest";
import type { ForcedPromotion } from "../../../bench/regions/forced_promotion.js";
import type { FailoverRound } from "../../../bench/regions/region_failover.js";
import { missedTargets, type Results } from "../../../bench/regions/report.js";

const ROUND: FailoverRound = {
  west_lagged: false,
  new_leader: "b1",
  downtime_ms: 5000,
  phases: { detect_ms: 2000, recruit_ms: 1000, promote_ms: 1000, establish_ms: 1000 },
  return_ms: 9000,
  switchover_pause_ms: 1000,
  lost: 0,
};
const FORCED: ForcedPromotion = {
  acked: 9,
  missing: 4,
  listed: 4,
  lists_exactly_the_missing_rows: true,
  loss_time_margin_ms: 0,
  give_up_ms: 1000,
  rejoin_ms: 9000,
};
const PASSING: Results = { round_trips: [], latency: {}, rounds: [ROUND], forced_promotion: FORCED, errors: [] };

test("results at the limits meet every criterion", () => {
  expect(missedTargets(PASSING, 5000)).toEqual([]);
});

test.each<[string, Partial<Results>]>([
  ["a lost row", { rounds: [ROUND, { ...ROUND, lost: 1 }] }],
  ["one slow round", { rounds: [ROUND, { ...ROUND, downtime_ms: 5001 }] }],
  ["other rows than the missing ones", { forced_promotion: { ...FORCED, lists_exactly_the_missing_rows: false } }],
  ["a late loss time", { forced_promotion: { ...FORCED, loss_time_margin_ms: -1 } }],
  ["no loss time", { forced_promotion: { ...FORCED, loss_time_margin_ms: Number.NaN } }],
  ["a failed step", { errors: ["timeout"] }],
])("%s fails the benchmark", (_, change) => {
  expect(missedTargets({ ...PASSING, ...change }, 5000)).toHaveLength(1);
});
