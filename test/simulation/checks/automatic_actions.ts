/** I19: one fault costs a bounded number of disruptive actions, and a crashed leader is still replaced in time. */
import { satisfiedAll } from "../../../src/core/quorum/policy.js";
import { statusOf } from "../../../src/core/status/status.js";
import type { RecurringFault } from "../schedule/config.js";
import type { Machine } from "../world/machine.js";
import { endFault, RENEW_US, renewFault } from "../world/recurring_faults.js";
import type { World } from "../world/world.js";
import { describeMachine, isSettled, leaderOf, waitForConvergence } from "./convergence.js";
import { assertTimelyFailover, waitForSteadyState } from "./failover_time.js";
import { canVote, mustElectLeader } from "./sufficient_sets.js";

const MINUTE_US = 60_000_000;
/** The clients reach a new leader after this time. */
const RECONNECT_US = 2_000_000;
/** The documented backoffs of 1 and 4 minutes allow actions at 0, 1 and 5 minutes. */
const DURATIONS = [
  { us: 2 * MINUTE_US, actions: 2 },
  { us: 2 * MINUTE_US, actions: 2 },
  { us: 2 * MINUTE_US, actions: 2 },
  { us: 6 * MINUTE_US, actions: 3 },
] as const;

/** The leader changes that each fault justifies, if the backoff is not the limit. */
const LEADER_CHANGES: Partial<Record<RecurringFault, number>> = {
  all_refuse: 0,
  all_disks_full: 0,
  all_lose_shared_memory: 1,
  // The fault begins with a crash.
  no_transaction_ids: 1,
  standby_loses_wal: 0,
  standby_fails_logins: 0,
};

export function assertFewActions(world: World, fault: RecurringFault, boundUs: number): void {
  const { machines } = world;
  waitForSteadyState(world, machines);
  const first = leaderOf(machines);
  const standby = first === undefined ? undefined : dispensableStandby(world, first);
  if (first === undefined || standby === undefined || !isSettled(machines)) return;
  const duration = world.rng("recurring fault").pick(DURATIONS);
  const before = countActions(world);
  world.log(`--- a recurring fault: ${fault}`);
  const isReported = runFault(world, fault, standby, duration.us);
  const after = countActions(world);
  const limits = {
    leaders: LEADER_CHANGES[fault] ?? duration.actions,
    // A stop of the listener precedes each attempt to start it, and follows the last.
    listeners: fault === "standby_fails_logins" ? duration.actions + 1 : Number.POSITIVE_INFINITY,
    clones: fault === "standby_loses_wal" ? duration.actions : Number.POSITIVE_INFINITY,
  };
  const states = () => machines.map(describeMachine).join("; ");
  for (const kind of ["leaders", "listeners", "clones"] as const)
    if (after[kind] - before[kind] > limits[kind])
      world.violate("I19", `${fault} caused ${after[kind] - before[kind]} actions (${kind}): ${states()}`);
  if (LEADER_CHANGES[fault] !== undefined && !admitsClients(leaderOf(machines), fault))
    world.violate("I19", `no leader accepts clients during ${fault}: ${states()}`);
  if (isReported) world.mark(`suspension_reported ${fault}`);
  world.mark(`few_actions ${fault}`);
  endFault(world);
  // Any backoff that remains must not delay the replacement of a crashed leader.
  if (waitForConvergence(world, machines, boundUs)) assertTimelyFailover(world, machines, "host_crashes");
}

/** @returns whether a node has reported a suspended action. */
function runFault(world: World, fault: RecurringFault, standby: Machine, forUs: number): boolean {
  let isReported = false;
  for (let tick = 0; tick * RENEW_US < forUs; tick++) {
    const leader = leaderOf(world.machines);
    const establishedUs = world.checker.established.get(leader?.postgres.primary ?? 0n)?.atUs ?? world.nowUs;
    const loaded = tick === 0 || world.nowUs - establishedUs >= RECONNECT_US ? leader : undefined;
    renewFault(world, fault, { loaded, standby, hasBegun: tick > 0 });
    if (tick % 8 === 0) world.clients.write((machine) => machine === loaded);
    world.run(world.nowUs + RENEW_US);
    isReported ||= world.machines.some(
      ({ loop }) => loop !== null && statusOf(loop.state).problems?.some(({ code }) => code === "action_suspended"),
    );
  }
  return isReported;
}

function admitsClients(leader: Machine | undefined, fault: RecurringFault): boolean {
  return leader !== undefined && (fault === "all_refuse" || !leader.postgres.probes.refusesClients);
}

/** A streaming standby without which the other machines can commit and elect. */
export function dispensableStandby(world: World, leader: Machine): Machine | undefined {
  const rulesets = leader.loop?.state.volatile.leading?.effectiveRulesets ?? [];
  return world.machines.find((machine) => {
    const others = world.machines.filter((other) => other !== machine);
    const streams = machine.loop?.state.volatile.postgres.streaming === true;
    const copies = new Set(others.filter(canVote).map(({ id }) => id));
    const isSpare = mustElectLeader(world, others) && satisfiedAll(rulesets, leader.id, copies);
    return machine !== leader && !machine.witness && streams && isSpare;
  });
}

function countActions({ checker, marks }: World) {
  return {
    leaders: checker.established.size,
    listeners: marks.get("listener_stopped") ?? 0,
    clones: marks.get("swapped") ?? 0,
  };
}
