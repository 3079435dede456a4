import type { Effect } from "../../src/core/messages/effects.js";
import type { PostgresAction } from "../../src/core/messages/postgres.js";
import type { Ports } from "../../src/core/ports.js";
import { buildWatchdogUpdate } from "../../src/core/sidecar_restart/restart_record.js";
import type { Durable } from "../../src/core/state/durable.js";
import type { State } from "../../src/core/state/state.js";
import { CALL_OF } from "../unit/sidecar/event_loop/call_kinds.js";
import { cancelText, handoverText, pauseText, restartText, restoreText } from "./admin_request_text.js";
import { changeText } from "./change_text.js";
import { logEventText } from "./log_event_text.js";
import type { Machine } from "./machine.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

/** Implements the ports of one sidecar's loop on top of the simulated world. */
export function portsOf(world: ScriptedCluster, machine: Machine): Ports {
  const { id } = machine;
  const boot = machine.boots;
  const alive = () => machine.boots === boot && machine.loop !== null;
  return {
    clock: world.clock.of(alive, () => machine.frozen, machine.clockRate),
    credentials: () => null,
    eventLog: {
      logEvent: (note: Extract<Effect, { kind: "note" }>) => {
        if (note.mark === "message_dropped") world.print(`${id}: FATAL ${note.data.code}: ${note.text}`);
        else if (note.level !== "debug") world.print(`${id}: ${logEventText(note)}`);
      },
    },
    fatal: (reason, code) => world.print(`${id}: FATAL ${code}: ${reason}`),
    fencingWatchdog: {
      update: (state: State) => {
        const { left, allowanceMs, onExpiry } = buildWatchdogUpdate(state, world.clock.nowMs * machine.clockRate);
        const { postgres } = machine;
        if (!machine.watchdogStale) machine.left = left;
        if (state.volatile.leading?.stage !== "established" || !postgres.running) return;
        const isSuspended =
          allowanceMs === 0 && (postgres.isSuspended || onExpiry === "suspend" || onExpiry === "hold");
        if (isSuspended !== postgres.isSuspended)
          world.print(`${id} postgres is ${isSuspended ? "suspended" : "resumed"}`);
        postgres.isSuspended = isSuspended;
      },
    },
    store: {
      persist: (durable: Durable, done: (error: Error | null) => void) => {
        const write = () => {
          machine.disk = durable;
          const by = durable.promise.attempt?.nonce ?? "nobody";
          world.print(`${id} persists promise ${durable.promise.term} to ${by}, began ${durable.promotionStarted}`);
          done(null);
        };
        if (machine.diskHangs) machine.waitingPersist = write;
        else write();
      },
    },
    transport: {
      send: ({ kind, to, request }) => world.send(id, to, CALL_OF[kind], request),
      answer: (reply) => {
        const { call } = reply;
        switch (reply.kind) {
          case "answer_change":
            return world.print(`${id} responds to ${call}: ${changeText(reply.result)}`);
          case "answer_handover":
            return world.print(`${id} responds to ${call}: ${handoverText(reply.result)}`);
          case "answer_restore":
            return world.print(`${id} responds to ${call}: ${restoreText(reply.result)}`);
          case "answer_restart":
            return world.print(`${id} responds to ${call}: ${restartText(reply.result)}`);
          case "answer_cancel":
            return world.print(`${id} responds to ${call}: ${cancelText(reply.result, machine.loop?.state)}`);
          case "answer_pause":
            return world.print(`${id} responds to ${call}: ${pauseText(reply.result.pause)}`);
        }
        world.answer(id, CALL_OF[reply.kind], call, reply.result);
      },
      publish: () => {},
    },
    postgres: {
      perform: (op: number, action: PostgresAction) => {
        // A cancelled catch-up reports the position that it reached, under its own operation number.
        if (action.kind === "cancel_catch_up") {
          const ended = { kind: "revoke" as const, syncStandbyNames: null, followers: [] };
          machine.operations = machine.operations.map((o) =>
            o.action.kind === "catch_up" ? { ...o, action: ended } : o,
          );
        } else if (action.kind === "rewind") {
          machine.postgres.beginRewind();
          machine.operations.push({ op, action });
        } else if (alive() || machine.loop === null) machine.operations.push({ op, action });
      },
      // The shell starts no operation during a state file write.
      permitPromotion: () => {},
      emergencyFence: () => {
        world.print(`${id} emergency fence`);
        machine.postgres.stop();
        machine.loop?.deliver({ kind: "postgres", report: { kind: "exited", reason: "fenced by the shell" } });
      },
    },
  };
}
