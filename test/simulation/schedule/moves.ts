/** Schedules in which nodes are moved while their servers keep running. */

import { Rng } from "../world/prng.js";
import { type Action, LEADER } from "./action.js";
import { drawConfig, type SimConfig } from "./config.js";
import type { Scenario } from "./saved_runs.js";
import { parseScenario } from "./scenario_text.js";
import { drawSchedule } from "./schedule.js";

const CHAOS_DETECTS = 24;
const WRITES = 60;
/** The run ends once the cluster has recovered. */
const NO_LATER_FAULTS = {
  slowAtTheEnd: 0,
  walLosses: [],
  recurringFaults: [],
  transientFaults: [],
  leaderFaults: [],
  regionLosses: [],
} as const;

/** A cluster in which one server's acknowledgement is often decisive. */
function plainCluster(seed: number): SimConfig {
  const zones = seed % 6 === 0 ? "a b c a b" : "a b c";
  const nodes = zones.split(" ").length;
  const { config } = parseScenario([
    ...[`seed ${seed}`, `nodes ${nodes}`, `founders ${nodes}`, `zones ${zones}`, "policy majority", "detectMs 1000"],
    ...["leases yes", "progress yes", "failsafe yes", "founded yes", "admitObservers yes", "unsupervisedDetects 12"],
    ...[
      "latencyUs 200..2000",
      "duplicateWithinUs 1000",
      "persistUs 100..3000",
      "flushUs 100..5000",
      "replayUs 50..500",
    ],
    "ending core",
  ]);
  return config;
}

/**
 * Odd seeds have their usual configuration, and a part of their usual faults. Null if their servers do not outlive their
 * sidecars.
 */
export function drawMove(seed: number): Scenario | null {
  const drawn = seed % 2 === 0 ? plainCluster(seed) : drawConfig(seed);
  if (!drawn.failsafe || !drawn.leases || !drawn.founded || drawn.adopted || drawn.founders < 3) return null;
  const detectUs = drawn.detectMs * 1000;
  const config: SimConfig = { ...drawn, ...NO_LATER_FAULTS, chaosUs: CHAOS_DETECTS * detectUs, ending: "core" };
  const rng = new Rng(seed, "moves");
  const node = rng.below(3) === 0 ? LEADER : 1 + rng.below(config.founders - 1);
  const [movedUs, forUs] = [rng.between(detectUs, 2 * detectUs), rng.below(4 * detectUs)];
  // The leader fails while only the moved node receives its WAL, and before a status reports these commits.
  const failsUs = movedUs + forUs + rng.below(10 * detectUs);
  const others = node === LEADER ? 0 : ((1 << config.nodes) - 1) & ~(1 << node);
  const failure: Action[] = [
    { at: failsUs, kind: "cut", what: "wal", from: LEADER, to: others, forUs: 2 * detectUs },
    ...[1, 2, 3].map((i): Action => ({ at: failsUs + i * 5_000, kind: "write", client: 0 })),
    { at: failsUs + 30_000, kind: "machine_dies", node: LEADER, forUs: rng.below(12 * detectUs) },
  ];
  const schedule: Action[] = [
    { at: movedUs, kind: "moved", node, forUs, isEmpty: rng.below(4) === 0 },
    ...(node === LEADER ? [] : failure),
    ...Array.from(
      { length: WRITES },
      (_, i): Action => ({ at: (i * config.chaosUs) / WRITES, kind: "write", client: 0 }),
    ),
    ...(seed % 2 === 0 ? [] : drawSchedule(config).filter((_, i) => i % 3 === 0)),
  ];
  return { config, schedule: schedule.sort((a, b) => a.at - b.at) };
}

/**
 * Copies any number of nodes. Meanwhile some standbys receive no WAL, and the leader fails and cannot start at once, so
 * that its commits may be on no other member.
 */
export function drawCopies(seed: number): Scenario {
  const plain = plainCluster(seed);
  const detectUs = plain.detectMs * 1000;
  const config: SimConfig = { ...plain, ...NO_LATER_FAULTS, chaosUs: CHAOS_DETECTS * detectUs };
  const rng = new Rng(seed, "copies");
  const upTo = (detects: number) => rng.below(detects * detectUs);
  const failsUs = 2 * detectUs + upTo(3);
  const schedule = Array.from({ length: config.nodes }, (_, node): Action[] => {
    const at = detectUs + upTo(2);
    const fate = rng.below(6);
    if (node === 0 ? fate === 0 : fate < 3)
      return [{ at, kind: "moved", node, forUs: upTo(8), isEmpty: false, isStopped: rng.below(4) === 0 }];
    if (node === 0 || fate === 5) return [];
    return [{ at, kind: "machine_dies", node, forUs: failsUs - at + detectUs + upTo(3) }];
  }).flat();
  if (rng.below(4) > 0)
    schedule.push(
      { at: failsUs, kind: "start_fails", node: LEADER, forUs: upTo(16) },
      { at: failsUs, kind: rng.pick(["machine_dies", "postgres_dies"] as const), node: LEADER, forUs: upTo(6) },
    );
  if (rng.below(4) === 0)
    schedule.push({ at: upTo(6), kind: "start_fails", node: rng.below(config.nodes), forUs: upTo(8) });
  for (let i = 0; i < WRITES; i++) schedule.push({ at: (i * config.chaosUs) / WRITES, kind: "write", client: 0 });
  return { config, schedule: schedule.sort((a, b) => a.at - b.at) };
}
