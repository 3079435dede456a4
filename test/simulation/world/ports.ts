import type { Ports } from "../../../src/core/ports.js";
import type { Durable } from "../../../src/core/state/durable.js";
import { logEventText } from "../../traces/log_event_text.js";
import { CALL_OF } from "../../unit/sidecar/event_loop/call_kinds.js";
import type { Machine } from "./machine.js";
import type { World } from "./world.js";

const SUPERVISOR_MIN_US = 100_000;
const SUPERVISOR_MAX_US = 2_000_000;

/** Implements the event loop's ports for one sidecar process. */
export function portsOf(world: World, machine: Machine, boot: number): Ports {
  const alive = () => machine.boot === boot && machine.loop !== null;
  /** The sidecar may crash between any two effects. Returns true if it crashes before this one. */
  const dies = () => {
    if (!alive()) return true;
    if (machine.effectsLeft < 0 || machine.effectsLeft-- > 0) return false;
    world.mark("died_between_effects");
    // The step may already have sent its `Promote`.
    world.checkerOf(machine).checkCandidate(machine);
    machine.dieAtEffect();
    return true;
  };
  return {
    credentials: () => null,
    clock: clockOf(world, machine, alive),
    eventLog: {
      logEvent: (note) => {
        world.mark(`note ${note.mark}`);
        if (note.mark === "message_dropped") world.violate("core", `${machine.id}: ${note.data.code}: ${note.text}`);
        // Check now, because the leader may step down in the next event at the same virtual time.
        if (note.mark === "established") world.checkerOf(machine).check(machine);
        if (note.mark === "stepped_down" && note.data.code === "not_eligible") world.mark("leader_removed");
        if (note.mark === "stepped_down" && note.data.code === "quorum_stalled") world.mark("leader_yields");
        if (note.level !== "debug") world.log(`${machine.id}: ${logEventText(note)}`);
      },
    },
    fatal: (reason, code) => {
      world.log(`${machine.id} sidecar exits: ${code}`);
      if (code !== "persist_failed") world.violate("core", `${machine.id}: ${code}: ${reason}`);
      world.mark("fatal_state_file");
      machine.postgres.kill("the sidecar exits");
      // The loop is in the middle of a step, so end the process after this event.
      world.after(0, () => {
        if (machine.boot !== boot) return;
        machine.endSidecar();
        machine.restartSidecarAfter(machine.rng.between(SUPERVISOR_MIN_US, SUPERVISOR_MAX_US));
      });
    },
    fencingWatchdog: { update: (state) => machine.watchdog.update(state), newestProof: () => machine.failsafe.proof },
    store: { persist: (durable, done) => persist(world, machine, boot, durable, done, dies) },
    transport: transportOf(world, machine, dies),
    postgres: {
      perform: (op, action) => {
        if (!dies()) machine.postgres.operations.perform(op, action, boot);
      },
      permitPromotion: (op) => {
        if (!dies()) machine.postgres.operations.permitPromotion(op);
      },
      emergencyFence: () => {
        world.mark("emergency_fence");
        world.after(machine.rng.between(1_000, 20_000), () => machine.postgres.kill("emergency fence"));
      },
    },
  };
}

function clockOf(world: World, machine: Machine, alive: () => boolean): Ports["clock"] {
  return {
    nowMs: () => machine.nowMs(),
    jitter: () => machine.rng.next() / 2 ** 32,
    after: (ms, callback) => {
      let cancelled = false;
      // A timer that fired early by this machine's clock would make the loop reschedule it repeatedly.
      const planned = world.after(machine.realUs(ms) + 1, () => {
        if (!alive()) return;
        machine.whenAwake(() => {
          if (cancelled || !alive()) return;
          callback();
          machine.afterEvent();
        });
      });
      return () => {
        cancelled = true;
        planned.run = null;
      };
    },
  };
}

function persist(
  world: World,
  machine: Machine,
  boot: number,
  durable: Durable,
  done: (error: Error | null) => void,
  dies: () => boolean,
): void {
  machine.writing = durable;
  if (dies()) return;
  const { persistUs, persistSlow, persistFails, detectMs } = world.config;
  const { rng } = machine;
  const calm = world.network.faultsDisabled;
  let us = machine.slow(rng.between(persistUs[0], persistUs[1]));
  if (!calm && rng.chance(persistSlow)) us += rng.below(detectMs * 1000);
  us = Math.max(us, machine.diskHangsUntilUs - world.nowUs, machine.stateFileHangsUntilUs - world.nowUs);
  const fails = !calm && (rng.chance(persistFails) || world.nowUs < machine.diskFailsUntilUs);
  world.after(us, () => {
    if (machine.boot !== boot) return;
    // A failed write may still have reached the disk.
    if (!fails || rng.below(2) === 0) machine.reachDisk(durable);
    machine.writing = null;
    machine.whenAwake(() => {
      if (machine.boot !== boot) return;
      done(fails ? new Error("no space left on device") : null);
      machine.afterEvent();
    });
  });
}

function transportOf(world: World, machine: Machine, dies: () => boolean): Ports["transport"] {
  const { calls, streams } = world;
  return {
    send: ({ kind, to, request }) => {
      if (dies()) return;
      const target = world.machineById(to);
      if (target === undefined) return;
      const callKind = CALL_OF[kind];
      world.promises.sent(machine, callKind, request);
      calls.request(machine, target, callKind, request);
    },
    answer: (reply) => {
      if (dies()) return;
      const { call } = reply;
      switch (reply.kind) {
        case "answer_change":
          return world.operators.answered(machine, call, reply.result);
        case "answer_handover":
          return world.adminRequests.answered(machine, call, reply.result);
        case "answer_restart":
          return world.adminRequests.restarted(machine, call, reply.result);
        case "answer_restore":
          return world.restores.answered(machine, call, reply.result);
        case "answer_pause":
        case "answer_cancel":
          return;
      }
      const kind = CALL_OF[reply.kind];
      const { result } = reply;
      if (kind === "recruit" && result.ok && machine.witness) world.mark("witness_recruited");
      if (!result.ok) world.mark(`refusal ${kind} ${result.refusal.code}`);
      world.promises.responded(machine, kind, call, result);
      calls.respond(machine, call, result);
    },
    publish: (status) => {
      if (dies()) return;
      streams.publish(machine, status);
    },
  };
}
