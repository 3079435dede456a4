/** The follower's side of a lease: granting it, and reporting its grants when recruited. */

import { holdMs } from "../lease_bounds.js";
import { lookUp } from "../lookup.js";
import type { LeaseGrant, NodeStatus, RemainingLease } from "../messages/nodes.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { GrantedLease } from "../state/lease.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import type { Timings } from "../timings.js";
import { honorReceipts, leaseOfOpenReceipt } from "./wal_receipt.js";

/**
 * Grants the lease that a status requests, but only to the leader that this node follows, in the term that it promised.
 * A newer promise clears `following` in the same step, so no grant can follow it.
 *
 * Example: n2 follows n1 in term 2, then promises term 3 and reports 900 ms left on its grant. If it granted a delayed
 * request of n1 now, n1 could still serve after the new leader has waited those 900 ms.
 */
export function grantLease(ctx: StepContext, leader: NodeId, status: NodeStatus): void {
  const { following } = ctx.volatile;
  const request = status.leaseAsk;
  const leaseMs = Math.min(request?.leaseMs ?? 0, longestMs(ctx.config.timings, status));
  if (request === null || leaseMs === 0 || status.role !== "leader" || following === null) return;
  if (following.leader !== leader || following.term !== status.term) return;
  if (ctx.durable.promise.term !== status.term) return;
  const before = lookUp(ctx.volatile.lease.granted, leader);
  // A repeated timestamp extends nothing, unless the leader now requests a longer lease with it.
  const isRepeated = before?.term === status.term && before.stampMs >= request.stampMs;
  if (isRepeated && (before.stampMs > request.stampMs || before.leaseMs >= leaseMs)) return;
  if (ctx.config.timings.honorsReplicationLease) honorReceipts(ctx, leader, status.term, request.replicationMs ?? 0);
  const { lease } = ctx.volatile;
  persistLongestLease(ctx, Math.max(leaseMs, lease.receipt?.leaseMs ?? 0));
  const untilMs = Math.max(lookUp(lease.granted, leader)?.untilMs ?? 0, ctx.nowMs + holdMs(leaseMs));
  const grant: GrantedLease = { term: status.term, stampMs: request.stampMs, leaseMs, untilMs };
  ctx.set({ lease: { ...lease, granted: { ...withoutExpired(lease.granted, ctx.nowMs), [leader]: grant } } });
}

/** The longest lease that this node grants. A leader whose sidecar is restarting gets an extended one. */
function longestMs({ leaseMs, backWithinMs }: Timings, { backWithinMs: requestedMs }: NodeStatus): number {
  return leaseMs > 0 && requestedMs > 0 ? backWithinMs : leaseMs;
}

/**
 * Persists the longest lease granted before the grant is sent. This node must honor it after a restart, even if it is
 * then configured with a shorter lease or none. The value decreases once every longer grant expires no later than an
 * ordinary one would.
 *
 * Example: n2 grants n1 a lease of 10 s, and restarts with leases of 1 s. Without the persisted value, it would let a
 * new leader accept clients while n1 still does.
 */
function persistLongestLease(ctx: StepContext, grantedMs: number): void {
  const { lease } = ctx.volatile;
  const ordinaryMs = ctx.config.timings.leaseMs;
  const leaseMs = Math.max(ordinaryMs, grantedMs);
  const before = ctx.durable.leaseMs ?? 0;
  const coveredUntilMs = ctx.nowMs + holdMs(ordinaryMs);
  const mayHaveLongerGrant =
    ctx.nowMs < lease.restartedUntilMs || Object.values(lease.granted).some(({ untilMs }) => untilMs > coveredUntilMs);
  if (leaseMs > before || (leaseMs < before && !mayHaveLongerGrant)) ctx.persist({ leaseMs });
}

/**
 * The grant for this node's status, which echoes the leader's newest timestamp. Null once this node may no longer grant
 * it.
 */
export function grantOf(state: State): LeaseGrant | null {
  const { following, lease } = state.volatile;
  if (following === null || following.term !== state.durable.promise.term) return null;
  const grant = lookUp(lease.granted, following.leader);
  if (grant === undefined || grant.term !== following.term || grant.leaseMs === 0) return null;
  const { term, stampMs, leaseMs } = grant;
  const honored = lease.receipt?.term === term ? { replicationMs: lease.receipt.leaseMs } : {};
  return { leader: following.leader, term, stampMs, leaseMs, ...honored };
}

/**
 * The unexpired grants, which a recruited node cannot revoke. After a restart, it can report only the term that it had
 * promised.
 */
export function unexpiredGrants(state: State): RemainingLease[] {
  const { lease, nowMs } = state.volatile;
  const left: RemainingLease[] = Object.entries(withoutExpired(lease.granted, nowMs)).map(([leader, given]) => ({
    leader,
    term: given.term,
    ms: given.untilMs - nowMs,
  }));
  if (lease.restartedUntilMs > nowMs)
    left.push({ leader: null, term: lease.restartedTerm, ms: lease.restartedUntilMs - nowMs });
  const open = leaseOfOpenReceipt(state);
  if (open === null) return left;
  // A message has room for one lease per holder.
  const same = left.find(({ leader }) => leader === open.leader) ?? open;
  const term = same.term > open.term ? same.term : open.term;
  return [...left.filter((each) => each !== same), { leader: open.leader, term, ms: Math.max(same.ms, open.ms) }];
}

function withoutExpired(given: Readonly<Record<NodeId, GrantedLease>>, nowMs: number): Record<NodeId, GrantedLease> {
  return Object.fromEntries(Object.entries(given).filter(([, { untilMs }]) => untilMs > nowMs));
}
