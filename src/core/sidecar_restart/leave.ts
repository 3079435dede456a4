/**
 * A sidecar that is restarted on purpose leaves its Postgres running (docs/development/protocol.md#sidecar-restarts).
 *
 * The Postgres of a leader may serve only while its lease runs. So the leader first asks for a lease that covers the
 * whole absence of its sidecar. If too few nodes grant it, the leader leaves office, so that the others elect at once.
 */

import { LEAVE_WITHIN_MS } from "../lease_bounds.js";
import { lookUp } from "../look_up.js";
import { followersOf } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { askedLeaseMs, mustFenceAtMs, rulesOf } from "../term/lease_held.js";
import { stepDown } from "../term/office.js";
import { isHandingOver } from "../view/office.js";

/** `waits` for grants; `leaves`: the sidecar may end and Postgres goes on; `fences`: Postgres has to end as well. */
export type LeaveStage = "waits" | "leaves" | "fences";

/** How far a sidecar that was told to leave has come. */
export function leaveStageOf(state: State): LeaveStage {
  const { backWithinMs, leading, lease } = state.volatile;
  if (backWithinMs === 0) return "fences";
  if (leading === null || lease.leavingSinceMs === null) return "leaves";
  return holdsLongLease(state, leading) ? "leaves" : "waits";
}

export function onLeave(ctx: StepContext, backWithinMs: number): void {
  ctx.set({ stopping: true });
  const doubt = whyNotLeft(ctx);
  if (doubt !== null) return endWithPostgres(ctx, doubt, []);
  ctx.set({ backWithinMs });
  ctx.note("info", "leaving", "its sidecar ends and will be started again; Postgres goes on", {});
  const { leading, lease } = ctx.volatile;
  if (leading?.stage !== "established" || ctx.config.timings.leaseMs === 0) return;
  // `askedMs: null` makes the next status ask at once.
  ctx.set({ lease: { ...lease, askedMs: null, leavingSinceMs: Math.floor(ctx.nowMs) } });
}

/** Why the next sidecar would not adopt this Postgres. It has to end now: the other nodes would wait for it in vain. */
function whyNotLeft(ctx: StepContext): Objection | null {
  const { leading, following, postgres } = ctx.volatile;
  if (isHandingOver(ctx)) return objection("handover", "it is handing over");
  if (leading === null)
    return following !== null && postgres.streaming ? null : objection("not_streaming", "it neither leads nor streams");
  if (leading.stage !== "established" || leading.mark !== "durable")
    return objection("ruleset_undecided", "its rules are not decided yet");
  return leading.change !== null ? objection("ruleset_change", "its rules are being changed") : null;
}

/** Whether the longer lease is granted in full. Grants from before the sidecar began to leave are shorter. */
function holdsLongLease(state: State, leading: Leading): boolean {
  const { leavingSinceMs } = state.volatile.lease;
  const untilMs = mustFenceAtMs(state, rulesOf(leading)) + state.config.timings.leaseFenceMs;
  return leavingSinceMs !== null && untilMs >= leavingSinceMs + askedLeaseMs(state);
}

/** Ends the Postgres of a leader that was not granted the longer lease in time, or that has left office meanwhile. */
export function watchLeaving(ctx: StepContext): void {
  const { backWithinMs, leading, lease } = ctx.volatile;
  const { leavingSinceMs } = lease;
  if (backWithinMs === 0 || leavingSinceMs === null) return;
  const isLate = ctx.nowMs >= leavingSinceMs + LEAVE_WITHIN_MS;
  if (leading !== null && (!isLate || holdsLongLease(ctx.state(), leading))) return;
  const askedMs = askedLeaseMs(ctx);
  const short = (id: NodeId) => (lookUp(lease.received, id)?.untilMs ?? 0) < leavingSinceMs + askedMs;
  const silent = leading === null ? [] : followersOf(rulesOf(leading), ctx.self).filter(short);
  const why =
    leading === null
      ? objection("stepped_down", "it has left office")
      : objection("lease_not_granted", `${silent.join(" and ")} did not grant it a lease of ${askedMs} ms`);
  endWithPostgres(ctx, why, silent);
}

function endWithPostgres(ctx: StepContext, { code, reason: why }: Objection, silent: readonly NodeId[]): void {
  ctx.set({ backWithinMs: 0, following: null, pending: null });
  ctx.note("warn", "not_left", `fences its Postgres, which cannot go on without a sidecar: ${why}`, {
    silent,
    code,
    reason: why,
  });
  stepDown(ctx, "sidecar_restart", `its sidecar ends, and its Postgres cannot go on without one: ${why}`);
}

/** Why a running Postgres is not passed from one sidecar to the next. */
export interface Objection {
  readonly code: string;
  readonly reason: string;
}

export function objection(code: string, reason: string): Objection {
  return { code, reason };
}
