/** Runs the simulator with cluster-wide settings, which the schedules of ordinary seeds do not use. */
import { expect, test } from "vitest";
import { byDepth } from "../support/depth.js";
import { modelForTests } from "./refinement/test_model.js";
import { runJudged } from "./refinement/verdict.js";
import { type Action, LEADER } from "./schedule/action.js";
import { drawConfig, type SimConfig } from "./schedule/config.js";
import { parseScenario } from "./schedule/scenario_text.js";
import { drawSchedule } from "./schedule/schedule.js";
import { Rng } from "./world/prng.js";

const model = await modelForTests();

const SEEDS = Number(process.env.QUORATE_SETTINGS_SEEDS ?? byDepth(20, 3_000));
/**
 * A follower that connected during the promotion misses the `Follow` with the history. In all but the first, the
 * leader's sidecar then restarts.
 */
const LOST_FOLLOW_SEEDS = [397, 872, 957];
/** The leader fails soon after the restart of a follower that had granted an extended lease. */
const EXTENDED_LEASE_SEED = 2688;
/** A crash is still scheduled when the faults end. */
const PENDING_CRASH_SEED = 2080;
const CRASHES = ["machine", "sidecar", "postgres"] as const;

function drawSettings({ seed, chaosUs, nodes, detectMs }: SimConfig): Action[] {
  const rng = new Rng(seed, "settings requests");
  const kinds = [
    "change",
    "change",
    "change",
    "confirm",
    "invalid",
    seed % 4 === 0 ? "drop_table" : "damage_cache",
  ] as const;
  return Array.from({ length: 8 }).flatMap(() => {
    const node = rng.below(6) === 0 ? rng.below(nodes) : LEADER;
    const plain: Action = { at: rng.below(chaosUs), kind: "settings", node, what: rng.pick(kinds) };
    const timed = rng.below(3) === 0 ? { ...plain, confirmWithinMs: rng.below(6 * detectMs) } : plain;
    const action = rng.below(6) === 0 ? { ...timed, crash: rng.pick(CRASHES), step: rng.below(14) } : timed;
    return rng.below(3) === 0 ? [action, { ...plain, at: plain.at + rng.below(20_000) }] : [action];
  });
}

test(`${SEEDS} random runs with changes of the settings violate no invariant`, () => {
  const reached = new Set<string>();
  const violations = [];
  const seeds = Array.from({ length: SEEDS }, (_, index) => index + 1);
  for (const seed of new Set([...seeds, ...LOST_FOLLOW_SEEDS, EXTENDED_LEASE_SEED, PENDING_CRASH_SEED])) {
    const config = drawConfig(seed);
    // The model of the table does not cover a restore, which copies it.
    const faults = drawSchedule(config).filter(({ kind }) => kind !== "restore");
    const schedule = [...faults, ...drawSettings(config)].sort((a, b) => a.at - b.at);
    const { violation, marks } = runJudged(model, seed, { config, schedule });
    if (violation !== null) violations.push({ seed, ...violation });
    for (const mark of marks.keys()) reached.add(mark);
  }
  expect(violations).toEqual([]);
  const outcomes = ["decided", "not_leader", "settings_conflict", "settings_invalid"];
  const required = ["settings converged", "note settings_rolled_back", ...outcomes.map((o) => `settings request ${o}`)];
  expect(required.filter((mark) => !reached.has(mark))).toEqual([]);
}, 14_400_000);

const CLUSTER = `
  nodes 3
  founders 3
  zones a b c
  policy majority
  detectMs 1000
  leases yes
  founded yes
  chaosUs 8000000
  latencyUs 200..5000
  duplicateWithinUs 1000
  persistUs 100..3000
  flushUs 100..5000
  replayUs 50..500
  ending core`
  .trim()
  .split("\n");

const CHANGE = "settings node=leader what=change";
/** The last request of each is the one during which the leader crashes. */
const SCENARIOS = {
  "the first version": [`100 ${CHANGE}`],
  "a later version": [`100 ${CHANGE}`, `2000 ${CHANGE}`],
  "a version and its rollback": [`100 ${CHANGE}`, `2000 ${CHANGE} confirmWithinMs=1500`],
  "a confirmation": [`100 ${CHANGE} confirmWithinMs=5000`, "2000 settings node=leader what=confirm"],
};

test.each(Object.entries(SCENARIOS).flatMap(([name, lines]) => CRASHES.map((crash) => [crash, name, lines] as const)))(
  "all nodes converge if the leader's %s crashes at any step of %s",
  (crash, _, lines) => {
    let crashes = 0;
    for (let step = 0; crashes === step && step < 24; step++) {
      const last = `${lines.at(-1)} crash=${crash} step=${step}`;
      const { config, schedule } = parseScenario([`seed ${step + 1}`, ...CLUSTER, ...lines.slice(0, -1), last]);
      const { violation, marks } = runJudged(model, config.seed, { config, schedule });
      expect([step, violation, marks.get("settings converged")]).toEqual([step, null, 1]);
      crashes += marks.get("settings crash") ?? 0;
    }
    expect(crashes).toBeGreaterThanOrEqual(4);
  },
  120_000,
);

/** Only n3, which is down, still has version 2, as after a forced promotion without it. */
const LOST = [
  "chaosUs 14000000",
  `100 ${CHANGE}`,
  "1500 machine_dies node=n2 for=3500ms",
  `2700 ${CHANGE}`,
  "4400 settings node=n1 what=drop_table",
  "4450 settings node=n1 what=damage_cache",
  "4500 machine_dies node=n3 for=8000ms",
  "4500 machine_dies node=n1 for=800ms",
];

test.each([
  ["fetched from a returning node and written again", [], { restored: 2, superseded: undefined }],
  ["superseded by a later change, with a warning", [`9500 ${CHANGE}`], { restored: 1, superseded: 1 }],
])("a version that the table has lost is %s", (_, more, events) => {
  const { config, schedule } = parseScenario(["seed 1", ...CLUSTER, ...LOST, ...more]);
  const { violation, marks } = runJudged(model, config.seed, { config, schedule });
  expect([violation, marks.get("settings converged")]).toEqual([null, 1]);
  expect({ restored: marks.get("note settings_restored"), superseded: marks.get("note settings_superseded") }).toEqual(
    events,
  );
});
