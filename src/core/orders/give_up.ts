/** Which members an order gives up, or why none: each of them must be gone, and every other one must know such records. */

import { lookUp } from "../look_up.js";
import type { GiveUpRequest, OrderRefusal } from "../messages/operators.js";
import { decide } from "../proposal/decide.js";
import { byRank } from "../proposal/from_statuses.js";
import { decideGivingUp, isAmong } from "../proposal/give_up.js";
import { inForce } from "../ruleset/in_force.js";
import type { NodeId, NodeIdentity } from "../ruleset/ruleset.js";
import type { Answer, GivingUp } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";
import { isNamedBy, membersKnown } from "../view/membership.js";
import { isFresh, shownIncarnation } from "../view/peers.js";

type Named =
  | { readonly ok: true; readonly givingUp: GivingUp }
  | { readonly ok: false; readonly refusal: OrderRefusal };

export function namesOf({ members }: GivingUp): string {
  return [...new Set(members.map(({ id }) => id))].join(" and ");
}

/**
 * The members that the order names. A node that was wiped may run under its old name: its old incarnation is gone all the
 * same.
 */
export function membersToGiveUp(ctx: StepContext, { nodes, policy }: GiveUpRequest): Named {
  const refused = (
    code: OrderRefusal["code"],
    reason: string,
    missing: readonly NodeId[],
    nextStep: string,
  ): Named => ({
    ok: false,
    refusal: { code, reason, missing, nextStep },
  });
  const members = membersKnown(ctx.state());
  const gone = members.filter(({ id }) => nodes.includes(id));
  const unknown = nodes.filter((id) => !gone.some((member) => member.id === id));
  if (unknown.length > 0)
    return refused(
      "target_unknown",
      `no rules name ${unknown.join(" and ")}`,
      [],
      "leave it out: only members are given up",
    );
  const there = gone.filter(({ id, incarnation }) => shownIncarnation(ctx, id) === incarnation).map(({ id }) => id);
  if (there.length > 0)
    return refused("not_gone", `${there.join(" and ")} runs`, [], "give up only nodes that never run again");
  const served = streamingFrom(ctx, gone);
  if (served !== null)
    return refused(
      "not_gone",
      `${served.follower} streams from ${served.leader}, so that one runs`,
      [],
      "see quorate status",
    );
  const earlier = members
    .filter((member) => !isAmong(gone, member) && member.id !== ctx.self)
    .map(({ id }) => id)
    .filter(
      (id) =>
        isFresh(ctx.state(), lookUp(ctx.volatile.peers, id)) &&
        lookUp(ctx.volatile.peers, id)?.status?.knowsGivenUp !== true,
    );
  if (earlier.length > 0)
    return refused(
      "earlier_version",
      `${earlier.join(" and ")} runs an earlier version of Quorate, which gives up no nodes`,
      [],
      `upgrade ${earlier.join(" and ")}, then ask again`,
    );
  return { ok: true, givingUp: { members: gone, policy, observers: ctx.config.observers } };
}

/** A node that still receives WAL of a leader proves that the leader runs, although this node does not hear it. */
function streamingFrom(ctx: StepContext, gone: readonly NodeIdentity[]): { follower: NodeId; leader: NodeId } | null {
  const state = ctx.state();
  for (const [follower, peer] of Object.entries(ctx.volatile.peers)) {
    if (!isFresh(state, peer)) continue;
    const { leader, streaming, suspects } = peer.status;
    if (streaming && suspects === 0n && leader !== null && gone.some(({ id }) => id === leader))
      return { follower, leader };
  }
  return null;
}

/** Why nodes are not given up now: an election does without that, or would not succeed with it either. */
export function whyNotGivenUp(ctx: StepContext, givingUp: GivingUp, answers: readonly Answer[]): OrderRefusal | null {
  const prefer = byRank(ctx.state());
  const ordinary = decide(answers, ctx.config.initial, prefer);
  const names = namesOf(givingUp);
  if (ordinary.ok)
    return {
      code: "not_needed",
      reason: `the nodes that run can elect a leader, and keep all commits: ${names} need not be given up`,
      missing: [],
      nextStep: `once there is a leader, quorate remove takes ${names} out of the rules`,
    };
  const decision = decideGivingUp(ordinary, answers, givingUp, { prefer, failed: [], mayBeCandidate: () => true });
  if (decision.ok) return null;
  const { reason, missing, nextStep } = decision.blocked;
  return { code: "not_possible", reason, missing, nextStep };
}

/** Whether the log of this leader says that all of them were given up. */
export function areGivenUp(ctx: StepContext, { members }: GivingUp, leader: NodeId): boolean {
  const records = leader === ctx.self ? ctx.postgres.rulesets : lookUp(ctx.volatile.peers, leader)?.status?.rulesets;
  const rules = inForce(records ?? []);
  return members.every((member) => isNamedBy(rules, member));
}
