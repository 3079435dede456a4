import { Rng } from "../../simulation/world/prng.js";
import { drawFault, type LeaderFault } from "./failovers.js";
import type { Scenario } from "./scenario.js";

export interface PlannedScenario {
  readonly scenario: Scenario;
  readonly fault: LeaderFault;
  readonly rng: Rng;
}

/**
 * Orders the scenarios by the seed, and assigns each a fault. Every scenario has its own generator, so a subset keeps
 * its order, faults and random values.
 */
export function planYear(scenarios: readonly Scenario[], seed: number): readonly PlannedScenario[] {
  const drawn = scenarios.map((scenario) => ({ scenario, day: new Rng(seed, `day of ${scenario.name}`).next() }));
  drawn.sort((a, b) => a.day - b.day || (a.scenario.name < b.scenario.name ? -1 : 1));
  return drawn.map(({ scenario }) => ({
    scenario,
    fault: drawFault(new Rng(seed, `failover after ${scenario.name}`)),
    rng: new Rng(seed, scenario.name),
  }));
}
