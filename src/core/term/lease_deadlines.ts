/**
 * Quorums stop a deposed leader's writes, and leases stop its stale reads (design/leases.md#leases).
 *
 * The leader's status carries a timestamp from its own clock, and the follower's status echoes it. The follower then
 * lets no other leader become established for as long as this one relies on the grant, plus a margin. The two sides are
 * in `lease_granted.ts` and `lease_held.ts`; this file derives the deadlines.
 *
 * Example, with `detect` at 1500 ms: the leader requests a lease at 0 ms. Without a renewal it is suspended at 1077
 * ms, and the lease expires at 1177 ms. A follower that received the request at 5 ms honors its grant until 1504 ms.
 */

import type { Blocked, NodeStatus } from "../messages/nodes.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import { StepContext } from "../state/step_context.js";
import { grantLease } from "./lease_granted.js";
import { leaseRulesets, missingGrantors, mustFenceAtMs, recordGrant } from "./lease_held.js";

/** A leader's status requests a lease, and a follower's status grants it. */
export function exchangeLease(ctx: StepContext, peer: NodeId, status: NodeStatus): void {
  grantLease(ctx, peer, status);
  recordGrant(ctx, peer, status);
}

/** The time until this node must stop serving, in ms. The main loop enforces this deadline while it writes the state file. */
export function mustFenceWithinMs(state: State, nowMs: number): number {
  const { leading } = state.volatile;
  if (leading === null || leading.stage !== "established") return Number.POSITIVE_INFINITY;
  return Math.max(0, servesUntilMs(state, leading) - nowMs);
}

/** How long after `nowMs` this sidecar may be unresponsive before the watchdog stops PostgreSQL, in ms. */
export function watchdogTimeoutMs(state: State, nowMs: number): number {
  const { fencingWatchdogMs, leaseMs } = state.config.timings;
  // The previous sidecar's lease may be dropped before the watchdog is notified, so allow at most an ordinary lease.
  const usesInheritedLease = state.volatile.leading !== null && state.volatile.lease.servesUntilMs > 0;
  const limitMs = usesInheritedLease ? leaseMs : fencingWatchdogMs;
  return Math.min(fencingWatchdogMs, limitMs, mustFenceWithinMs(state, nowMs));
}

/** How long a suspension may last, in ms. While elections are paused, fencing would leave no primary at all. */
export function suspendLimitOf({ config, durable }: State): number {
  return durable.pause.paused ? Number.POSITIVE_INFINITY : config.timings.suspendLimitMs;
}

/** The `blocked` status of a suspended leader; otherwise null. */
export function blockedBySuspension(ctx: StepContext): Blocked | null {
  const { leading } = ctx.volatile;
  if (leading?.suspension == null) return null;
  const missing = missingGrantors(ctx, leaseRulesets(leading));
  return {
    code: "no_quorum",
    reason: `the primary is suspended: ${ctx.self} is the leader of term ${leading.term}, but its lease has expired`,
    missing,
    nextStep: `restore the connection between ${ctx.self} and ${missing.join(" or ")}; sessions then continue`,
  };
}

/** Until when this leader may serve, based on its own grants or those of the previous sidecar. */
export function servesUntilMs(state: State, leading: Leading): number {
  return Math.max(mustFenceAtMs(state, leaseRulesets(leading)), state.volatile.lease.servesUntilMs);
}

/** A leader's lease as shown to operators. */
export interface LeaseView {
  /**
   * How long the leader may serve without a new grant, in ms. Null means indefinitely, because every election needs
   * this node.
   */
  readonly leftMs: number | null;
  /** Followers that have granted no lease, or whose newest grant is about to expire. */
  readonly lacks: readonly NodeId[];
}

/** Null on a node that is not the leader, or if leases are disabled. */
export function leaseOf(state: State): LeaseView | null {
  const { leading, nowMs } = state.volatile;
  if (leading === null || state.config.timings.leaseMs === 0) return null;
  const rulesets = leaseRulesets(leading);
  const leftMs = servesUntilMs(state, leading) - nowMs;
  return {
    leftMs: leftMs === Number.POSITIVE_INFINITY ? null : Math.max(0, leftMs),
    lacks: missingGrantors(new StepContext(state), rulesets),
  };
}
