/** Clusters that span regions (design/regions.md#regions), and faults of a whole region. */

import type { Policy } from "../../../src/core/ruleset/policy.js";
import { REGION_LABEL } from "../../../src/core/ruleset/regions.js";
import { Rng } from "../world/prng.js";
import { type Action, LEADER } from "./action.js";
import type { SimConfig } from "./config.js";
import { labelsIn, NO_ZONE } from "./rulesets.js";

export const EAST = "east";
export const WEST = "west";
/** The site of the witness. */
export const THIRD = "third";

/**
 * - `standby_region`: commits wait only for east, and west is not eligible;
 * - `two_eligible`: commits wait for the leader's region, and elections need both regions;
 * - `third_site`: commits wait for a second region, which may be the witness.
 */
const TOPOLOGIES = ["standby_region", "standby_region", "two_eligible", "third_site"] as const;
export type Topology = (typeof TOPOLOGIES)[number];

const POLICIES: Readonly<Record<Topology, Policy>> = {
  standby_region: { at_least: 2, of: { [REGION_LABEL]: EAST } },
  two_eligible: { at_least: 2, of: { same: REGION_LABEL } },
  third_site: { spread: REGION_LABEL, at_least: 2 },
};

/**
 * What a force-removed region does (`checks/region_loss.ts`). It restarts while it is cut off, and may then reach a
 * member that voted for its removal, or be confirmed by an operator. Or it never went down.
 */
export const REGION_LOSSES = ["restarts", "reaches_one_voter", "confirmed", "stays_alive"] as const;
export type RegionLoss = (typeof REGION_LOSSES)[number];

/** The topology of a sixth of the seeds. */
export function drawTopology(seed: number): Topology | null {
  const rng = new Rng(seed, "topology");
  return rng.below(6) === 0 ? rng.pick(TOPOLOGIES) : null;
}

/** Replaces the nodes and the policy of a seed that has a topology. Its faults and operator requests remain. */
export function withRegions(config: SimConfig): SimConfig {
  const topology = drawTopology(config.seed);
  if (topology === null) return config;
  const rng = new Rng(config.seed, "regions");
  const hasWitness = topology === "third_site";
  const members = [
    ...new Array<string>(hasWitness ? rng.between(2, 3) : 3).fill(EAST),
    ...new Array<string>(rng.pick([2, 2, 3])).fill(WEST),
    ...(hasWitness ? [THIRD] : []),
  ];
  const regions = members.length < config.nodes ? [...members, rng.pick([EAST, WEST])] : members;
  const founders = members.length;
  const hasHome = new Rng(config.seed, "home").below(3) > 0;
  const manualFailover = hasHome && topology === "standby_region";
  return withRegionLoss({
    ...config,
    regions,
    hasHome,
    manualFailover,
    nodes: regions.length,
    founders,
    zones: regions.map((_, i) => "abc"[i % 3] ?? NO_ZONE),
    observers: regions.length > founders && rng.below(2) === 0 ? [`n${regions.length}`] : [],
    policy: hasWitness && rng.below(2) === 0 ? "majority" : POLICIES[manualFailover ? "two_eligible" : topology],
    witnesses: regionMask(members, THIRD),
    neverLead: topology === "standby_region" && !manualFailover ? regionMask(members, WEST) : 0,
    preferred: 0,
    anyRules: false,
    // Quorums differ between leaders, so another leader may be able to commit when the current one cannot.
    progress: true,
    // Half of the seeds keep their topology to the end.
    changes: rng.below(2) === 0 ? 0 : config.changes,
    scenes: config.scenes.filter((scene) => hasWitness || scene !== "newest_on_a_witness"),
  });
}

/** Half of the runs that end with a leader then lose its region, instead of the leader alone. */
function withRegionLoss(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "region losses");
  if (config.ending !== "core" || rng.below(2) === 0) return config;
  return { ...config, regionLosses: [rng.pick(REGION_LOSSES)], leaderFaults: [], slowAtTheEnd: 0 };
}

/** The bit mask of the machines in a region. */
export function regionMask(regions: readonly string[], region: string): number {
  return regions.reduce((mask, each, i) => (each === region ? mask | (1 << i) : mask), 0);
}

/** The labels of a machine. */
export function labelsOf({ zones, regions }: SimConfig, index: number): Readonly<Record<string, string>> {
  const labels = labelsIn(zones[index] ?? NO_ZONE);
  const region = regions[index];
  return region === undefined ? labels : { ...labels, [REGION_LABEL]: region };
}

/** Cuts a region off, or kills and restarts it, or both. */
export function drawRegionFaults(config: SimConfig): Action[] {
  const { seed, regions, chaosUs, detectMs } = config;
  if (regions.length === 0) return [];
  const rng = new Rng(seed, "region faults");
  return Array.from({ length: rng.between(0, 2) }, () => {
    const region = rng.pick([EAST, ...new Set(regions)]);
    const at = rng.below(chaosUs);
    const forUs = rng.between(1_000, 6_000 * detectMs);
    const fault = rng.pick(["cut", "killed", "both"] as const);
    return [
      ...(fault === "killed" ? [] : regionCutOff(config, region, at, 2 * forUs)),
      ...(fault === "cut" ? [] : regionKilled(config, region, at + rng.below(forUs), forUs)),
    ];
  }).flat();
}

export function regionCutOff({ regions }: SimConfig, region: string, at: number, forUs: number): Action[] {
  const inside = regionMask(regions, region);
  const outside = (2 ** regions.length - 1) ^ inside;
  return [
    { at, kind: "cut", what: "all", from: inside, to: outside, forUs },
    { at, kind: "cut", what: "all", from: outside, to: inside, forUs },
  ];
}

export function regionKilled({ regions }: SimConfig, region: string, at: number, forUs: number): Action[] {
  return regions.flatMap((each, node): Action[] =>
    each === region ? [{ at, kind: "machine_dies", node, forUs }] : [],
  );
}

/** The requests of a region switch. Faults and refusals interrupt it at any step. */
export function drawRegionSwitch({ seed, hasHome, changes, chaosUs, detectMs }: SimConfig): Action[] {
  if (!hasHome || changes === 0) return [];
  const rng = new Rng(seed, "region switch");
  const at = rng.below(chaosUs);
  const change = { kind: "change", node: LEADER, what: "home", draw: 0, waitMs: detectMs } as const;
  return [
    { ...change, at },
    { ...change, at: Math.min(chaosUs, at + rng.below(8_000 * detectMs)) },
  ];
}
