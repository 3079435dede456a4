/** The last phase of a run: repairs some machines and checks liveness. */

import type { Machine } from "../world/machine.js";
import { powerOffFormerHosts } from "../world/moves.js";
import type { World } from "../world/world.js";
import { assertFewActions } from "./automatic_actions.js";
import { waitForSettings } from "./cluster_settings.js";
import { waitForConvergence, waitForVerdict } from "./convergence.js";
import { assertTimelyFailover } from "./failover_time.js";
import { assertRegionLoss } from "./region_loss.js";
import { assertFewTerms, staySlow } from "./slow_hosts.js";
import { assertRiddenOut } from "./transient_faults.js";
import { assertWalLoss } from "./wal_loss.js";

/**
 * Recovery time limit, in failure detection timeouts. Allows for a clone, initdb, or a coordinator's longest backoff.
 */
const BOUND_DETECTS = 200;
const BOUND_US = 300_000_000;

function boundUsOf({ config }: World): number {
  return Math.max(1, config.slowAtTheEnd) * (BOUND_US + BOUND_DETECTS * config.detectMs * 1000);
}

/** Repairs these machines and permanently partitions them from the others. */
function heal(world: World, core: readonly Machine[]): void {
  powerOffFormerHosts(world);
  world.assessments.repair();
  world.network.partition(core.reduce((mask, m) => mask | (1 << m.index), 0));
  for (const machine of world.machines)
    machine.postgres.replication.timeOut((other) => core.includes(machine) !== core.includes(other));
  for (const machine of world.machines) {
    machine.effectsLeft = -1;
    if (!core.includes(machine)) {
      // Freeze the other machines in their current state.
      machine.endSidecar();
      machine.powered = false;
      machine.postgres.pausedUntilUs = Number.MAX_SAFE_INTEGER / 2;
      continue;
    }
    machine.slowUntilUs = 0;
    if (world.config.slowAtTheEnd > 0) staySlow(machine);
    machine.diskHangsUntilUs = 0;
    machine.storageHangsUntilUs = 0;
    machine.postgres.probes.refusesUntilUs = 0;
    machine.diskFailsUntilUs = 0;
    machine.startFailsUntilUs = 0;
    machine.postgres.stalledUntilUs = 0;
    machine.thaw();
    // All sidecars must end up with the same configuration.
    if (machine.loop !== null && machine.loop.state.config.timings.detectMs !== world.detectMs) machine.endSidecar();
    machine.powerOn();
  }
}

/**
 * I9: once the core is repaired, a leader is established, writes are acknowledged, the others follow, and elections
 * stop.
 */
export function assertProgress(world: World, core: readonly Machine[]): void {
  world.log(`--- healed: ${core.map((m) => m.id).join(", ")}; the others are frozen`);
  heal(world, core);
  const boundUs = boundUsOf(world);
  if (!waitForConvergence(world, core, boundUs)) return;
  world.mark("progress_after_healing");
  if (world.settings.enabled && !waitForSettings(world, core, boundUs)) return;
  // The following checks each measure the effect of a single fault.
  world.settings.cancelCrashes();
  if (world.config.slowAtTheEnd > 0) assertFewTerms(world, core);
  const [walLoss] = world.config.walLosses;
  if (walLoss !== undefined && !world.settings.enabled && world.machines.every((m) => !m.damaged))
    return healAll(world, core, boundUs) ? assertWalLoss(world, walLoss, boundUs) : undefined;
  const [recurring] = world.config.recurringFaults;
  if (recurring !== undefined)
    return healAll(world, core, boundUs) ? assertFewActions(world, recurring, boundUs) : undefined;
  const [transient] = world.config.transientFaults;
  if (transient !== undefined) return healAll(world, core, boundUs) ? assertRiddenOut(world, transient) : undefined;
  const [fault] = world.config.leaderFaults;
  if (fault !== undefined && healAll(world, core, boundUs)) assertTimelyFailover(world, world.machines, fault);
  const [loss] = world.config.regionLosses;
  if (loss !== undefined && !world.settings.enabled && healAll(world, core, boundUs))
    assertRegionLoss(world, loss, boundUs);
}

/**
 * Restarts the frozen machines, because a core often cannot lose another node. Returns whether the cluster converged.
 */
function healAll(world: World, core: readonly Machine[], boundUs: number): boolean {
  const { machines } = world;
  if (core.length === machines.length) return true;
  world.log("--- all nodes are healed");
  for (const machine of machines) if (!core.includes(machine)) machine.postgres.kill("power");
  heal(world, machines);
  return waitForConvergence(world, machines, boundUs);
}

/** The converse of I9: too few machines never acknowledge a new write. */
export function assertNoCommits(world: World, few: readonly Machine[]): void {
  world.log(`--- only ${few.map((m) => m.id).join(", ")} are healed: too few`);
  heal(world, few);
  const detectUs = world.config.detectMs * 1000;
  // Wait for the longest delay, so that messages in flight can arrive.
  world.run(world.nowUs + 2 * world.config.spikeUs);
  const writes: number[] = [];
  for (let i = 0; i < 8; i++) {
    writes.push(world.clients.write((m) => few.includes(m)));
    world.run(world.nowUs + detectUs);
  }
  if (writes.some((write) => world.clients.ledger[write] === "acknowledged"))
    world.violate("I9", `${few.map((m) => m.id).join(", ")} acknowledged a write without a quorum`);
  world.mark("silence_without_a_core");
  waitForVerdict(world, few, boundUsOf(world));
}

/** Repairs machines that need not elect a leader. They must report why they do not. */
export function assertVerdict(world: World, set: readonly Machine[]): void {
  world.log(`--- healed without a possible candidate: ${set.map((m) => m.id).join(", ")}`);
  heal(world, set);
  waitForVerdict(world, set, boundUsOf(world));
}
