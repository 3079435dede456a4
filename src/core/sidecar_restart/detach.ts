/**
 * For a planned restart, the sidecar detaches and leaves PostgreSQL running
 * (design/leases.md#sidecar-restarts).
 *
 * A primary may serve only while its lease is valid, so the leader first requests a lease that covers the whole
 * restart. If too few nodes grant it, and the failsafe process cannot renew the lease either, the leader steps down so
 * that the others can elect immediately.
 */

import { refuseWaitingChange } from "../leader/change/cancel.js";
import { EXTENDED_LEASE_TIMEOUT_MS } from "../lease_bounds.js";
import { lookUp } from "../lookup.js";
import { followersOf } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasBegun } from "../state/change.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { leaseRulesets, mustFenceAtMs, requestedLeaseMs } from "../term/lease_held.js";
import { isSwitchingOver } from "../view/leadership.js";
import { failsafePlanOf } from "./failsafe_plan.js";
import { restartRecordOf } from "./restart_record.js";

/**
 * `waits`: waiting for grants. `leaves`: the sidecar may exit and PostgreSQL keeps running. `fences`: PostgreSQL must
 * stop too.
 */
export type DetachStage = "waits" | "leaves" | "fences";

/** The progress of a sidecar that is detaching. */
export function detachStageOf(state: State): DetachStage {
  const { backWithinMs, leading, lease } = state.volatile;
  if (backWithinMs === 0) return "fences";
  if (leading === null || lease.extendingSinceMs === null) return "leaves";
  const isLate = hasPassed(state, lease.extendingSinceMs, EXTENDED_LEASE_TIMEOUT_MS);
  return holdsExtendedLease(state, leading) || (isLate && hasFailsafe(state)) ? "leaves" : "waits";
}

/** The followers' sidecars may be down while their standbys keep the lease. */
function hasFailsafe(state: State): boolean {
  const { leading, nowMs } = state.volatile;
  return leading?.suspension === null && failsafePlanOf(state, restartRecordOf(state, nowMs)) !== null;
}

export function onDetach(ctx: StepContext, backWithinMs: number): void {
  ctx.set({ stopping: true });
  const blocker = findDetachBlocker(ctx);
  if (blocker !== null) return fenceInsteadOfDetaching(ctx, blocker, []);
  refuseWaitingChange(ctx);
  ctx.set({ backWithinMs });
  ctx.logEvent("info", "leaving", "sidecar is exiting for a restart; PostgreSQL keeps running", {});
  const { leading, lease } = ctx.volatile;
  if (leading?.stage !== "established" || ctx.config.timings.leaseMs === 0) return;
  // `askedMs: null` makes the next status request the lease immediately.
  ctx.set({ lease: { ...lease, requestedMs: null, extendingSinceMs: Math.floor(ctx.nowMs) } });
}

/**
 * Why the next sidecar would not reattach. PostgreSQL must then stop now, or the other nodes would wait for it
 * needlessly.
 */
function findDetachBlocker(ctx: StepContext): ReattachBlocker | null {
  const { leading, following, postgres } = ctx.volatile;
  if (isSwitchingOver(ctx)) return reattachBlocker("handover", "a switchover is in progress");
  if (leading === null)
    return following !== null && postgres.streaming && postgres.sql === "accepted"
      ? null
      : reattachBlocker("not_streaming", "this node is neither the leader nor streaming");
  if (leading.stage !== "established" || leading.decidedMarker !== "durable")
    return reattachBlocker("ruleset_undecided", "the term's first ruleset is not decided yet");
  return hasBegun(leading.change) ? reattachBlocker("ruleset_change", "a ruleset change is in progress") : null;
}

/** Whether the extended lease is fully granted. Grants from before the sidecar started to detach are shorter. */
function holdsExtendedLease(state: State, leading: Leading): boolean {
  const { extendingSinceMs } = state.volatile.lease;
  const untilMs = mustFenceAtMs(state, leaseRulesets(leading)) + state.config.timings.leaseFenceMs;
  return extendingSinceMs !== null && untilMs >= extendingSinceMs + requestedLeaseMs(state);
}

/** Stops PostgreSQL on a leader that was not granted the extended lease in time, or that has since stepped down. */
export function watchDetach(ctx: StepContext): void {
  const { backWithinMs, leading, lease } = ctx.volatile;
  const { extendingSinceMs } = lease;
  if (backWithinMs === 0 || extendingSinceMs === null) return;
  const isLate = ctx.nowMs >= extendingSinceMs + EXTENDED_LEASE_TIMEOUT_MS;
  if (leading !== null && (!isLate || detachStageOf(ctx.state()) === "leaves")) return;
  const askedMs = requestedLeaseMs(ctx);
  const short = (id: NodeId) => (lookUp(lease.received, id)?.untilMs ?? 0) < extendingSinceMs + askedMs;
  const silent = leading === null ? [] : followersOf(leaseRulesets(leading), ctx.self).filter(short);
  const blocker =
    leading === null
      ? reattachBlocker("stepped_down", "this node has stepped down")
      : reattachBlocker("lease_not_granted", `${silent.join(" and ")} did not grant a lease of ${askedMs} ms`);
  fenceInsteadOfDetaching(ctx, blocker, silent);
}

function fenceInsteadOfDetaching(ctx: StepContext, { code, reason }: ReattachBlocker, silent: readonly NodeId[]): void {
  ctx.set({ backWithinMs: 0, following: null, pending: null });
  ctx.logEvent(
    "warn",
    "not_left",
    `fencing PostgreSQL, which cannot keep running during the sidecar restart: ${reason}`,
    {
      silent,
      code,
      reason,
    },
  );
  stepDown(ctx, "sidecar_restart", `PostgreSQL cannot keep running during the sidecar restart: ${reason}`);
}

/** Why a running PostgreSQL cannot be passed from one sidecar to the next. */
export interface ReattachBlocker {
  readonly code: string;
  readonly reason: string;
}

export function reattachBlocker(code: string, reason: string): ReattachBlocker {
  return { code, reason };
}
