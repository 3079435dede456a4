import { Rng } from "../sim/world/prng.js";
import type { Act } from "./act.js";
import { type Blow, drawBlow } from "./failovers.js";

export interface Planned {
  readonly act: Act;
  readonly blow: Blow;
  readonly rng: Rng;
}

/**
 * Orders the scenarios by the seed, and assigns each a fault. Every scenario has its own generator, so a subset keeps
 * its order, faults and random values.
 */
export function planYear(acts: readonly Act[], seed: number): readonly Planned[] {
  const drawn = acts.map((act) => ({ act, day: new Rng(seed, `day of ${act.name}`).next() }));
  drawn.sort((a, b) => a.day - b.day || (a.act.name < b.act.name ? -1 : 1));
  return drawn.map(({ act }) => ({
    act,
    blow: drawBlow(new Rng(seed, `failover after ${act.name}`)),
    rng: new Rng(seed, act.name),
  }));
}
