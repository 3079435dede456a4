/**
 * A leader without a lease serves nothing, but keeps its processes and its term (design/leases.md#suspension).
 * This file decides when that begins and ends. The fencing watchdog stops and continues the processes.
 *
 * Continuing needs no rule beyond that of the lease: every election includes one of the grantors, and a node that has
 * promised a later term grants nothing.
 */

import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import { type StepContext, updateLeading } from "../state/step_context.js";
import { logEndOfSuspension, stepDown } from "../term/leadership.js";
import { servesUntilMs, suspendLimitOf } from "../term/lease_deadlines.js";
import { leaseRulesets, missingGrantors } from "../term/lease_held.js";
import { canOutbid } from "../view/leaders.js";
import { maySuspend } from "../view/leadership.js";
import { reachableMembers } from "../view/membership.js";
import { TERM_NONE } from "../wal/position.js";
import { dropInheritedLease } from "./lease.js";

/** Suspends the leader when its lease expires, and resumes or fences it later. */
export function watchLease(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null || leading.stage !== "established") return;
  dropInheritedLease(ctx, leading);
  const untilMs = servesUntilMs(ctx.state(), leading);
  if (!hasPassed(ctx, untilMs)) return resume(ctx, leading);
  const reason = reasonToFence(ctx, leading);
  if (reason !== null) stepDownWithoutLease(ctx, leading, reason);
  else if (leading.suspension === null) suspend(ctx, leading, untilMs);
}

/** The report is not authenticated. During a pause, it is most likely wrong, and fencing would end every session. */
export function onSuccessorReported(ctx: StepContext, by: string): void {
  if (ctx.durable.pause.paused) return;
  const { leading } = ctx.volatile;
  if (leading?.suspension != null) stepDownWithoutLease(ctx, leading, `${by} routes writes to another node`);
}

function reasonToFence(ctx: StepContext, leading: Leading): string | null {
  const state = ctx.state();
  if (!maySuspend(state)) return "the primary cannot be suspended";
  const later = reachableMembers(state).find(({ promise }) => promise > leading.term && canOutbid(ctx, promise));
  if (later !== undefined) return `${later.node} has promised term ${later.promise}`;
  const pooler = ctx.volatile.poolers.find(({ successorTerm = TERM_NONE }) => successorTerm > leading.term);
  if (pooler !== undefined) return `pooler ${pooler.name} routes writes to the leader of term ${pooler.successorTerm}`;
  if (leading.suspension === null || !hasPassed(ctx, leading.suspension.noticedMs, suspendLimitOf(state))) return null;
  return `the suspension exceeded timings.suspend_limit (${ctx.config.timings.suspendLimitMs} ms)`;
}

/** Whether this sidecar was stalled or restarting during the lease that has expired. */
function hasRequestedLate(ctx: StepContext, expiredMs: number): boolean {
  const { leaseMs, leaseRenewMs } = ctx.config.timings;
  const { requestedMs } = ctx.before.lease;
  const { resumedMs = Number.NEGATIVE_INFINITY } = ctx.volatile.progress;
  return requestedMs === null || expiredMs - requestedMs > 2 * leaseRenewMs || resumedMs > expiredMs - leaseMs;
}

function suspend(ctx: StepContext, leading: Leading, expiredMs: number): void {
  // A grant can also stop counting. The lease then held until the previous step.
  const sinceMs = ctx.before.leading === null ? expiredMs : Math.max(expiredMs, ctx.lastStepMs);
  const wasLate = hasRequestedLate(ctx, sinceMs);
  updateLeading(ctx, { suspension: { sinceMs, noticedMs: ctx.nowMs, wasLate } });
  ctx.set({ lease: { ...ctx.volatile.lease, servesUntilMs: 0 } });
  const silent = missingGrantors(ctx, leaseRulesets(leading));
  const cause = wasLate ? "because this sidecar was late" : `without a renewal from ${silent.join(" or ")}`;
  ctx.logEvent(
    "warn",
    "suspension_started",
    `suspending PostgreSQL: the leader lease expired ${cause}. Sessions stay open, and continue if the lease is renewed.`,
    { term: Number(leading.term), silent },
  );
}

function resume(ctx: StepContext, leading: Leading): void {
  const { suspension, sweepAtMs } = leading;
  if (suspension === null) return;
  logEndOfSuspension(ctx, leading, "resumed");
  const suspendedMs = ctx.nowMs - suspension.noticedMs;
  updateLeading(ctx, { suspension: null, sweepAtMs: sweepAtMs === null ? null : sweepAtMs + suspendedMs });
  // A stopped server could neither respond nor replicate. One that still hangs fails its next health probes.
  const restarted = { unresponsiveSinceMs: null, walWaitingSinceMs: null, renewalMissedMs: ctx.nowMs };
  ctx.set({ progress: { ...ctx.volatile.progress, ...restarted } });
}

function stepDownWithoutLease(ctx: StepContext, leading: Leading, reason: string): void {
  const silent = missingGrantors(ctx, leaseRulesets(leading));
  const cause = `the leader lease expired without a renewal from ${silent.join(" or ")}, and ${reason}`;
  ctx.logEvent("warn", "lease_lost", `fencing PostgreSQL: ${cause}`, { term: Number(leading.term), silent });
  stepDown(ctx, "lease_expired", cause);
}
