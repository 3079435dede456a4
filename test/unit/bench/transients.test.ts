import { expect, test } from "vitest";
import { planSteps } from "../../../bench/transients/events.js";
import { excessOverPlain, type Outcome, type Round, renderRounds } from "../../../bench/transients/report.js";

const LEADER = { primary: "n1", term: 1 };
const STEP = { event: "outage", round: 1, phase_ms: 0 } as const;
const SURVIVED = {
  began_at: "",
  fault_ms: 0,
  failover_ms: null,
  before: LEADER,
  after: LEADER,
  same_primary: true,
  synchronous: true,
  lost_sessions: [],
  acked: 10,
  lost: 0,
};

function round(
  system: Round["system"],
  seconds: number,
  wait_ms: Outcome["wait_ms"],
  more: Partial<Outcome> = {},
): Round {
  return { ...STEP, system, seconds, outcome: { ...SURVIVED, wait_ms, ...more } };
}

test("durations cycle, and phases depend only on the seed and the event", () => {
  const steps = planSteps(["repeated"], 6, 1);
  expect(steps.map(({ seconds }) => seconds)).toEqual([5, 1, 2, 5, 3, 5]);
  expect(planSteps(["outage", "repeated"], 6, 1).slice(6)).toEqual(steps);
  expect(planSteps(["repeated"], 6, 2)).not.toEqual(steps);
  expect(planSteps(["crash"], 1, 1)).toMatchObject([{ seconds: null }]);
});

test("the excess compares the slowest path with plain PostgreSQL at the same duration", () => {
  const plain = [round("plain", 1, { direct: 1700 }), round("plain", 5, { direct: 6900 })];
  const own = [1, 2, 5].map((seconds) => round("quorate", seconds, { direct: 1000, pooler: 2000 }));
  expect(excessOverPlain(own, plain)).toEqual([300, -4900]);
});

test("a lost session counts against its path, and a failed round against all", { tags: ["wording"] }, () => {
  const lost_sessions = [{ path: "haproxy", name: "writer", noticed_at: "", error: "closed" }] as const;
  const rounds: Round[] = [
    round("quorate", 1, { direct: 1000, haproxy: 2000, pooler: 1000 }, { lost_sessions }),
    { ...STEP, system: "quorate", seconds: 1, failure: "timeout" },
    round("plain", 1, { direct: 1700 }),
  ];
  expect(renderRounds(rounds)).toContain(
    "| quorate | 1/2 | 1/2 | 0/2 | 1/2 |  | 1/2 | 2.00 / 2.00 | 0.30 / 0.30 | 1/2 |",
  );
});
