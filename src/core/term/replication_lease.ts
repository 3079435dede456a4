/**
 * The leader's side of the replication lease (design/leases.md#replication-lease). A follower that has flushed a
 * record counts as if it had granted a lease when that record was written. `wal_receipt.ts` has the follower's side.
 */

import { lookUp, withEntry } from "../lookup.js";
import type { FailsafeProof } from "../messages/failsafe.js";
import type { LeaseGrant } from "../messages/nodes.js";
import type { RecordedPrimary } from "../messages/postgres_facts.js";
import type { NodeIdentity } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isUncounted } from "../view/peers.js";

/**
 * The lease that the followers must honor after they receive WAL. A restarted sidecar does not lower it before its first
 * operation has ended: until then, the previous watchdog may still rely on the longer one.
 */
export function requestedReplicationMs({ config, volatile: { leading, lease } }: State): number {
  const inherited = leading?.sweepAtMs == null ? [] : Object.values(lease.honored).map(({ ms }) => ms);
  return Math.max(config.timings.replicationLeaseMs, ...inherited);
}

/** A follower whose grant has no `replicationMs` honors no replication lease. */
export function recordHonored(ctx: StepContext, { id, incarnation }: NodeIdentity, grant: LeaseGrant): void {
  const { leading, lease } = ctx.volatile;
  // An echo of the previous sidecar's request may be outdated.
  if (ctx.config.timings.replicationLeaseMs === 0 || grant.stampMs < Math.floor(leading?.startedMs ?? 0)) return;
  const { replicationMs: ms = 0 } = grant;
  const before = lookUp(lease.honored, id);
  if (before?.incarnation === incarnation && before.ms === ms) return;
  ctx.set({ lease: { ...lease, honored: withEntry(lease.honored, id, { incarnation, ms }) } });
}

/** The server of a follower that was downgraded to an unsupported version keeps streaming, but that proves nothing. */
export function dropHonored(ctx: StepContext, id: NodeId): void {
  const { lease } = ctx.volatile;
  const honored = Object.fromEntries(Object.entries(lease.honored).filter(([follower]) => follower !== id));
  ctx.set({ lease: { ...lease, honored } });
}

/** The members whose flush positions extend the lease, and by how much. Null while any member honors none. */
export function honoringMembers(state: State, { ruleset }: Leading): RecordedPrimary["replicationLease"] | null {
  const { lease, peers } = state.volatile;
  const followers: NodeIdentity[] = [];
  let leaseMs = state.config.timings.replicationLeaseMs;
  for (const { id, incarnation } of ruleset.members) {
    const honored = lookUp(lease.honored, id);
    // A node that has lost a promise may have helped to elect another leader.
    if (honored?.incarnation !== incarnation || isUncounted(lookUp(peers, id))) continue;
    leaseMs = Math.min(leaseMs, honored.ms);
    followers.push({ id, incarnation });
  }
  return leaseMs === 0 ? null : { leaseMs, followers };
}

/** The followers' sidecars may be down when the leader's returns, and cannot repeat what they have granted. */
export function inheritHonored(ctx: StepContext, { replicationLease }: RecordedPrimary): void {
  if (replicationLease === undefined || ctx.config.timings.replicationLeaseMs === 0) return;
  const { followers, leaseMs: ms } = replicationLease;
  const honored = Object.fromEntries(followers.map(({ id, incarnation }) => [id, { incarnation, ms }]));
  ctx.set({ lease: { ...ctx.volatile.lease, honored } });
}

export function onFailsafeProof(ctx: StepContext, { term, stampMs, leaseMs, followers }: FailsafeProof): void {
  const { leading, lease } = ctx.volatile;
  if (leading?.term !== term) return;
  const untilMs = stampMs + Math.min(leaseMs, ctx.config.timings.replicationLeaseMs);
  let { received } = lease;
  for (const { id, incarnation } of followers) {
    const before = lookUp(received, id);
    if (before === undefined || (before.incarnation === incarnation && before.untilMs < untilMs))
      received = withEntry(received, id, {
        incarnation,
        untilMs,
        grantedUntilMs: before?.grantedUntilMs ?? before?.untilMs ?? 0,
      });
  }
  if (received !== lease.received) ctx.set({ lease: { ...lease, received } });
}
