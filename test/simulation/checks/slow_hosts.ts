import { leaseTimings, maxGrantDelayMs } from "../../../src/core/lease_bounds.js";
import type { Machine } from "../world/machine.js";
import type { World } from "../world/world.js";
import { describeMachine, highestTerm, leaderOf, waitForConvergence } from "./convergence.js";
import { mustElectLeader } from "./sufficient_sets.js";

/** Coordinators that start together may outbid each other before any node is promoted. */
const TERMS_MAX = 3n;
/** A new leader must be established within this many failure detection timeouts, plus `BOUND_US` times the slowdown. */
const BOUND_DETECTS = 60;
const BOUND_US = 2_000_000;

/** Slows the machine's disk and CPU permanently, by a random factor. */
export function staySlow(machine: Machine): void {
  const { slowAtTheEnd } = machine.world.config;
  machine.slowUntilUs = Number.POSITIVE_INFINITY;
  machine.slowFactor = machine.rng.between(1, slowAtTheEnd);
  scheduleStall(machine);
}

/**
 * Stalls the sidecar periodically, as CPU contention does. Consecutive stalls of two nodes must be shorter than a
 * lease, or no leader could keep one.
 */
function scheduleStall(machine: Machine): void {
  const { world, rng } = machine;
  const { detectMs } = world;
  const { leases } = world.config;
  const maxStallMs = (leases ? maxGrantDelayMs(leaseTimings(detectMs)) : detectMs) / 2;
  world.after(rng.between(detectMs * 250, detectMs * 2000), () => {
    const stallUs = rng.below(Math.floor(maxStallMs * 1000));
    // Overlapping stalls would exceed the limit.
    if (!machine.isSidecarPaused) machine.pauseSidecar(stallUs);
    scheduleStall(machine);
  });
}

/**
 * I11: when the leader's PostgreSQL crashes and the nodes are slow but healthy, they elect a leader soon and with one
 * promotion.
 */
export function assertFewTerms(world: World, core: readonly Machine[]): void {
  const leader = leaderOf(core);
  if (leader === undefined || !mustElectLeader(world, core)) return;
  const before = highestTerm(core);
  world.log(`--- ${leader.id} loses PostgreSQL while all hosts are slow`);
  leader.postgres.killPostmaster();
  const boundUs = BOUND_DETECTS * world.detectMs * 1000 + BOUND_US * world.config.slowAtTheEnd;
  if (!waitForConvergence(world, core, boundUs)) return;
  // Slow clones can delay convergence by minutes. An election after a long tenure has a different cause.
  const lasting = [...world.checker.tenureUs].find(
    ([term, us]) => term > before && us > BOUND_DETECTS * world.detectMs * 1000,
  );
  const terms = (lasting?.[0] ?? highestTerm(core)) - before;
  const promotions = [...world.checker.promotionsBegun].filter(
    (term) => term > before && term <= before + terms,
  ).length;
  if (promotions > 1 || terms > TERMS_MAX) {
    const nodes = core.map((m) => describeMachine(m)).join("; ");
    world.violate("I11", `a single failure took ${promotions} promotions in ${terms} terms: ${nodes}`);
  }
  world.mark("led_while_slow");
}
