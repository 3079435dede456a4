import { availableParallelism } from "node:os";
import { expect, test } from "vitest";
import { byDepth } from "../support/depth.js";
import { REQUIRED_STATES, unreachedStates } from "./checks/coverage.js";
import { modelForTests } from "./refinement/test_model.js";
import { verdictCounts } from "./refinement/verdict.js";
import { runPool } from "./running/pool.js";
import { drawConfig, TRANSIENT_FAULTS, UNSUPERVISED_FAULTS } from "./schedule/config.js";

const model = await modelForTests();

const SEEDS = byDepth(200, 9_000);
/** At most about one run in 2,000 reaches these states. `npm run sim` requires them with 20,000 seeds or more. */
const RARE = [
  "note change_abandoned",
  "refusal promote stopping",
  "swap_finished_after_crash",
  "operation_failed_after drain",
];
/** The model must judge each of these actions. `Choose voids` is an election that voids a proposed ruleset. */
const JUDGED = ["Choose", "Choose voids", "Void", "Commit", "Decide", "LeaveJoint", "Replace"];
/** Interrupted ruleset changes, which one scene provokes. Each must occur once per 100 runs. */
const INTERRUPTED = [
  "change_interrupted proposed",
  "change_interrupted decided",
  "note found_voided",
  "found_undecided_finished",
];
/** How many of the other required states may remain unreached. */
const MISSED_MAX = byDepth(Math.floor(REQUIRED_STATES.length / 10), 0);

/** A run has at most one transient fault, so a few hundred runs lack some kinds. Returns the next seed for each of those. */
function seedsOfOtherTransientFaults(marks: Readonly<Record<string, number>>): number[] {
  const missing = [...TRANSIENT_FAULTS, ...UNSUPERVISED_FAULTS].filter((fault) => !marks[`ridden_out ${fault}`]);
  return missing.map((fault) => {
    let seed = SEEDS + 1;
    while (!drawConfig(seed).transientFaults.includes(fault)) seed++;
    return seed;
  });
}

test(`${SEEDS} random runs satisfy the invariants and the model, are deterministic, and reach the required states`, async ({
  signal,
}) => {
  // At full depth, this test would otherwise run alone long after the other files have finished.
  const workers = byDepth(1, availableParallelism());
  const total = await runPool({ from: 1, count: SEEDS, untilMs: null, workers, model, signal, progress: () => {} });
  const { seeds, violations, marks, twice } = total;
  expect(seeds).toBe(SEEDS);
  expect(violations, "reproduce a run with: npm run -s sim -- --seed N").toEqual([]);
  expect(twice).toBeGreaterThan(0);
  expect(marks.established).toBeGreaterThan(SEEDS / 2);
  expect(marks.write_acknowledged).toBeGreaterThan(SEEDS * 5);
  const reached = { ...marks };
  for (const from of seedsOfOtherTransientFaults(marks)) {
    const more = await runPool({ from, count: 1, untilMs: null, workers: 1, model, signal, progress: () => {} });
    expect(more.violations, `reproduce with: npm run -s sim -- --seed ${from}`).toEqual([]);
    Object.assign(reached, more.marks);
  }
  const missed = unreachedStates(reached).filter((state) => !RARE.includes(state));
  expect(missed.length, `not reached: ${missed.join(", ")}`).toBeLessThanOrEqual(MISSED_MAX);
  for (const mark of INTERRUPTED) expect(marks[mark] ?? 0, mark).toBeGreaterThanOrEqual(SEEDS / 100);
  if (model === null) return;
  const verdicts = verdictCounts(marks);
  expect(Object.values(verdicts).reduce((sum, runs) => sum + runs, 0)).toBe(SEEDS);
  expect(verdicts.accepted, "runs judged to their end").toBeGreaterThan(SEEDS / 2);
  expect(JUDGED.filter((action) => marks[`judged ${action}`] === undefined)).toEqual([]);
}, 14_400_000);
