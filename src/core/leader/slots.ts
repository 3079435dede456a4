/**
 * Tracks which incarnation may stream under each name in this term, and manages the replication slots.
 *
 * PostgreSQL counts standbys by their names in `synchronous_standby_names`. A wiped node therefore gets its old name
 * only once the setting no longer counts that name (design/invariants.md#h8), and a node may connect only once
 * it has its own slot.
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { type Incarnation, memberOf, type NodeId } from "../ruleset/ruleset.js";
import { type SlotOwner, sameSlotOwner } from "../ruleset/slot_owner.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { updateLeading } from "../state/step_context.js";
import { leaseRequestOf } from "../term/lease_held.js";
import { wasForceRemoved } from "../view/membership.js";
import { reportedIncarnation } from "../view/peers.js";
import { sharedSlotHoldMs, slotOwnerOf, slotRelocationOf } from "../view/slot_owners.js";
import { neededWithoutSidecar } from "./change/failsafe_reliance.js";
import { followersToServe } from "./followers.js";
import { displaceRelocated, displaceServer, mayDisplace } from "./former_servers.js";

/**
 * Assigns each name to the incarnation that reports it. `synchronous_standby_names` is updated next, and then the
 * slots.
 */
export function admitNewIncarnations(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  for (const id of followersToServe(ctx, leading)) {
    const reported = reportedIncarnation(ctx, id);
    const current = ctx.volatile.leading;
    if (reported === undefined || current === null || lookUp(current.liveIncarnations, id) === reported) continue;
    // `Follow` would make the node clone over what may be the only copy of lost commits.
    if (wasForceRemoved(ctx, { id, incarnation: reported })) continue;
    if (lookUp(current.liveIncarnations, id) !== undefined && !mayTakeName(ctx, current, id, reported)) continue;
    const liveIncarnations = { ...current.liveIncarnations, [id]: reported };
    // If no quorum is possible without the old incarnation, the new one must wait.
    if (!enforcementFor(current.effectiveRulesets, ctx.self, liveIncarnations).ok) continue;
    updateLeading(ctx, { liveIncarnations });
    if (lookUp(current.liveIncarnations, id) !== undefined) displaceServer(ctx, id);
    ctx.logEvent(
      "info",
      "seated",
      `allowing ${id} to stream as incarnation ${reported} (the ID of its state file); ` +
        "it counts toward the quorum only if a ruleset lists that incarnation as a member",
      {
        peer: id,
        term: Number(current.term),
      },
    );
  }
}

/**
 * A streaming node keeps its name, unless its sidecar is gone. A free name goes to an incarnation in the ruleset, to a wiped member that is being
 * readmitted, or to an observer.
 */
function mayTakeName(ctx: StepContext, leading: Leading, id: NodeId, reported: Incarnation): boolean {
  if (lookUp(leading.senders, id) !== undefined && !mayDisplace(ctx, leading, id)) return false;
  // There is no failsafe plan until the member is readmitted.
  const isMember = memberOf(leading.ruleset, id)?.incarnation === lookUp(leading.liveIncarnations, id);
  if (isMember && neededWithoutSidecar(ctx, leading.effectiveRulesets).length > 0) return false;
  if (ctx.config.admitObservers) return true;
  const isNamed = leading.ruleset.members.some((m) => m.id === id && m.incarnation === reported);
  return isNamed || leading.change?.request.targetMembers?.some((m) => m.id === id && m.readmit) === true;
}

/**
 * Updates the slots. `advanceLeader` sets `synchronous_standby_names` first, so that it does not count a wiped node.
 */
export function reconcileSlots(ctx: StepContext): void {
  const { leading, postgres } = ctx.volatile;
  if (leading === null || postgres.op !== null) return;
  const { sweepAtMs } = leading;
  if (sweepAtMs !== null && !hasPassed(ctx, sweepAtMs)) return;
  const followers = requiredSlots(ctx, leading);
  if (sweepAtMs === null && sameIdentities(followers, leading.served)) return;
  displaceRelocated(ctx, leading, followers);
  updateLeading(ctx, { serving: followers });
  ctx.operate({ kind: "set_followers", followers }, leading.term);
}

/** The slots requested by `reconcileSlots` are in place, and those of other followers are dropped. */
export function onFollowersSet(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  const dropped = leading.served.map((s) => s.id).filter((id) => !leading.serving.some((s) => s.id === id));
  updateLeading(ctx, { served: leading.serving, sweepAtMs: null });
  if (dropped.length > 0)
    ctx.logEvent("info", "released", `dropped the replication slot of ${dropped.join(" and ")}`, {
      nodes: dropped,
    });
}

/** Whether exactly the required slots exist. */
export function areSlotsCurrent(ctx: StepContext, leading: Leading): boolean {
  return sameIdentities(requiredSlots(ctx, leading), leading.served);
}

/** The incarnation that may connect under this name; undefined until its slot exists. */
export function servedIncarnation(leading: Leading, id: NodeId): Incarnation | undefined {
  const live = lookUp(leading.liveIncarnations, id);
  return leading.served.some((s) => s.id === id && s.incarnation === live) ? live : undefined;
}

/**
 * Whether the server in a relocated node's former location can no longer acknowledge commits. Its slot has been dropped,
 * or the node has occupied a shared one until that server was stopped.
 */
export function isFormerServerExcluded(ctx: StepContext, leading: Leading, status: NodeStatus): boolean {
  const relocation = slotRelocationOf(status.moved);
  const { node: id, incarnation } = status;
  if (relocation !== undefined)
    return leading.served.some((owner) => sameSlotOwner(owner, { id, incarnation, relocation }));
  const holdMs = sharedSlotHoldMs(ctx, { leaseAsk: leaseRequestOf(ctx.state()) });
  return hasPassed(ctx, lookUp(leading.senders, id)?.sinceMs ?? ctx.nowMs, holdMs);
}

function requiredSlots(ctx: StepContext, leading: Leading): SlotOwner[] {
  return followersToServe(ctx, leading).flatMap((id) => {
    const incarnation = lookUp(leading.liveIncarnations, id);
    return incarnation === undefined ? [] : [slotOwnerOf(ctx, { id, incarnation })];
  });
}

function sameIdentities(a: readonly SlotOwner[], b: readonly SlotOwner[]): boolean {
  return a.length === b.length && a.every((s, i) => sameSlotOwner(s, b[i]));
}
