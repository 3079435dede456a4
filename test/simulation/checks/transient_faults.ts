/** I21: a disturbance below the stated limits starts no term, ends no session and causes no clone. */
import { blocks, sufficesForAny } from "../../../src/core/quorum/sufficiency.js";
import { type TransientFault, UNSUPERVISED_FAULTS } from "../schedule/config.js";
import type { Machine } from "../world/machine.js";
import type { Rng } from "../world/prng.js";
import type { World } from "../world/world.js";
import { dispensableStandby } from "./automatic_actions.js";
import { describeMachine, isSettled, leaderOf } from "./convergence.js";
import { FOREVER_US, waitForSteadyState } from "./failover_time.js";

const SECOND_US = 1_000_000;
const TICK_US = 250_000;
/** Stands for "any length": longer than every timeout of a leader or follower, in failure detection timeouts. */
const UNLIMITED_DETECTS = 25;
/** Replication waits for a retransmission or for its timeout of 5 s, and then for the first status update. */
const RESUME_US = 7 * SECOND_US;

/** From the documentation, and not from the core, so that a shorter tolerance is a violation. */
function limitUs(fault: TransientFault, detectUs: number, unsupervisedUs: number): number {
  const suspendLimitUs = 4 * detectUs;
  switch (fault) {
    case "network_outage":
    case "standbys_pause":
    case "slow_state_write":
      return suspendLimitUs - SECOND_US;
    case "leader_cut_off":
    case "leader_pauses":
      return Math.floor((2 * detectUs) / 3);
    case "leader_sidecar_stalls":
    case "leader_sidecar_killed":
    case "follower_sidecar_stalls":
    case "follower_sidecar_killed":
      return suspendLimitUs / 2;
    case "paused_quorum_loss":
    case "single_node_stalls":
    case "all_sidecars_dead":
    case "grpc_blocked":
      return UNLIMITED_DETECTS * detectUs;
    case "long_leader_stall":
    case "long_leader_death":
      return Math.min(UNLIMITED_DETECTS * detectUs, unsupervisedUs - detectUs);
  }
}

export function assertRiddenOut(world: World, fault: TransientFault): void {
  const { machines } = world;
  waitForSteadyState(world, machines);
  const leader = leaderOf(machines);
  if (leader === undefined || !isSettled(machines)) return;
  if (fault === "single_node_stalls" && needsLease(leader)) return;
  const rng = world.rng("transient fault");
  const detectUs = world.detectMs * 1000;
  const maxUs = limitUs(fault, detectUs, leader.timings().unsupervisedMs * 1000);
  world.network.hasBackoff = true;
  world.adminRequests.stopResuming();
  if ((fault === "network_outage" || fault === "standbys_pause") && rng.below(3) === 0) loseStandby(leader);
  const workload = new Workload(leader, fault);
  // A leader that has a lease ignores this.
  leader.deliver({ kind: "successor_reported", by: "a proxy" });
  for (let rounds = maxUs > 4 * detectUs ? 1 : rng.between(1, 3); rounds > 0; rounds--) {
    if (fault === "paused_quorum_loss" || fault === "slow_state_write") setPause(leader, true);
    workload.run(detectUs / 2 + rng.below(detectUs));
    const forUs = rng.below(2) === 0 ? maxUs : rng.between(1, maxUs);
    world.log(`--- a transient fault: ${fault} for ${Math.round(forUs / 1000)} ms`);
    disturb(leader, fault, forUs, rng);
    if (UNSUPERVISED_FAULTS.some((each) => each === fault)) workload.runWithoutSuspension(forUs);
    else workload.run(forUs);
    workload.awaitWrite();
  }
  workload.run(2 * detectUs);
  workload.awaitStandbys();
  world.mark(`ridden_out ${fault}`);
}

function needsLease({ id, loop }: Machine): boolean {
  return loop?.state.volatile.leading?.effectiveRulesets.some((ruleset) => !blocks(ruleset, new Set([id]))) === true;
}

function loseStandby(leader: Machine): void {
  const { world } = leader;
  const standby = dispensableStandby(world, leader);
  if (standby === undefined) return;
  standby.crashMachine(FOREVER_US);
  for (const { postgres } of world.machines) postgres.replication.timeOut((other) => other === standby);
  world.run(world.nowUs + RESUME_US + 2 * world.detectMs * 1000);
  world.mark("transient_with_a_standby_down");
}

function setPause(leader: Machine, paused: boolean): void {
  leader.deliver({ kind: "set_pause", call: "maintenance", paused });
}

function disturb(leader: Machine, fault: TransientFault, forUs: number, rng: Rng): void {
  const { world } = leader;
  const followers = world.machines.filter((m) => m !== leader && m.loop !== null);
  const anyFollower = () => (followers.length === 0 ? undefined : rng.pick(followers));
  switch (fault) {
    case "network_outage":
      return isolate(world.machines, forUs);
    case "paused_quorum_loss":
      return isolate(rng.pick([world.machines, [leader]]), forUs);
    case "standbys_pause":
      return pauseHosts(followers, forUs, rng);
    case "leader_cut_off":
      return isolate([leader], forUs);
    case "leader_pauses":
      return pauseHosts([leader], forUs, rng);
    case "leader_sidecar_stalls":
    case "single_node_stalls":
    case "long_leader_stall":
      return leader.pauseSidecar(forUs);
    case "leader_sidecar_killed":
    case "long_leader_death":
      return leader.crashSidecar(forUs);
    case "all_sidecars_dead":
      return killSidecars(leader, forUs, rng);
    case "grpc_blocked":
      return isolate(world.machines, forUs, "sidecars");
    case "follower_sidecar_stalls":
      return anyFollower()?.pauseSidecar(forUs);
    case "follower_sidecar_killed":
      return anyFollower()?.crashSidecar(forUs);
    case "slow_state_write":
      leader.stateFileHangsUntilUs = world.nowUs + forUs;
      return setPause(leader, false);
  }
}

/**
 * They return in any order, within the time for which followers tolerate an unsupervised primary. Witnesses and relayed
 * standbys need theirs to stream. Sometimes one other follower keeps its sidecar, if it cannot elect a leader.
 */
function killSidecars(leader: Machine, forUs: number, rng: Rng): void {
  const { machines, detectMs } = leader.world;
  const rulesets = leader.loop?.state.volatile.leading?.effectiveRulesets ?? [];
  const needed = machines.filter((m) => m.witness || m.postgres.replication.followed()?.isRelayed === true);
  const canElect = (some: readonly Machine[]) => sufficesForAny(rulesets, new Set(some.map(({ id }) => id)));
  const more = [...needed, rng.pick(machines)].filter((m) => m !== leader);
  const survivors = canElect(more) ? needed : more;
  if (canElect(survivors)) return;
  for (const machine of machines)
    if (!survivors.includes(machine)) machine.crashSidecar(forUs + rng.below(2_000 * detectMs));
}

function isolate(machines: readonly Machine[], forUs: number, what: "all" | "sidecars" = "all"): void {
  for (const { world, index } of machines) {
    const all = 2 ** world.machines.length - 1;
    const cut = (by: 1 | -1) => {
      world.network.cut(what, 1 << index, all, by);
      world.network.cut(what, all, 1 << index, by);
    };
    cut(1);
    world.after(forUs, () => cut(-1));
  }
}

/** A hypervisor either queues or drops the packets for a paused machine. */
function pauseHosts(machines: readonly Machine[], forUs: number, rng: Rng): void {
  if (rng.below(2) === 0) isolate(machines, forUs);
  for (const machine of machines) machine.freeze(forUs);
}

/** Writes to the leader, and checks that the nodes which served clients at the start are not disrupted. */
class Workload {
  private readonly world: World;
  private readonly serving: readonly Machine[];
  /** A node that left the cluster in an earlier term can still be streaming, but the leader may disconnect it. */
  private readonly followers: readonly Machine[];
  private readonly before: ReadonlyMap<Machine, ReturnType<typeof countersOf>>;
  private write = -1;

  constructor(
    private readonly leader: Machine,
    private readonly fault: TransientFault,
  ) {
    this.world = leader.world;
    this.serving = this.world.machines.filter(
      (m) => m === leader || (m.postgres.replication.streams && m.postgres.clientAccess === "open" && !m.witness),
    );
    const { term } = countersOf(leader);
    this.followers = this.serving.filter((m) => m !== leader && m.postgres.replication.followed()?.term === term);
    this.before = new Map(this.serving.map((machine) => [machine, countersOf(machine)]));
  }

  run(forUs: number, isDone: () => boolean = () => false): void {
    const { world } = this;
    const untilUs = world.nowUs + forUs;
    while (world.nowUs < untilUs && !isDone()) {
      if (world.clients.ledger[this.write] !== "waiting") this.write = world.clients.write((m) => m === this.leader);
      for (const { postgres } of world.machines) postgres.replication.checkTimeout();
      world.run(Math.min(untilUs, world.nowUs + TICK_US));
      this.check();
    }
  }

  runWithoutSuspension(forUs: number): void {
    const { suspension } = this.leader.postgres;
    const { count } = suspension;
    const untilUs = this.world.nowUs + forUs;
    this.awaitWrite();
    this.run(untilUs - this.world.nowUs);
    if (suspension.count !== count) this.violate("the primary was suspended");
  }

  awaitWrite(): void {
    const write = this.world.clients.write((m) => m === this.leader);
    this.waitFor("writes did not resume", () => this.world.clients.ledger[write] === "acknowledged");
  }

  awaitStandbys(): void {
    // PostgreSQL starts no walreceiver before it has replayed its WAL.
    const isBack = ({ postgres }: Machine) => postgres.replication.streams || !postgres.replayedAll;
    this.waitFor("a standby does not stream", () => this.followers.every(isBack));
  }

  private waitFor(otherwise: string, isDone: () => boolean): void {
    const replayUs = Math.max(...this.serving.map(({ postgres }) => postgres.replayUsUpTo(postgres.flushed)));
    this.run(RESUME_US + replayUs, isDone);
    if (!isDone()) this.violate(otherwise);
  }

  private check(): void {
    for (const [machine, before] of this.before) {
      const { term, epoch, terminations } = countersOf(machine);
      if (term !== before.term) this.violate(`${machine.id} promised term ${term}`);
      if (epoch !== before.epoch) this.violate(`PostgreSQL on ${machine.id} was killed`);
      if (terminations !== before.terminations) this.violate(`the sessions on ${machine.id} were terminated`);
      if (machine.loop?.state.volatile.postgres.clone != null) this.violate(`${machine.id} started a clone`);
    }
  }

  private violate(what: string): never {
    return this.world.violate(
      "I21",
      `${what} after ${this.fault}: ${this.world.machines.map(describeMachine).join("; ")}`,
    );
  }
}

function countersOf(machine: Machine) {
  const { epoch, sessionTerminations: terminations } = machine.postgres;
  return { term: machine.durable().promise.term, epoch, terminations };
}
