/**
 * The follower's side of the replication lease (design/invariants.md#i23). The primary may rely on any record that
 * this node has flushed, so the node reports a lease from its last receipt of WAL.
 *
 * Example: n2 sees its flush LSN at 0/50 at 0 ms, and is recruited at 1200 ms. If its final position is still 0/50, it
 * reports what is left of a lease from 0 ms. At 0/58, it has received WAL at an unknown time, and reports a whole lease.
 */

import { holdMs } from "../lease_bounds.js";
import { lookUp, withEntry } from "../lookup.js";
import type { RemainingLease } from "../messages/nodes.js";
import type { Observation } from "../messages/postgres.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import { NOT_RECEIVING, type WalReceipt } from "../state/lease.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { canElect } from "../view/electability.js";
import { lastSupervisionMs } from "../view/supervision.js";
import type { Position, Term } from "../wal/position.js";

function updateReceipt(ctx: StepContext, change: Partial<WalReceipt>): void {
  const { lease } = ctx.volatile;
  if (lease.receipt !== null) ctx.set({ lease: { ...lease, receipt: { ...lease.receipt, ...change } } });
}

/** From now on, this node honors `leaseMs` after each receipt of this leader's WAL. */
export function honorReceipts(ctx: StepContext, leader: NodeId, term: Term, leaseMs: number): void {
  const { receipt } = ctx.volatile.lease;
  const isSameTerm = receipt?.term === term;
  if (isSameTerm ? receipt.leaseMs === leaseMs && receipt.leader === leader : receipt === null && leaseMs === 0) return;
  if (receipt?.isOpen === true && (!isSameTerm || leaseMs < receipt.leaseMs)) recordGrant(ctx, receipt, ctx.nowMs);
  const isOpen = ctx.postgres.process === "running" && ctx.postgres.finalPosition === null;
  const next =
    leaseMs === 0 ? null : { ...(isSameTerm ? receipt : { ...NOT_RECEIVING, isOpen }), leader, term, leaseMs };
  ctx.set({ lease: { ...ctx.volatile.lease, receipt: next } });
}

/** Called after each step. */
export function trackReceiver(ctx: StepContext): void {
  const { receipt } = ctx.volatile.lease;
  const { receiver } = ctx.postgres;
  if (receipt === null || receipt.term !== receiver?.term) return;
  if (!receipt.isOpen || receipt.leader === null) updateReceipt(ctx, { isOpen: true, leader: receiver.leader });
}

/** A standby that the sidecar finds at its start streams until it is fenced, whether or not the sidecar reattaches. */
export function onRunningStandby(ctx: StepContext): void {
  updateReceipt(ctx, { isOpen: true, aloneMs: ctx.volatile.following === null ? null : ctx.nowMs });
}

export function observeReceipt(ctx: StepContext, { flushLsn, streaming }: Observation): void {
  const { receipt } = ctx.volatile.lease;
  if (receipt?.isOpen !== true || receipt.leader === null) return;
  // Until it streams, a standby can report the end of a partial record on its previous timeline.
  if (receipt.lsn === null && !(streaming && ctx.postgres.receiver?.term === receipt.term)) return;
  const isLate = hasPassed(ctx, statusDueMs(ctx.state(), receipt.leader));
  if (flushLsn === receipt.lsn) return isLate === receipt.wasLate ? undefined : updateReceipt(ctx, { wasLate: isLate });
  // WAL that was sent just before a crash does not show that the primary is still running.
  const silentMs = ctx.nowMs - lastSupervisionMs(ctx.state(), receipt.leader);
  const isAlone = receipt.lsn !== null && receipt.wasLate && silentMs >= ctx.config.timings.detectMs / 2;
  updateReceipt(ctx, { lsn: flushLsn, seenMs: ctx.nowMs, wasLate: isLate });
  if (isAlone)
    updateReceipt(ctx, { aloneMs: ctx.nowMs, ...(canElect(ctx.state()) ? {} : { irreplaceableMs: ctx.nowMs }) });
}

/** Replication has stopped at this position. */
export function closeReceipt(ctx: StepContext, { timeline, lsn }: Position): void {
  const { receipt } = ctx.volatile.lease;
  if (receipt?.isOpen !== true) return;
  const wasSeen = receipt.lsn !== null && timeline === receipt.term && lsn <= receipt.lsn;
  recordGrant(ctx, receipt, wasSeen ? receipt.seenMs : ctx.nowMs);
  updateReceipt(ctx, NOT_RECEIVING);
}

/** Treats a receipt at this time like a grant. */
function recordGrant(ctx: StepContext, { leader, term, leaseMs }: WalReceipt, receivedMs: number): void {
  const { lease } = ctx.volatile;
  const untilMs = receivedMs + holdMs(leaseMs);
  if (leader === null)
    return ctx.set({ lease: { ...lease, restartedUntilMs: Math.max(lease.restartedUntilMs, untilMs) } });
  const before = lookUp(lease.granted, leader) ?? { term, stampMs: 0, leaseMs: 0, untilMs };
  const grant = {
    ...before,
    term: before.term > term ? before.term : term,
    untilMs: Math.max(before.untilMs, untilMs),
  };
  ctx.set({ lease: { ...lease, granted: withEntry(lease.granted, leader, grant) } });
}

/** A node that replies without having stopped its server at a known position may have received WAL until now. */
export function leaseOfOpenReceipt({ volatile: { lease } }: State): RemainingLease | null {
  const { receipt } = lease;
  return receipt?.isOpen === true ? { leader: receipt.leader, term: receipt.term, ms: holdMs(receipt.leaseMs) } : null;
}

function statusDueMs(state: State, leader: NodeId): number {
  return lastSupervisionMs(state, leader) + 1.1 * state.config.timings.leaseRenewMs;
}

/**
 * From when the standby is polled often, so that the last receipt is known by the time of an election. Infinity if the
 * result would not matter.
 */
export function receiptPollsFromMs(state: State): number {
  const { lease, suspicion } = state.volatile;
  const leader = lease.receipt?.isOpen === true && suspicion === null ? lease.receipt.leader : null;
  return leader === null ? Number.POSITIVE_INFINITY : statusDueMs(state, leader);
}
