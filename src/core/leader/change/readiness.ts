/** Preconditions of a ruleset change: a joint quorum of the old and new rulesets must be connected and caught up. */

import { LAG_CAUGHT_UP_BYTES } from "../../limits.js";
import { lookUp } from "../../lookup.js";
import type { AdminRefusal } from "../../messages/admin_requests.js";
import { enforcementFor } from "../../quorum/enforcement.js";
import { satisfiedAll } from "../../quorum/policy.js";
import { withLiveIncarnations } from "../../ruleset/members.js";
import type { NodeId, Ruleset } from "../../ruleset/ruleset.js";
import { memberOf, sameRuleset } from "../../ruleset/ruleset.js";
import type { RequestedRuleset } from "../../state/change.js";
import type { Leading } from "../../state/leading.js";
import type { StepContext } from "../../state/step_context.js";
import { holdsLease, leaseRulesets, missingGrantors } from "../../term/lease_held.js";
import { describeConflictingChange } from "../../view/active_requests.js";
import { isDelayedPeer } from "../../view/apply_delay.js";
import { FORCE_REMOVED_HINT, wasForceRemoved } from "../../view/membership.js";
import { isFresh, reportedIncarnation } from "../../view/peers.js";
import { isRecalled, relayedFollowers } from "../../view/relays.js";
import { neededWithoutSidecar } from "./failsafe_reliance.js";
import { buildTargetRuleset } from "./target_ruleset.js";

interface Blocker {
  readonly refusal: AdminRefusal;
  readonly isTransient: boolean;
}

type LeadershipCheck =
  { readonly ok: true; readonly leading: Leading } | { readonly ok: false; readonly refusal: AdminRefusal };

/** Only an established leader changes the ruleset, one change at a time. */
export function checkLeadershipForChange(ctx: StepContext): LeadershipCheck {
  const { leading, following, leaderTransfer } = ctx.volatile;
  const refused = (code: AdminRefusal["code"], reason: string, nextStep: string): LeadershipCheck => ({
    ok: false,
    refusal: { code, reason, missing: [], nextStep },
  });
  if (leading?.stage !== "established") {
    const leader = following?.leader ?? null;
    const reason =
      leading === null
        ? `${ctx.self} is not the leader, and only the leader can change the ruleset`
        : `${ctx.self} is not yet established as leader of term ${leading.term}`;
    return refused(
      "not_leader",
      reason,
      leader === null ? "retry when a leader is established" : `send the request to ${leader}`,
    );
  }
  if (leaderTransfer !== null)
    return refused(
      "handover_under_way",
      `a ${leaderTransfer.kind} is in progress`,
      "send the request to the next leader",
    );
  if (ctx.volatile.restart?.stage === "restarting")
    return refused("restart_under_way", "the primary is being restarted", "retry shortly");
  if (leading.change === null) return { ok: true, leading };
  const { reason, nextStep } = describeConflictingChange(leading.change);
  return refused("change_under_way", reason, nextStep);
}

type ChangeEvaluation =
  | { readonly kind: "may_begin"; readonly target: Ruleset }
  | { readonly kind: "not_now"; readonly target: Ruleset; readonly blocker: Blocker }
  /** The request does not produce a valid ruleset. */
  | { readonly kind: "no_rules"; readonly blocker: Blocker };

export function evaluateChange(ctx: StepContext, leading: Leading, request: RequestedRuleset): ChangeEvaluation {
  const built = buildTargetRuleset(
    leading.ruleset,
    request,
    (id) => reportedIncarnation(ctx, id),
    (id) => {
      const status = lookUp(ctx.volatile.peers, id)?.status ?? null;
      return status === null ? undefined : { ...status.facts, witness: status.witness !== undefined };
    },
  );
  if (!built.ok) return { kind: "no_rules", blocker: built };
  const target = built.ruleset;
  const blocker = sameRuleset(target, leading.ruleset) ? null : findChangeBlocker(ctx, leading, target);
  return blocker === null ? { kind: "may_begin", target } : { kind: "not_now", target, blocker };
}

/** The followers that have caught up. The synchronous standbys for the joint quorum are chosen from them. */
export function readyFollowers(ctx: StepContext, { senders, quorumLsn }: Leading): NodeId[] {
  // PostgreSQL may list a connection for a while after its node has died, so the sidecar must be reachable too.
  return Object.entries(senders)
    .filter(([id, sender]) => sender.flushLsn + LAG_CAUGHT_UP_BYTES >= quorumLsn && isReachable(ctx, id))
    .map(([id]) => id)
    .sort();
}

/** What prevents a change to `target`, either permanently or until its nodes are ready. */
function findChangeBlocker(ctx: StepContext, leading: Leading, target: Ruleset): Blocker | null {
  const forceRemoved = target.members.filter((member) => wasForceRemoved(ctx, member)).map(({ id }) => id);
  if (forceRemoved.length > 0) {
    const reason = `cannot add ${forceRemoved.join(" and ")}: a force-removed incarnation can never rejoin`;
    return {
      isTransient: false,
      refusal: { code: "invalid_ruleset", reason, missing: [], nextStep: FORCE_REMOVED_HINT },
    };
  }
  const delayed = target.members
    .filter(
      ({ id, incarnation }) => memberOf(leading.ruleset, id)?.incarnation !== incarnation && isDelayedPeer(ctx, id),
    )
    .map(({ id }) => id);
  if (delayed.length > 0) {
    const reason = `cannot add ${delayed.join(" and ")}: a delayed observer cannot be a member`;
    const nextStep = "remove recovery_min_apply_delay from the node's configuration and reload it, then retry";
    return { isTransient: false, refusal: { code: "invalid_ruleset", reason, missing: [], nextStep } };
  }
  const leaderless = findPauseBlocker(ctx, target);
  if (leaderless !== null) return leaderless;
  const joint = [leading.ruleset, target];
  const compiled = enforcementFor(joint, ctx.self);
  if (!compiled.ok) {
    const outside = memberOf(target, ctx.self)?.eligible !== true;
    const nextStep = outside
      ? `first switch over to a node that is eligible under the new ruleset, in which ${ctx.self} would not count ` +
        "toward the quorum"
      : "change the ruleset in smaller steps, or first bring the missing nodes back online";
    const reason = `synchronous_standby_names cannot enforce the old and new rulesets together: ${compiled.reason}`;
    return { isTransient: false, refusal: { code: "not_enforceable", reason, missing: [], nextStep } };
  }
  const followers = readyFollowers(ctx, leading);
  // A request recalls the relayed nodes that it needs. Only a dry run relies on one that is still relayed.
  const ready = new Set<NodeId>([ctx.self, ...followers, ...relayedFollowers(ctx.state())]);
  const liveJoint = withLiveIncarnations(joint, leading.liveIncarnations);
  const missing = target.members
    .filter((m) => m.id !== ctx.self && (!ready.has(m.id) || lookUp(leading.liveIncarnations, m.id) !== m.incarnation))
    .map((m) => m.id);
  const named = missing.map((id) => `${id} (${describeMissingNode(ctx, leading, id)})`).join(", ");
  const notConnected = (reason: string, nextStep: string): Blocker => ({
    isTransient: true,
    refusal: { code: "not_connected", reason, missing, nextStep },
  });
  if (!satisfiedAll(liveJoint, ctx.self, ready))
    return notConnected(
      "no joint quorum of the old and new rulesets is connected and caught up; missing: " +
        `${named || "members of the old ruleset"}`,
      "bring the missing nodes back online and retry when they are streaming, or let the request wait",
    );
  // A new member without the data would raise the quorum without contributing to it.
  if (missing.some((id) => memberOf(leading.ruleset, id) === undefined && mayCatchUp(ctx, leading, id)))
    return notConnected(
      `the new member has not caught up yet; missing: ${named}`,
      "cloning continues in the background; retry later, or let the request wait longer",
    );
  return findLeaseBlocker(ctx, leading, target);
}

/**
 * A node that promised a higher term never follows this leader. Once it is a member, it causes an election for a higher
 * term.
 */
function mayCatchUp({ volatile }: StepContext, { term }: Leading, id: NodeId): boolean {
  return (lookUp(volatile.peers, id)?.status?.promise ?? term) <= term;
}

/**
 * During joint consensus the lease must also block elections under the new ruleset, so the leader must hold it in
 * advance, and from the sidecars.
 */
function findLeaseBlocker(ctx: StepContext, leading: Leading, target: Ruleset): Blocker | null {
  const rulesets = [...leaseRulesets(leading), target];
  const withoutSidecar = neededWithoutSidecar(ctx, rulesets);
  if (holdsLease(ctx, rulesets) && withoutSidecar.length === 0) return null;
  const missing = [...missingGrantors(ctx, rulesets), ...withoutSidecar];
  const reason =
    `${ctx.self} holds no lease under the old and new rulesets together: no recent grant from ` +
    `${missing.join(" and ")}, so another leader could be elected`;
  const nextStep = "check why the missing nodes do not respond, or let the request wait";
  return { isTransient: true, refusal: { code: "lease_not_held", reason, missing, nextStep } };
}

/** While elections are paused, a leader that becomes ineligible would step down without a successor. */
function findPauseBlocker(ctx: StepContext, target: Ruleset): Blocker | null {
  const { pause } = ctx.durable;
  if (!pause.paused || memberOf(target, ctx.self)?.eligible === true) return null;
  const reason =
    `elections are paused (requested on ${pause.by}): ${ctx.self} is not eligible under the new ruleset and would ` +
    "have no successor";
  const nextStep = "run quorate resume, or first switch over to a node that is eligible under the new ruleset";
  return { isTransient: true, refusal: { code: "paused", reason, missing: [], nextStep } };
}

function isReachable(ctx: StepContext, id: NodeId): boolean {
  return isFresh(ctx.state(), lookUp(ctx.volatile.peers, id));
}

function describeMissingNode(ctx: StepContext, leading: Leading, id: NodeId): string {
  const sender = lookUp(leading.senders, id);
  const status = lookUp(ctx.volatile.peers, id)?.status;
  if (!isReachable(ctx, id)) return "unreachable";
  if (sender !== undefined) return `${leading.quorumLsn - sender.flushLsn} bytes behind`;
  if (isRecalled(leading, id)) return "returning from its relay";
  if (reportedIncarnation(ctx, id) === undefined || status == null) return "unreachable";
  if (status.promise > leading.term) return `promised term ${status.promise}, so it rejects leaders of lower terms`;
  return status.postgres === "cloning" || status.postgres === "rewinding" ? status.postgres : "not streaming";
}
