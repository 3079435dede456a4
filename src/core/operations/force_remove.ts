/** Validates a forced removal. Each named member must be gone. */

import { FORCED_PROMOTION_LEAP, TERM_LEAP_MAX } from "../limits.js";
import { lookUp } from "../lookup.js";
import type { AdminRefusal, ForceRemoveRequest } from "../messages/admin_requests.js";
import { COLLATION_DIFFERS } from "../proposal/consent.js";
import { decide } from "../proposal/decide.js";
import { decideForceRemoval } from "../proposal/force_remove.js";
import { byRank } from "../proposal/pre_vote.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { regionOf } from "../ruleset/regions.js";
import type { NodeId, NodeIdentity } from "../ruleset/ruleset.js";
import type { ForceRemoval, NodeReply } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";
import { isDelayedPeer } from "../view/apply_delay.js";
import { nextTerm } from "../view/leaders.js";
import { isForceRemovedIn, knownMembers } from "../view/membership.js";
import { isFresh, reportedIncarnation } from "../view/peers.js";
import { unsupervisedLeader } from "../view/unsupervised.js";
import { TERM_NONE, type Term } from "../wal/position.js";
import { checkRegion } from "./confirm_region.js";

type ForceRemovalCheck =
  | { readonly ok: true; readonly forceRemoval: ForceRemoval; readonly minTerm: Term }
  | { readonly ok: false; readonly refusal: AdminRefusal };

export function formatRemovedNodes({ members }: ForceRemoval): string {
  return [...new Set(members.map(({ id }) => id))].join(" and ");
}

/**
 * The members that the request names. A wiped node may be running under its old name; its old incarnation is still
 * gone.
 */
export function resolveForceRemoval(ctx: StepContext, request: ForceRemoveRequest): ForceRemovalCheck {
  const { nodes, policy, stranded } = request;
  const refused = (
    code: AdminRefusal["code"],
    reason: string,
    missing: readonly NodeId[],
    nextStep: string,
  ): ForceRemovalCheck => ({
    ok: false,
    refusal: { code, reason, missing, nextStep },
  });
  const members = knownMembers(ctx.state());
  const removedMembers = members.filter(({ id }) => nodes.includes(id));
  const unknown = nodes.filter((id) => !removedMembers.some((member) => member.id === id));
  if (unknown.length > 0)
    return refused(
      "target_unknown",
      `not a member of the cluster: ${unknown.join(" and ")}`,
      [],
      "list only members; other nodes cannot be force-removed",
    );
  const running = removedMembers
    .filter(({ id, incarnation }) => reportedIncarnation(ctx, id) === incarnation)
    .map(({ id }) => id);
  if (running.length > 0)
    return refused(
      "not_gone",
      `cannot force-remove ${running.join(" and ")}: still running`,
      [],
      "force-remove only nodes that are lost or stopped",
    );
  const served = streamingFrom(ctx, removedMembers);
  if (served !== null)
    return refused(
      "not_gone",
      `${served.leader} is still running: ${served.follower} is streaming from it`,
      [],
      "check quorate status",
    );
  // A standby can send only the WAL that it has replayed, so an election would wait for the whole delay.
  const observers = ctx.config.observers.filter((id) => !isDelayedPeer(ctx, id));
  return {
    ok: true,
    forceRemoval: { members: removedMembers, policy, observers, stranded },
    minTerm: minTermOf(ctx, request),
  };
}

/** Avoids the timeline numbers of the removed side (design/regions.md#forks). */
function minTermOf(ctx: StepContext, { nodes, archivedTimeline = TERM_NONE }: ForceRemoveRequest): Term {
  const next = nextTerm(ctx);
  const members = effectiveRulesetsOf(ctx.postgres.rulesets)?.newest.members ?? [];
  const hasRegion = members.some((member) => nodes.includes(member.id) && regionOf(member) !== null);
  // The other members would refuse a term that far ahead.
  const isUsable = archivedTimeline >= next && archivedTimeline < next + TERM_LEAP_MAX / 2n;
  return (isUsable ? archivedTimeline + 1n : next) + (hasRegion ? FORCED_PROMOTION_LEAP : 0n);
}

/** A follower that still receives WAL proves that its leader is running, even if this node cannot reach that leader. */
function streamingFrom(
  ctx: StepContext,
  removedMembers: readonly NodeIdentity[],
): { follower: NodeId; leader: NodeId } | null {
  const state = ctx.state();
  const { leader: unsupervised } = unsupervisedLeader(state) ?? {};
  if (unsupervised !== undefined && removedMembers.some(({ id }) => id === unsupervised))
    return { follower: ctx.self, leader: unsupervised };
  for (const [follower, peer] of Object.entries(ctx.volatile.peers)) {
    if (!isFresh(state, peer)) continue;
    const { leader, streaming, suspects } = peer.status;
    if (streaming && suspects === 0n && leader !== null && removedMembers.some(({ id }) => id === leader))
      return { follower, leader };
  }
  return null;
}

/** Refuses a forced removal if an ordinary election is possible, or if the election would fail despite the removal. */
export function checkForceRemoval(
  ctx: StepContext,
  forceRemoval: ForceRemoval,
  answers: readonly NodeReply[],
): AdminRefusal | null {
  const prefer = byRank(ctx.state());
  const ordinary = decide(answers, ctx.config.initial, prefer);
  const names = formatRemovedNodes(forceRemoval);
  if (ordinary.ok)
    return (
      checkRegion(ctx.self, ordinary.proposal, answers) ?? {
        code: "not_needed",
        reason: `forced removal of ${names} is not needed: the running nodes can elect a leader without data loss`,
        missing: [],
        nextStep: `when there is a leader, use quorate remove to remove ${names} from the cluster`,
      }
    );
  const decision = decideForceRemoval(ordinary, answers, forceRemoval, {
    prefer,
    failed: [],
    mayBeCandidate: () => true,
  });
  if (decision.ok) return null;
  const { code, reason, missing, nextStep } = decision.blocked;
  return { code: code === COLLATION_DIFFERS ? "target_unfit" : "not_possible", reason, missing, nextStep };
}

/** Whether this leader's WAL records all these members as force-removed. */
export function areForceRemoved(ctx: StepContext, { members }: ForceRemoval, leader: NodeId): boolean {
  const records = leader === ctx.self ? ctx.postgres.rulesets : lookUp(ctx.volatile.peers, leader)?.status?.rulesets;
  const rules = effectiveRulesetsOf(records ?? []);
  return members.every((member) => isForceRemovedIn(rules, member));
}
