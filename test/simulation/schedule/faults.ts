import type { RestartRecord } from "../../../src/core/messages/postgres_facts.js";
import { detachStageOf } from "../../../src/core/sidecar_restart/detach.js";
import { restartRecordOf } from "../../../src/core/sidecar_restart/restart_record.js";
import type { State } from "../../../src/core/state/state.js";
import { mustFenceWithinMs } from "../../../src/core/term/lease_deadlines.js";
import { requestDeletion } from "../world/deletions.js";
import type { Machine } from "../world/machine.js";
import { moveNode } from "../world/moves.js";
import { reportDiskSpace } from "../world/recurring_faults.js";
import { sendFromUnknownNode } from "../world/unknown_node.js";
import type { World } from "../world/world.js";
import type { Action } from "./action.js";
import { LEADER } from "./action.js";

/** How often a restarting sidecar checks whether the core allows it to exit. */
const EXIT_POLL_US = 5_000;

/** Schedules every action. */
export function plan(world: World, schedule: readonly Action[], active: () => boolean): void {
  for (const action of schedule) {
    if (action.kind === "restored") planSnapshot(world, action.node, action.at / 2);
    world.after(action.at, () => {
      if (!active()) return;
      if ((ENDS_A_SIDECAR.has(action.kind) || "crash" in action) && hasUndetectedRevert(world)) {
        world.mark("left_out_while_remembering");
        return;
      }
      world.mark(`action ${action.kind}`);
      apply(world, action);
    });
  }
}

/**
 * A snapshot restore is detectable only from the in-memory state of the other nodes
 * (design/rejoining.md#restored-and-foreign-data). These actions are therefore skipped until the restored node
 * has persisted that it was restored.
 */
const ENDS_A_SIDECAR: ReadonlySet<string> = new Set([
  ...[
    "machine_dies",
    "sidecar_dies",
    "sidecar_leaves",
    "dies_at_effect",
    "shutdown",
    "all_die",
    "disk_fails",
    "disk_hangs",
    "storage_hangs",
    "restored",
  ],
  ...["data_lost", "wiped", "state_torn"],
]);

function hasUndetectedRevert(world: World): boolean {
  return world.machines.some((m) => !hasRecoveredPromise(m));
}

/** Whether a restored node has recovered the promise that it lost. */
function hasRecoveredPromise({ lostPromise, disk }: Machine): boolean {
  if (lostPromise === null) return true;
  return (
    disk?.promises.some((p) => p.term === lostPromise.term && p.sidecarStart === lostPromise.sidecarStart) === true
  );
}

/** Whether a restored machine has regained its vote. */
export function hasCaughtUp(machine: Machine): boolean {
  return machine.lostPromise === null || (hasRecoveredPromise(machine) && machine.disk?.nonVoter === false);
}

function planSnapshot(world: World, node: number, at: number): void {
  world.after(at, () => {
    const machine = world.machine(node === LEADER ? currentLeader(world) : node);
    machine.takeSnapshot();
  });
}

function restore(world: World, machine: Machine, forUs: number): void {
  const { disk, snapshot } = machine;
  const { persistFails } = world.config;
  if (snapshot === null || disk === null || persistFails > 0 || world.machines.some((m) => m.damaged)) return;
  const last = disk.promises.at(-1);
  // All other nodes must be running and must have observed the promise that will be lost.
  const isDetectable = world.machines.every((m) => {
    if (m === machine) return true;
    const known = m.loop?.state.volatile.peers[machine.id];
    return (
      m.effectsLeft < 0 &&
      known?.seen != null &&
      known.seen.term === last?.term &&
      known.seen.sidecarStart === last.sidecarStart
    );
  });
  if (!isDetectable || last === undefined || snapshot.disk.promise.term >= disk.promise.term) return;
  world.mark("damage restored");
  machine.damaged = true;
  machine.lostPromise = last;
  machine.crashMachine(forUs);
  if (machine.postgres.flushed !== null)
    machine.destroyedWal.push({ incarnation: disk.incarnation, tip: machine.postgres.flushed });
  machine.disk = snapshot.disk;
  machine.storedPositions = snapshot.positions;
  machine.postgres.restore(snapshot.flushed);
  world.promises.resetAfterRevert(machine);
}

function apply(world: World, action: Action): void {
  switch (action.kind) {
    case "write":
      world.clients.write();
      return;
    case "read":
      world.clients.read();
      return;
    case "cancel":
      world.clients.cancel();
      return;
    case "change":
      world.operators.requestChange(world.machine(action.node === LEADER ? currentLeader(world) : action.node), action);
      return;
    case "admin_request":
      world.adminRequests.send(world.machine(action.node === LEADER ? currentLeader(world) : action.node), action);
      return;
    case "restore":
      return world.restores.perform(world.machine(action.node === LEADER ? currentLeader(world) : action.node), action);
    case "settings":
      return world.settings.perform(world.machine(action.node === LEADER ? currentLeader(world) : action.node), action);
    case "stranger":
      return sendFromUnknownNode(
        world.machine(action.node === LEADER ? currentLeader(world) : action.node),
        action.draw,
      );
    case "cut": {
      const { what, forUs } = action;
      const from = resolveMask(world, action.from);
      const to = resolveMask(world, action.to);
      world.log(`cut ${what} ${formatMask(world, from)} -> ${formatMask(world, to)} for ${ms(forUs)}`);
      world.network.cut(what, from, to, 1);
      world.after(forUs, () => {
        if (!world.network.faultsDisabled) world.network.cut(what, from, to, -1);
      });
      return;
    }
    case "clog": {
      const from = resolveMask(world, action.from);
      world.log(`clog ${formatMask(world, from)} -> ${formatMask(world, action.to)} for ${ms(action.forUs)}`);
      world.network.clog(from, action.to, action.forUs);
      return;
    }
    case "names_lost":
      world.log(`names do not resolve for ${ms(action.forUs)}`);
      return world.network.failDns(action.forUs);
    case "all_die":
      for (const machine of world.machines) {
        const us = machine.rng.below(action.spreadUs + 1);
        machine.crashMachine(action.forUs + us);
      }
      return;
    default:
      applyTo(world, world.machine(action.node === LEADER ? currentLeader(world) : action.node), action);
  }
}

/** The most recently established leader, or the first machine if there has been none. */
function currentLeader(world: World): number {
  let newest = 0n;
  let leader = 0;
  for (const [term, { machine }] of world.checker.established) {
    if (term <= newest) continue;
    newest = term;
    leader = machine.index;
  }
  return leader;
}

function resolveMask(world: World, mask: number): number {
  return mask === LEADER ? 1 << currentLeader(world) : mask;
}

type OnNode = Exclude<
  Extract<Action, { readonly node: number }>,
  { readonly kind: "change" | "admin_request" | "stranger" | "settings" | "restore" }
>;
type TimedAction = Exclude<OnNode, { readonly kind: "dies_at_effect" | "slot_lost" | "clock_jump" }>;

function applyTo(world: World, machine: Machine, action: OnNode): void {
  if (action.kind === "slot_lost") {
    for (const other of world.machines) other.postgres.replication.loseSlot(machine.id);
  } else if (action.kind === "clock_jump") {
    machine.jumpClock(action.byMs);
  } else if (action.kind === "dies_at_effect") {
    if (machine.loop === null) return;
    machine.effectsLeft = action.effects;
    machine.dieAtEffect = () => {
      if (action.what === "sidecar") machine.crashSidecar(action.forUs);
      else machine.crashMachine(action.forUs);
    };
  } else applyTimed(world, machine, action);
}

function applyTimed(world: World, machine: Machine, action: TimedAction): void {
  const { forUs } = action;
  world.log(`${action.kind} ${machine.id} for ${ms(forUs)}`);
  switch (action.kind) {
    case "machine_dies":
      return machine.crashMachine(forUs);
    case "sidecar_dies":
      return machine.crashSidecar(forUs);
    case "sidecar_leaves":
      return restartSidecar(world, machine, forUs);
    case "postgres_dies":
      return machine.postgres.killPostmaster();
    case "shutdown":
      return shutDown(world, machine, forUs);
    case "pause":
      return machine.freeze(forUs);
    case "suspend":
      return machine.suspend(forUs);
    case "pause_postgres":
      return machine.postgres.pause(forUs);
    case "pause_sidecar":
      return machine.pauseSidecar(forUs);
    case "disk_hangs":
      machine.diskHangsUntilUs = world.nowUs + forUs;
      return machine.postgres.probes.faultStarted();
    case "storage_hangs":
      return machine.hangStorage(forUs);
    case "refuses_connections":
      return machine.postgres.refuseConnections(forUs);
    case "disk_fails":
      machine.diskFailsUntilUs = world.nowUs + forUs;
      return;
    case "start_fails":
      machine.startFailsUntilUs = world.nowUs + forUs;
      return;
    case "disk_full":
      return fillDisk(world, machine, forUs);
    case "unfit":
      return world.assessments.makeUnfit(machine, forUs);
    case "replay_stalls":
      machine.postgres.stalledUntilUs = world.nowUs + forUs;
      return;
    case "slow":
      machine.slowUntilUs = world.nowUs + forUs;
      machine.slowFactor = action.factor;
      return;
    case "data_lost":
    case "wiped":
    case "state_torn":
      return damage(world, machine, action.kind, forUs);
    case "delete":
      return requestDeletion(machine, action, () => damage(world, machine, "wiped", forUs));
    case "restored":
      return restore(world, machine, forUs);
    case "moved":
      return moveNode(world, machine, action);
  }
}

/** Only reports the lack of disk space. Operation failures are injected independently. */
function fillDisk(world: World, machine: Machine, forUs: number): void {
  for (const each of world.machines) reportDiskSpace(each, each === machine ? 2 ** 20 : 2 ** 40);
  world.after(forUs, () => reportDiskSpace(machine, 2 ** 40));
}

/** Restarts the sidecar, which announces its downtime to the others and leaves PostgreSQL running. */
function restartSidecar(world: World, machine: Machine, forUs: number): void {
  const { loop, boot } = machine;
  if (loop === null) return;
  machine.whenAwake(() => {
    machine.deliver({ kind: "detach", backWithinMs: loop.state.config.timings.backWithinMs });
    const poll = () => {
      if (machine.boot !== boot) return;
      const departure = detachStageOf(loop.state);
      if (!loop.settled || departure === "waits") {
        world.after(EXIT_POLL_US, () => machine.whenAwake(poll));
        return;
      }
      if (departure === "fences") {
        machine.postgres.operations.watched = false;
        machine.postgres.kill("the sidecar cannot detach");
      }
      machine.isPlannedRestart = departure === "leaves";
      if (machine.isPlannedRestart)
        machine.watchdog.detach(
          buildRestartRecord(loop.state, machine.nowMs()),
          loop.state.config.timings.backWithinMs,
        );
      machine.endSidecar();
      machine.restartSidecarAfter(forUs);
    };
    world.after(machine.rng.between(1_000, 50_000), () => machine.whenAwake(poll));
  });
}

/** Builds the restart record in the same way as the real sidecar. */
function buildRestartRecord(state: State, nowMs: number): RestartRecord | null {
  return restartRecordOf(state, nowMs + Math.min(state.config.timings.backWithinMs, mustFenceWithinMs(state, nowMs)));
}

/** Stops the sidecar, which fences its PostgreSQL and then notifies the others. */
function shutDown(world: World, machine: Machine, forUs: number): void {
  if (machine.loop === null) return;
  const { boot } = machine;
  machine.whenAwake(() => {
    machine.deliver({ kind: "shutdown" });
    world.after(machine.rng.between(5_000, 100_000), () => {
      if (machine.boot !== boot) return;
      machine.postgres.operations.watched = false;
      machine.postgres.kill("the sidecar stops");
      machine.endSidecar();
      machine.restartSidecarAfter(forUs);
    });
  });
}

/** At most one machine suffers permanent damage, since the run could otherwise make no progress. */
function damage(
  world: World,
  machine: Machine,
  kind: "data_lost" | "wiped" | "state_torn" | "restored",
  forUs: number,
): void {
  // Adopted commits are on one disk until a quorum has replicated them.
  const isUnreplicated = world.config.adopted && world.checker.established.size === 0;
  if (isUnreplicated || world.machines.some((m) => m.damaged)) {
    world.mark("damage_left_out");
    return;
  }
  machine.damaged = true;
  world.mark(`damage ${kind}`);
  machine.crashMachine(forUs);
  const { postgres } = machine;
  const copy = postgres.flushed;
  if (kind !== "state_torn" && copy !== null && machine.disk !== null)
    machine.destroyedWal.push({ incarnation: machine.disk.incarnation, tip: copy });
  if (kind === "state_torn") machine.stateTorn = true;
  else postgres.wipe();
  if (kind === "wiped") machine.disk = null;
}

function formatMask(world: World, mask: number): string {
  return world.machines
    .filter((m) => (mask & (1 << m.index)) !== 0)
    .map((m) => m.id)
    .join("+");
}

function ms(us: number): string {
  return `${Math.round(us / 1000)} ms`;
}
