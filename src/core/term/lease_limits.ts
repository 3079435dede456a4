/**
 * Leases: quorums stop the writes of a replaced leader, leases its reads (docs/development/protocol.md#leases).
 *
 * The status of a leader carries a stamp of its own clock, and a follower's answer echoes it. The follower then helps
 * no other leader for as long as this one counts on the grant, and a little longer. The two halves are in
 * `lease_granted.ts` and `lease_held.ts`; this file has the deadlines that follow from them.
 */

import type { NodeStatus } from "../messages/nodes.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import { StepContext } from "../state/step_context.js";
import { grantLease } from "./lease_granted.js";
import { holdGrant, mustFenceAtMs, rulesOf, silentGranters } from "./lease_held.js";

/** A status of a leader asks for a lease, one of a follower grants it. */
export function exchangeLease(ctx: StepContext, peer: NodeId, status: NodeStatus): void {
  grantLease(ctx, peer, status);
  holdGrant(ctx, peer, status);
}

/** In how many ms this node must fence. The loop keeps this deadline while it writes the state file. */
export function mustFenceWithinMs(state: State, nowMs: number): number {
  const { leading } = state.volatile;
  if (leading === null || leading.stage !== "established") return Number.POSITIVE_INFINITY;
  return Math.max(0, servesUntilMs(state, leading) - nowMs);
}

/** How long from `nowMs` this sidecar may be silent before the fuse fences its Postgres, in ms. */
export function fuseAllowanceMs(state: State, nowMs: number): number {
  const { fuseMs, leaseMs } = state.config.timings;
  // A lease that the previous sidecar took may be given up before the fuse hears of it: allow an ordinary one at most.
  const bridges = state.volatile.leading !== null && state.volatile.lease.servesUntilMs > 0;
  const bridgedMs = bridges ? leaseMs : fuseMs;
  return Math.min(fuseMs, bridgedMs, mustFenceWithinMs(state, nowMs));
}

/** Until when this leader may serve: by its own grants, or by those that the previous sidecar took with it. */
export function servesUntilMs(state: State, leading: Leading): number {
  return Math.max(mustFenceAtMs(state, rulesOf(leading)), state.volatile.lease.servesUntilMs);
}

/** A leader's lease as an operator sees it. */
export interface LeaseView {
  /** How long the leader may serve without a new grant, in ms. Null: for ever, as no election can do without it. */
  readonly leftMs: number | null;
  /** Followers that have granted no lease, or whose newest grant is about to end. */
  readonly lacks: readonly NodeId[];
}

/** Null on a node that does not lead, and where there are no leases. */
export function leaseOf(state: State): LeaseView | null {
  const { leading, nowMs } = state.volatile;
  if (leading === null || state.config.timings.leaseMs === 0) return null;
  const rulesets = rulesOf(leading);
  const leftMs = servesUntilMs(state, leading) - nowMs;
  return {
    leftMs: leftMs === Number.POSITIVE_INFINITY ? null : Math.max(0, leftMs),
    lacks: silentGranters(new StepContext(state), rulesets),
  };
}
