/**
 * For a planned restart, the sidecar detaches and leaves PostgreSQL running
 * (docs/development/protocol.md#sidecar-restarts).
 *
 * A primary may serve only while its lease is valid, so the leader first requests a lease that covers the whole
 * restart. If too few nodes grant it, the leader steps down so that the others can elect immediately.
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

/**
 * `waits`: waiting for grants. `leaves`: the sidecar may exit and PostgreSQL keeps running. `fences`: PostgreSQL must
 * stop too.
 */
export type LeaveStage = "waits" | "leaves" | "fences";

/** The progress of a sidecar that is detaching. */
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
  ctx.note("info", "leaving", "sidecar is exiting for a restart; PostgreSQL keeps running", {});
  const { leading, lease } = ctx.volatile;
  if (leading?.stage !== "established" || ctx.config.timings.leaseMs === 0) return;
  // `askedMs: null` makes the next status request the lease immediately.
  ctx.set({ lease: { ...lease, askedMs: null, leavingSinceMs: Math.floor(ctx.nowMs) } });
}

/**
 * Why the next sidecar would not reattach. PostgreSQL must then stop now, or the other nodes would wait for it
 * needlessly.
 */
function whyNotLeft(ctx: StepContext): Objection | null {
  const { leading, following, postgres } = ctx.volatile;
  if (isHandingOver(ctx)) return objection("handover", "a switchover is in progress");
  if (leading === null)
    return following !== null && postgres.streaming
      ? null
      : objection("not_streaming", "this node is neither the leader nor streaming");
  if (leading.stage !== "established" || leading.mark !== "durable")
    return objection("ruleset_undecided", "the term's first ruleset is not decided yet");
  return leading.change !== null ? objection("ruleset_change", "a ruleset change is in progress") : null;
}

/** Whether the extended lease is fully granted. Grants from before the sidecar started to detach are shorter. */
function holdsLongLease(state: State, leading: Leading): boolean {
  const { leavingSinceMs } = state.volatile.lease;
  const untilMs = mustFenceAtMs(state, rulesOf(leading)) + state.config.timings.leaseFenceMs;
  return leavingSinceMs !== null && untilMs >= leavingSinceMs + askedLeaseMs(state);
}

/** Stops PostgreSQL on a leader that was not granted the extended lease in time, or that has since stepped down. */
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
      ? objection("stepped_down", "this node has stepped down")
      : objection("lease_not_granted", `${silent.join(" and ")} did not grant a lease of ${askedMs} ms`);
  endWithPostgres(ctx, why, silent);
}

function endWithPostgres(ctx: StepContext, { code, reason: why }: Objection, silent: readonly NodeId[]): void {
  ctx.set({ backWithinMs: 0, following: null, pending: null });
  ctx.note("warn", "not_left", `fencing PostgreSQL, which cannot keep running during the sidecar restart: ${why}`, {
    silent,
    code,
    reason: why,
  });
  stepDown(ctx, "sidecar_restart", `PostgreSQL cannot keep running during the sidecar restart: ${why}`);
}

/** Why a running PostgreSQL cannot be passed from one sidecar to the next. */
export interface Objection {
  readonly code: string;
  readonly reason: string;
}

export function objection(code: string, reason: string): Objection {
  return { code, reason };
}
