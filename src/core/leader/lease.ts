/**
 * A leader stops serving when its lease expires (`suspension.ts`), because another leader may then be elected.
 *
 * If the lease is expiring only because of a ruleset change, the leader rolls back the change instead. Until the change
 * is marked as decided, every recruitment must satisfy the old ruleset, so a lease under that ruleset is enough.
 */

import { EXTENDED_LEASE_TIMEOUT_MS } from "../lease_bounds.js";
import type { Joint } from "../state/change.js";
import { canRollBack } from "../state/change.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { updateLeading } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { servesUntilMs, suspendLimitOf } from "../term/lease_deadlines.js";
import { awaitedLeases, holdsLease, leaseRulesets, mustFenceAtMs } from "../term/lease_held.js";
import { hasActiveLeader, knownLeader } from "../view/leaders.js";

/** The previous sidecar's lease was granted under the rulesets of that time. It ends once this one has its own grants. */
export function dropInheritedLease(ctx: StepContext, leading: Leading): void {
  if (ctx.volatile.lease.servesUntilMs > 0 && holdsLease(ctx, leaseRulesets(leading)))
    ctx.set({ lease: { ...ctx.volatile.lease, servesUntilMs: 0 } });
}

/** The times at which leases need another step, in ms on the clock of `nowMs`. */
export function leaseTicksMs(state: State): number[] {
  const { config, volatile } = state;
  const { leading, lease } = volatile;
  if (config.timings.leaseMs === 0 || leading === null) return [];
  const due = lease.requestedMs === null ? [] : [lease.requestedMs + config.timings.leaseRenewMs];
  if (lease.extendingSinceMs !== null) due.push(lease.extendingSinceMs + EXTENDED_LEASE_TIMEOUT_MS);
  if (leading.suspension !== null) due.push(leading.suspension.noticedMs + suspendLimitOf(state));
  if (leading.stage === "established") due.push(servesUntilMs(state, leading), mustRollBackAtMs(state, leading));
  else due.push(...awaitedLeases(state).map((w) => w.untilMs));
  return due.filter((at) => Number.isFinite(at) && at > volatile.nowMs);
}

/**
 * Steps down if this leader was removed from the ruleset while it was isolated. The new leader sends it no `Follow`, so
 * it would forever accept writes that no quorum acknowledges. Since its successor is established, it has no quorum and
 * loses nothing by stepping down.
 */
export function stepDownIfRemoved(ctx: StepContext): void {
  const { leading, notMember } = ctx.volatile;
  if (!notMember || leading === null) return;
  const state = ctx.state();
  const known = knownLeader(state);
  if (known === null || known.term <= leading.term || !hasActiveLeader(state, known)) return;
  stepDown(
    ctx,
    "removed",
    `${known.leader} is the leader of term ${known.term}, and its ruleset does not include this node`,
  );
}

/** Flags the change for rollback, which `advanceChange` performs. */
export function rollBackChange(ctx: StepContext, change: Joint, reason: string): void {
  updateLeading(ctx, { change: { ...change, aborted: true } });
  ctx.logEvent("warn", "change_given_up", `rolling back the ruleset change: ${reason}`, {
    term: Number(change.number.term),
    subterm: change.number.subterm,
  });
}

/** Rolls back a ruleset change if the lease is expiring under the joint rulesets but is valid under the old one. */
export function rollBackChangeToKeepLease(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null || !canRollBack(leading.change)) return;
  if (!hasPassed(ctx, mustRollBackAtMs(ctx.state(), leading)) || !holdsLease(ctx, [leading.change.before])) return;
  rollBackChange(ctx, leading.change, "the leader lease under the old and new rulesets is about to expire");
}

/**
 * When to roll back a change, early enough that the main loop does not fence first. Infinity without a change or a
 * lease.
 */
export function mustRollBackAtMs(state: State, leading: Leading): number {
  if (!canRollBack(leading.change)) return Number.POSITIVE_INFINITY;
  return mustFenceAtMs(state, leaseRulesets(leading)) - state.config.timings.leaseFenceMs;
}
