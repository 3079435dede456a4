import { isSettled } from "../checks/convergence.js";
import { assertNoCommits, assertProgress, assertVerdict } from "../checks/liveness.js";
import { chooseCore, chooseStranded, chooseTooFew, isIntact } from "../checks/sufficient_sets.js";
import { Violation } from "../checks/violation.js";
import type { Action } from "../schedule/action.js";
import type { SimConfig } from "../schedule/config.js";
import { drawConfig } from "../schedule/config.js";
import { plan } from "../schedule/faults.js";
import { drawSchedule } from "../schedule/schedule.js";
import { assertNotAdopted, mayPrimaryLead, startUnmanagedCluster } from "../world/adoption.js";
import { withoutAmbientClocks } from "../world/determinism_guard.js";
import { World } from "../world/world.js";

export interface SeedOutcome {
  readonly seed: number;
  readonly events: number;
  readonly virtualUs: number;
  readonly marks: ReadonlyMap<string, number>;
  readonly hash: string;
  readonly violation: { readonly invariant: string; readonly what: string; readonly atUs: number } | null;
  readonly trace: readonly string[];
}

export interface SeedOptions {
  readonly config?: SimConfig;
  readonly schedule?: readonly Action[];
  readonly tracing?: boolean;
  readonly recorderOf?: World["recorderOf"];
  /** Called before the first event. */
  readonly prepare?: (world: World) => void;
}

/**
 * Runs one seed: the scheduled faults, then the liveness checks. The seed, configuration and schedule determine the
 * result.
 */
export function runSeed(seed: number, options: SeedOptions = {}): SeedOutcome {
  const config = options.config ?? drawConfig(seed);
  const schedule = options.schedule ?? drawSchedule(config);
  const world = new World(config, options.tracing ?? false);
  if (options.recorderOf !== undefined) world.recorderOf = options.recorderOf;
  options.prepare?.(world);
  let violation: SeedOutcome["violation"] = null;
  withoutAmbientClocks(() => {
    try {
      play(world, schedule);
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      violation = { invariant: error.invariant, what: error.what, atUs: error.atUs };
    }
  });
  const { events, nowUs, marks } = world;
  return { seed, events, virtualUs: nowUs, marks, hash: world.traceHash(), violation, trace: world.trace ?? [] };
}

/** Time limit for a bootstrap without faults. */
const BOOTSTRAP_US = 20_000_000;

function play(world: World, schedule: readonly Action[]): void {
  let chaos = true;
  const { founded, adopted, detectMs, chaosUs, ending } = world.config;
  world.settings.enabled = schedule.some(({ kind }) => kind === "settings");
  if (adopted) startUnmanagedCluster(world);
  for (const machine of world.machines)
    world.after(founded ? 0 : machine.rng.below(detectMs * 500), () => machine.startSidecar());
  if (founded) {
    world.network.faultsDisabled = true;
    world.isAccelerated = true;
    world.run(BOOTSTRAP_US, () => isSettled(world.machines));
    world.network.faultsDisabled = false;
    world.isAccelerated = false;
  }
  world.log("--- the faults begin");
  world.chaosFromUs = world.nowUs;
  const before = world.checker.established.size;
  plan(world, schedule, () => chaos);
  world.run(world.nowUs + chaosUs);
  chaos = false;
  world.adminRequests.resume();
  if (before === 0 && world.checker.established.size > 0) world.mark("bootstrapped_during_faults");
  if (adopted && !mayPrimaryLead(world)) return assertNotAdopted(world);
  if (ending === "too_few") {
    const stranded = chooseStranded(world);
    if (stranded !== null) {
      world.mark("no_candidate_left");
      return assertVerdict(world, stranded);
    }
    const few = chooseTooFew(world);
    if (few !== null) assertNoCommits(world, few);
    return;
  }
  // Without permanent damage, all machines together must recover from any state.
  const core = chooseCore(world) ?? (isIntact(world, world.machines) ? world.machines : null);
  if (core !== null) return assertProgress(world, core);
  world.mark("no_core_left");
  assertVerdict(world, world.machines);
}
