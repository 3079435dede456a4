import { lateMaxMs, leaseTimings } from "../../../src/core/lease_bounds.js";
import type { Machine } from "../world/machine.js";
import type { World } from "../world/world.js";
import { mustSucceed } from "./core.js";
import { comesToRest, highestTerm, leaderOf, lineOf } from "./rest.js";

/** For one cause. */
const TERMS_MAX = 3n;
/** The next leader is there within so many detection times, and this time for machines that are as quick as usual. */
const BOUND_DETECTS = 60;
const BOUND_US = 2_000_000;

/** Its disk and its processor are slow for good: how slow is drawn for each machine. */
export function staySlow(machine: Machine): void {
  const { slowAtTheEnd } = machine.world.config;
  machine.slowUntilUs = Number.POSITIVE_INFINITY;
  machine.slowFactor = machine.rng.between(1, slowAtTheEnd);
  hiccup(machine);
}

/**
 * Others take the processor away now and then. Two nodes that stand still one after the other must not use up a lease: no
 * leader could keep it.
 */
function hiccup(machine: Machine): void {
  const { world, rng } = machine;
  const { detectMs } = world;
  const { leases } = world.config;
  const mostMs = (leases ? lateMaxMs(leaseTimings(detectMs)) : detectMs) / 2;
  world.after(rng.between(detectMs * 250, detectMs * 2000), () => {
    machine.pauseSidecar(rng.below(Math.floor(mostMs * 1000)));
    hiccup(machine);
  });
}

/**
 * I11: nodes that are merely slow have the next leader soon, and after few terms. The leader's Postgres dies, which is one
 * cause, and all else is well.
 */
export function demandFewTerms(world: World, core: readonly Machine[]): void {
  const leader = leaderOf(core);
  if (leader === undefined || !mustSucceed(world, core)) return;
  const before = highestTerm(core);
  world.say(`--- ${leader.id} loses its Postgres, and all are slow`);
  leader.postgres.killPostmaster();
  const boundUs = BOUND_DETECTS * world.detectMs * 1000 + BOUND_US * world.config.slowAtTheEnd;
  if (!comesToRest(world, core, boundUs)) return;
  // Slow clones may take minutes to come to rest. An election after a long tenure has another cause.
  const lasting = [...world.checker.tenureUs].find(
    ([term, us]) => term > before && us > BOUND_DETECTS * world.detectMs * 1000,
  );
  const terms = (lasting?.[0] ?? highestTerm(core)) - before;
  if (terms > TERMS_MAX) world.violate("I11", `${terms} terms for one cause: ${core.map((m) => lineOf(m)).join("; ")}`);
  world.mark("led_while_slow");
}
