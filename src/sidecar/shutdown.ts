/**
 * Before a restart of the sidecar: whether Postgres may go on alone, and until when
 * (docs/protocol.md#sidecar-restarts).
 */
import { setTimeout as delay } from "node:timers/promises";
import { LEAVE_WITHIN_MS } from "../core/lease_bounds.js";
import { leaveStageOf } from "../core/sidecar_restart/leave.js";
import { restartRecordOf } from "../core/sidecar_restart/restart_record.js";
import { mustFenceWithinMs } from "../core/term/lease_limits.js";
import type { OsUser } from "../platform/os_user.js";
import type { Fuse } from "../postgres/fuse/fuse.js";
import { writeRestartRecord } from "../postgres/fuse/restart_record.js";
import type { SystemClock } from "../runtime/clock.js";
import type { Loop } from "../runtime/loop.js";

/** How often this looks whether the core lets the sidecar leave. */
const LEAVE_LOOK_MS = 5;

interface Leaving {
  readonly loop: Loop;
  readonly clock: SystemClock;
  readonly fuse: Fuse;
  readonly ground: { readonly stateDir: string; readonly user: OsUser };
  readonly warn: (text: string, cause: unknown) => void;
}

/**
 * Tells the other nodes how long to wait for this sidecar. A leader also waits until they have granted it a longer
 * lease. Then the loop ends, so that no promise and no granted lease changes any more, and the fuse alone watches the
 * time.
 */
export async function mayLeave({ loop, clock, fuse, ground, warn }: Leaving): Promise<boolean> {
  const { backWithinMs, detectMs, leaseFenceMs } = loop.state.config.timings;
  loop.deliver({ kind: "leave", backWithinMs });
  const giveUpMs = clock.nowMs() + detectMs + LEAVE_WITHIN_MS;
  while (!loop.settled || leaveStageOf(loop.state) === "waits") {
    if (clock.nowMs() > giveUpMs) return false;
    await delay(LEAVE_LOOK_MS);
  }
  const { leading } = loop.state.volatile;
  const leads = leading?.stage === "established" && loop.state.config.timings.leaseMs > 0;
  if (leaveStageOf(loop.state) !== "leaves" || (leads && !fuse.running)) return false;
  const nowMs = clock.nowMs();
  const untilMs = nowMs + Math.min(backWithinMs, mustFenceWithinMs(loop.state, nowMs));
  const left = restartRecordOf(loop.state, untilMs);
  loop.end();
  if (left !== null)
    await writeRestartRecord(ground, left).catch((err: unknown) =>
      warn("the restart record could not be written: the next sidecar will restart Postgres", err),
    );
  fuse.leave(untilMs - leaseFenceMs);
  return true;
}
