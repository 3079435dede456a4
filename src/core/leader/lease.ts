/**
 * What a leader does when its lease runs out: it leaves office, since another leader may be elected.
 *
 * If the lease runs out only because of a change of the rules, the leader gives up the change instead. As long as the
 * change is not marked decided, every recruitment has to satisfy the old rules. So a lease under the old rules is
 * enough.
 */

import { LEAVE_WITHIN_MS } from "../lease_bounds.js";
import type { Joint } from "../state/change.js";
import { mayBeGivenUp } from "../state/change.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { updateLeading } from "../state/step_context.js";
import { holdsLease, mustFenceAtMs, rulesOf, silentGranters, stillAwaited } from "../term/lease_held.js";
import { servesUntilMs } from "../term/lease_limits.js";
import { stepDown } from "../term/office.js";
import { knownLeader, seesLeader } from "../view/leaders.js";

/** Ends the term of a leader whose lease is over. */
export function keepLease(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null || leading.stage !== "established") return;
  // The lease of the previous sidecar was granted under the rules of that time. It only bridges the time until this
  // sidecar has grants of its own.
  if (ctx.volatile.lease.servesUntilMs > 0 && holdsLease(ctx, rulesOf(leading)))
    ctx.set({ lease: { ...ctx.volatile.lease, servesUntilMs: 0 } });
  if (!hasPassed(ctx, servesUntilMs(ctx.state(), leading))) return;
  const silent = silentGranters(ctx, rulesOf(leading));
  ctx.note("warn", "lease_lost", `has no lease without ${silent.join(" and ")}: another leader may be elected`, {
    term: Number(leading.term),
    silent,
  });
  stepDown(ctx, "lease_expired", `its lease is over: ${silent.join(", ")} did not renew it`);
}

/** When leases need the next step, in ms of `nowMs`'s clock. */
export function leaseTicksMs(state: State): number[] {
  const { config, volatile } = state;
  const { leading, lease } = volatile;
  if (config.timings.leaseMs === 0 || leading === null) return [];
  const due = lease.askedMs === null ? [] : [lease.askedMs + config.timings.leaseRenewMs];
  if (lease.leavingSinceMs !== null) due.push(lease.leavingSinceMs + LEAVE_WITHIN_MS);
  if (leading.stage === "established") due.push(servesUntilMs(state, leading), mustGiveUpAtMs(state, leading));
  else due.push(...stillAwaited(state).map((w) => w.untilMs));
  return due.filter((at) => Number.isFinite(at) && at > volatile.nowMs);
}

/**
 * Ends the term of a leader that new rules left out while it was cut off. The new leader sends it no `Follow`, so it
 * would take writes for ever that no quorum completes. Its successor is established, so it has no quorum any more, and
 * loses nothing by leaving.
 */
export function leaveIfLeftOut(ctx: StepContext): void {
  const { leading, notInCohort } = ctx.volatile;
  if (!notInCohort || leading === null) return;
  const state = ctx.state();
  const known = knownLeader(state);
  if (known === null || known.term <= leading.term || !seesLeader(state, known)) return;
  stepDown(ctx, "removed", `${known.leader} leads term ${known.term}, by rules that do not name this node`);
}

/** Has the change taken back, which `advanceChange` does. */
export function giveUpChange(ctx: StepContext, change: Joint, why: string): void {
  updateLeading(ctx, { change: { ...change, givenUp: true } });
  ctx.note("warn", "change_given_up", `${why}: the change of the rules is taken back`, {
    term: Number(change.number.term),
    subterm: change.number.subterm,
  });
}

/** Gives up a change of the rules if the lease runs out under the joint rules, and holds under the old ones. */
export function keepLeaseWithoutChange(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null || !mayBeGivenUp(leading.change)) return;
  if (!hasPassed(ctx, mustGiveUpAtMs(ctx.state(), leading)) || !holdsLease(ctx, [leading.change.before])) return;
  giveUpChange(ctx, leading.change, "the lease under the old and the new rules is running out");
}

/** When to give up a change: early enough that the loop does not fence first. Infinity without a change or a lease. */
export function mustGiveUpAtMs(state: State, leading: Leading): number {
  if (!mayBeGivenUp(leading.change)) return Number.POSITIVE_INFINITY;
  return mustFenceAtMs(state, rulesOf(leading)) - state.config.timings.leaseFenceMs;
}
