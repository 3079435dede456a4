import { detachStageOf } from "../../src/core/sidecar_restart/detach.js";
import { restartRecordOf } from "../../src/core/sidecar_restart/restart_record.js";
import { mustFenceWithinMs } from "../../src/core/term/lease_deadlines.js";
import type { Machine } from "./machine.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

/**
 * Performs a planned sidecar restart as the real sidecar does: notifies the core, waits for its decision, and then
 * detaches from PostgreSQL or stops it.
 */
export function detachSidecar(world: ScriptedCluster, machine: Machine, backWithinMs: number): void {
  const { loop, clockRate } = machine;
  if (loop === null) throw new Error(`${machine.id} is down`);
  loop.deliver({ kind: "detach", backWithinMs });
  world.settle();
  while (detachStageOf(loop.state) === "waits") world.advance(100);
  const nowMs = world.clock.nowMs * clockRate;
  const leaves = detachStageOf(loop.state) === "leaves";
  machine.left = leaves
    ? restartRecordOf(loop.state, nowMs + Math.min(backWithinMs, mustFenceWithinMs(loop.state, nowMs)))
    : null;
  world.crash(machine, false);
  world.settle();
}
