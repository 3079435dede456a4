/**
 * The leader's side of a lease. A leader serves while it and its grantors together block every sufficient recruitment
 * under every ruleset in effect, so that no other leader can have been elected. A new leader is not established until
 * the leases of earlier leaders have expired.
 */

import { lookUp } from "../lookup.js";
import type { LeaseRequest, NodeStatus, RemainingLease } from "../messages/nodes.js";
import { blocks } from "../quorum/sufficiency.js";
import { followersOf } from "../ruleset/members.js";
import type { Incarnation, NodeId, Ruleset } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";
import { sameItems } from "../shallow_equal.js";
import { isRollingBack } from "../state/change.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { AwaitedLease, LeaseState, ReceivedLease } from "../state/lease.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isUncounted } from "../view/peers.js";
import { isOtherSidecar, mayHaveFormerPrimary } from "../view/supervision.js";
import { TERM_NONE } from "../wal/position.js";
import { recordHonored, requestedReplicationMs } from "./replication_lease.js";

export interface Holder {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
}

/** A term starts without grants, and with the leases that earlier leaders may still hold. */
export function beginLease(ctx: StepContext, leases: readonly RemainingLease[]): void {
  const awaited = leases.map(({ leader, term, ms }) => ({ leader, term, untilMs: ctx.nowMs + ms }));
  ctx.set({
    lease: {
      ...ctx.volatile.lease,
      requestedMs: null,
      received: {},
      honored: {},
      awaited,
      servesUntilMs: 0,
      waitLogged: false,
    },
  });
}

/** A grant counts from the timestamp that it echoes, which is the time of the request and not of the response. */
export function recordGrant(ctx: StepContext, from: NodeId, status: NodeStatus): void {
  const { leading, lease } = ctx.volatile;
  const { leaseGrant: grant, incarnation } = status;
  if (leading === null || grant === null || grant.leader !== ctx.self || grant.term !== leading.term) return;
  // This leader never sent such a timestamp.
  if (lease.requestedMs === null || grant.stampMs > lease.requestedMs) return;
  // Ignore grants made to the previous sidecar, which would cut its extended lease short.
  if (lease.servesUntilMs > 0 && grant.stampMs < (leading.establishedMs ?? 0)) return;
  const untilMs = grant.stampMs + Math.min(grant.leaseMs, requestedLeaseMs(ctx));
  const before = lookUp(lease.received, from);
  if (before?.incarnation !== incarnation || before.untilMs < untilMs)
    ctx.set({ lease: { ...lease, received: { ...lease.received, [from]: { incarnation, untilMs } } } });
  else if (before.grantedUntilMs !== undefined && before.grantedUntilMs < untilMs)
    ctx.set({ lease: { ...lease, received: { ...lease.received, [from]: { ...before, grantedUntilMs: untilMs } } } });
  recordHonored(ctx, { id: from, incarnation }, grant);
}

/**
 * Until when these grants let a leader serve under all the rulesets. Infinity if the leader alone blocks every
 * election, and minus infinity if all grants together do not. A grant counts only from the incarnation in the ruleset.
 *
 * Example: five nodes use `majority`, so the leader needs two grantors to block every election. With grants that expire
 * at 1500, 1200 and 900 ms, it may serve until 1200 ms.
 */
export function heldUntilMs(
  rulesets: readonly Ruleset[],
  leader: Holder,
  grants: Readonly<Record<NodeId, ReceivedLease>>,
): number {
  return Math.min(...rulesets.map((ruleset) => heldUnderMs(ruleset, leader, grants)));
}

function heldUnderMs(ruleset: Ruleset, leader: Holder, grants: Readonly<Record<NodeId, ReceivedLease>>): number {
  const known = (id: NodeId, incarnation: Incarnation) => memberOf(ruleset, id)?.incarnation === incarnation;
  const blocking = new Set(known(leader.id, leader.incarnation) ? [leader.id] : []);
  if (blocks(ruleset, blocking)) return Number.POSITIVE_INFINITY;
  const longestFirst = Object.entries(grants).sort(([, a], [, b]) => b.untilMs - a.untilMs);
  for (const [id, { incarnation, untilMs }] of longestFirst) {
    if (!known(id, incarnation)) continue;
    blocking.add(id);
    if (blocks(ruleset, blocking)) return untilMs;
  }
  return Number.NEGATIVE_INFINITY;
}

/** When a leader must start fencing unless its lease is renewed; infinity if leases are disabled. */
export function mustFenceAtMs(state: State, rulesets: readonly Ruleset[]): number {
  const { config, volatile, durable } = state;
  if (config.timings.leaseMs === 0) return Number.POSITIVE_INFINITY;
  const { received } = volatile.lease;
  const { incarnation } = durable;
  // A node that has lost a promise may have helped to elect another leader.
  const doubted = Object.keys(received).filter((id) => isUncounted(lookUp(volatile.peers, id)));
  const last = fenceDeadlineCache.get(received);
  if (
    last?.config === config &&
    last.incarnation === incarnation &&
    sameItems(last.rulesets, rulesets) &&
    sameItems(last.doubted, doubted)
  )
    return last.atMs;
  const trusted = Object.entries(received).filter(([id]) => !doubted.includes(id));
  const atMs =
    heldUntilMs(rulesets, { id: config.self, incarnation }, Object.fromEntries(trusted)) - config.timings.leaseFenceMs;
  fenceDeadlineCache.set(received, { config, incarnation, rulesets, doubted, atMs });
  return atMs;
}

/** Caches `mustFenceAtMs`, which is called four times per step, by the grants and its other inputs. */
const fenceDeadlineCache = new WeakMap<
  LeaseState["received"],
  {
    readonly config: State["config"];
    readonly incarnation: Incarnation;
    readonly rulesets: readonly Ruleset[];
    readonly doubted: readonly NodeId[];
    readonly atMs: number;
  }
>();

/** Whether the leader holds its lease under these rulesets. Check this before another ruleset takes effect. */
export function holdsLease(ctx: StepContext, rulesets: readonly Ruleset[]): boolean {
  return !hasPassed(ctx, mustFenceAtMs(ctx.state(), rulesets));
}

/**
 * Every ruleset that a recruitment against this leader may have to satisfy: those in effect (both old and new during a
 * change), and the one that this term proposed. If the change is being rolled back, the old ruleset is enough: the
 * change is never marked as decided, so every recruitment that finds it must also satisfy the old ruleset.
 */
export function leaseRulesets(leading: Leading): readonly Ruleset[] {
  if (isRollingBack(leading.change)) return [leading.change.before];
  return [...leading.effectiveRulesets, leading.ruleset];
}

/**
 * The leases that earlier leaders may still hold. A leader whose sidecar reports that PostgreSQL has exited holds none.
 */
export function awaitedLeases(state: State): readonly AwaitedLease[] {
  const { config, volatile } = state;
  const { lease, peers } = volatile;
  return lease.awaited.filter(({ leader, term, untilMs }) => {
    if (hasPassed({ volatile }, untilMs)) return false;
    if (leader === config.self) return mayHaveFormerPrimary(state);
    if (leader !== null && isOtherSidecar(state, leader)) return true;
    return leader === null || (lookUp(peers, leader)?.status?.fencedUntil ?? TERM_NONE) < term;
  });
}

/** How long after the start of its term a leader may have to wait for earlier leases, in ms; 0 if there are none. */
export function leaseWaitMs({ volatile: { lease, leading } }: Pick<State, "volatile">): number {
  if (leading === null) return 0;
  return Math.max(0, ...lease.awaited.map(({ untilMs }) => untilMs - leading.startedMs));
}

/** Whether the leases allow a leader to be established, once a quorum has its first record. */
export function mayBeEstablished(ctx: StepContext, leading: Leading): boolean {
  const awaited = awaitedLeases(ctx.state());
  if (awaited.length === 0 && holdsLease(ctx, leaseRulesets(leading))) return true;
  logLeaseWait(ctx, leading, awaited);
  return false;
}

function logLeaseWait(ctx: StepContext, leading: Leading, awaited: readonly AwaitedLease[]): void {
  const { lease, nowMs } = ctx.volatile;
  if (lease.waitLogged) return;
  ctx.set({ lease: { ...lease, waitLogged: true } });
  const waitMs = Math.round(Math.max(0, ...awaited.map((a) => a.untilMs - nowMs)));
  const leaders = awaited.map((a) => a.leader ?? "an unknown leader");
  const reason =
    awaited.length > 0
      ? `waiting up to ${waitMs} ms for the lease of ${leaders.join(" and ")} to expire`
      : `waiting for a lease grant from ${missingGrantors(ctx, leaseRulesets(leading)).join(" and ")}`;
  ctx.logEvent(
    "info",
    awaited.length > 0 ? "lease_awaited" : "lease_not_held",
    `not yet established as leader: ${reason}`,
    {
      term: Number(leading.term),
      wait_ms: waitMs,
    },
  );
}

/**
 * Whether the next status requests the lease with a new timestamp. Each new one causes a status from every follower.
 */
export function isLeaseRenewalDue(state: State): boolean {
  const { volatile, config } = state;
  const { leaseMs, leaseRenewMs } = config.timings;
  const { requestedMs } = volatile.lease;
  if (leaseMs === 0 || volatile.leading === null) return false;
  return requestedMs === null || hasPassed(state, requestedMs, leaseRenewMs);
}

export function leaseRequestOf(state: State): LeaseRequest | null {
  const { volatile } = state;
  const { requestedMs } = volatile.lease;
  if (volatile.leading === null || requestedMs === null) return null;
  const replicationMs = requestedReplicationMs(state);
  return { stampMs: requestedMs, leaseMs: requestedLeaseMs(state), ...(replicationMs > 0 ? { replicationMs } : {}) };
}

/** The lease duration that this leader requests, in ms: the ordinary one, or one that covers a sidecar restart. */
export function requestedLeaseMs({ config, volatile }: Pick<State, "config" | "volatile">): number {
  const { leaseMs, backWithinMs } = config.timings;
  return volatile.lease.extendingSinceMs === null
    ? leaseMs
    : Math.max(leaseMs, Math.min(volatile.backWithinMs, backWithinMs));
}

/** The followers that have not renewed the lease in time, or whose grant does not count. For display. */
export function missingGrantors(ctx: StepContext, rulesets: readonly Ruleset[]): NodeId[] {
  const { received } = ctx.volatile.lease;
  const { leaseFenceMs } = ctx.config.timings;
  return followersOf(rulesets, ctx.self).filter(
    (id) =>
      isUncounted(lookUp(ctx.volatile.peers, id)) ||
      (lookUp(received, id)?.untilMs ?? Number.NEGATIVE_INFINITY) - leaseFenceMs <= ctx.nowMs,
  );
}
