/** Whether a change may begin: a quorum of the old and the new rules together is connected and has caught up. */

import { LAG_CAUGHT_UP_BYTES } from "../../limits.js";
import { lookUp } from "../../look_up.js";
import type { OrderRefusal } from "../../messages/operators.js";
import { enforcementFor } from "../../quorum/enforcement.js";
import { satisfiedAll } from "../../quorum/policy.js";
import { withLiveIncarnations } from "../../ruleset/members.js";
import type { NodeId, Ruleset } from "../../ruleset/ruleset.js";
import { memberOf, sameRuleset } from "../../ruleset/ruleset.js";
import type { RulesWanted } from "../../state/change.js";
import type { Leading } from "../../state/leading.js";
import type { StepContext } from "../../state/step_context.js";
import { holdsLease, rulesOf, silentGranters } from "../../term/lease_held.js";
import { GIVEN_UP_ADVICE, wasGivenUp } from "../../view/membership.js";
import { changeInTheWay } from "../../view/orders.js";
import { isFresh, shownIncarnation } from "../../view/peers.js";
import { faultOfVersions } from "./versions.js";
import { rulesetWanted } from "./wanted.js";

interface Obstacle {
  readonly refusal: OrderRefusal;
  readonly passing: boolean;
}

type Office = { readonly ok: true; readonly leading: Leading } | { readonly ok: false; readonly refusal: OrderRefusal };

/** Only an established leader changes the rules, one change at a time. */
export function officeToChange(ctx: StepContext): Office {
  const { leading, following, leaderTransfer } = ctx.volatile;
  const refused = (code: OrderRefusal["code"], reason: string, nextStep: string): Office => ({
    ok: false,
    refusal: { code, reason, missing: [], nextStep },
  });
  if (leading?.stage !== "established") {
    const leader = following?.leader ?? null;
    const reason =
      leading === null
        ? `${ctx.self} does not lead; rules are changed by the leader`
        : `${ctx.self} is not established in term ${leading.term} yet`;
    return refused("not_leader", reason, leader === null ? "ask again once a leader is established" : `ask ${leader}`);
  }
  if (leaderTransfer !== null)
    return refused("handover_under_way", `a ${leaderTransfer.kind} is under way`, "ask the next leader");
  if (leading.change === null) return { ok: true, leading };
  const { reason, nextStep } = changeInTheWay(leading.change);
  return refused("change_under_way", reason, nextStep);
}

type Judgement =
  | { readonly kind: "may_begin"; readonly target: Ruleset }
  | { readonly kind: "not_now"; readonly target: Ruleset; readonly obstacle: Obstacle }
  /** The request makes no valid ruleset. */
  | { readonly kind: "no_rules"; readonly obstacle: Obstacle };

export function judge(ctx: StepContext, leading: Leading, request: RulesWanted): Judgement {
  const wanted = rulesetWanted(
    leading.ruleset,
    request,
    (id) => shownIncarnation(ctx, id),
    (id) => {
      const status = lookUp(ctx.volatile.peers, id)?.status ?? null;
      return status === null ? undefined : { ...status.facts, witness: status.witness !== undefined };
    },
  );
  if (!wanted.ok) return { kind: "no_rules", obstacle: wanted };
  const target = wanted.ruleset;
  const obstacle = sameRuleset(target, leading.ruleset) ? null : obstacleTo(ctx, leading, target);
  return obstacle === null ? { kind: "may_begin", target } : { kind: "not_now", target, obstacle };
}

/** The followers that have caught up. The names for the old and the new rules are chosen out of them. */
export function readyFollowers(ctx: StepContext, { senders, quorumLsn }: Leading): NodeId[] {
  // Postgres may show a connection for a while after its node has died: the node's sidecar must be heard as well.
  return Object.entries(senders)
    .filter(([id, sender]) => sender.flushLsn + LAG_CAUGHT_UP_BYTES >= quorumLsn && isHeard(ctx, id))
    .map(([id]) => id)
    .sort();
}

/** Why a change to the ruleset `target` cannot begin: for good, or because its nodes are not there yet. */
function obstacleTo(ctx: StepContext, leading: Leading, target: Ruleset): Obstacle | null {
  const givenUp = target.cohort.filter((member) => wasGivenUp(ctx, member)).map(({ id }) => id);
  if (givenUp.length > 0) {
    const reason = `${givenUp.join(" and ")} was given up, and this incarnation of it never takes part again`;
    return { passing: false, refusal: { code: "invalid_ruleset", reason, missing: [], nextStep: GIVEN_UP_ADVICE } };
  }
  const unread = faultOfVersions(ctx, leading.ruleset, target);
  if (unread !== null) return { passing: false, refusal: unread };
  const leaderless = noSuccessor(ctx, target);
  if (leaderless !== null) return leaderless;
  const joint = [leading.ruleset, target];
  const compiled = enforcementFor(joint, ctx.self);
  if (!compiled.ok) {
    const outside = memberOf(target, ctx.self)?.eligible !== true;
    const nextStep = outside
      ? `first switch over to a node that may lead under the new rules: the copy of ${ctx.self} would not count there`
      : "change the rules in smaller steps, or bring the missing nodes back first";
    const reason = `Postgres cannot be told to wait for the old and the new rules together: ${compiled.reason}`;
    return { passing: false, refusal: { code: "not_enforceable", reason, missing: [], nextStep } };
  }
  const followers = readyFollowers(ctx, leading);
  const ready = new Set<NodeId>([ctx.self, ...followers]);
  const liveJoint = withLiveIncarnations(joint, leading.liveIncarnations);
  const missing = target.cohort
    .filter((m) => m.id !== ctx.self && (!ready.has(m.id) || lookUp(leading.liveIncarnations, m.id) !== m.incarnation))
    .map((m) => m.id);
  const named = missing.map((id) => `${id} (${whyMissing(ctx, leading, id)})`).join(", ");
  const notConnected = (reason: string, nextStep: string): Obstacle => ({
    passing: true,
    refusal: { code: "not_connected", reason, missing, nextStep },
  });
  if (!satisfiedAll(liveJoint, ctx.self, ready))
    return notConnected(
      `no quorum of the old and the new rules together is connected and caught up; missing: ${named || "members of the old rules"}`,
      "bring the missing nodes back and wait until they stream, or ask to wait for them",
    );
  // A member without the data would be one more that has to be there, and no help.
  if (missing.some((id) => memberOf(leading.ruleset, id) === undefined && mayCatchUp(ctx, leading, id)))
    return notConnected(
      `the new member has not caught up yet; missing: ${named}`,
      "it goes on cloning: ask again later, or ask to wait for longer",
    );
  return unleased(ctx, leading, target);
}

/** A node that promised a higher term follows this leader never: as a member it makes the others elect a higher one. */
function mayCatchUp({ volatile }: StepContext, { term }: Leading, id: NodeId): boolean {
  return (lookUp(volatile.peers, id)?.status?.promise ?? term) <= term;
}

/** Under the joint rules a leader needs a lease against elections by the new rules as well: it must hold it before. */
function unleased(ctx: StepContext, leading: Leading, target: Ruleset): Obstacle | null {
  const rulesets = [...rulesOf(leading), target];
  if (holdsLease(ctx, rulesets)) return null;
  const missing = silentGranters(ctx, rulesets);
  const reason = `${ctx.self} holds no lease under the old and the new rules together: ${missing.join(" and ")} granted it none lately, and another leader could be elected`;
  const nextStep = "see why the missing nodes do not answer, or ask to wait for them";
  return { passing: true, refusal: { code: "lease_not_held", reason, missing, nextStep } };
}

/** While elections are paused, a leader that the new rules do not let lead would leave office without a successor. */
function noSuccessor(ctx: StepContext, target: Ruleset): Obstacle | null {
  const { pause } = ctx.durable;
  if (!pause.paused || memberOf(target, ctx.self)?.eligible === true) return null;
  const reason = `elections are paused, by an order given to ${pause.by}: ${ctx.self} may not lead under the new rules, and would have no successor`;
  const nextStep = "quorate resume, or first switch over to a node that may lead under the new rules";
  return { passing: true, refusal: { code: "paused", reason, missing: [], nextStep } };
}

function isHeard(ctx: StepContext, id: NodeId): boolean {
  return isFresh(ctx.state(), lookUp(ctx.volatile.peers, id));
}

function whyMissing(ctx: StepContext, leading: Leading, id: NodeId): string {
  const sender = lookUp(leading.senders, id);
  const status = lookUp(ctx.volatile.peers, id)?.status;
  if (!isHeard(ctx, id)) return "not heard";
  if (sender !== undefined) return `${leading.quorumLsn - sender.flushLsn} bytes behind`;
  if (shownIncarnation(ctx, id) === undefined || status == null) return "not heard";
  if (status.promise > leading.term)
    return `promised term ${status.promise}: it follows only a leader of a higher term`;
  return status.postgres === "cloning" || status.postgres === "rewinding" ? status.postgres : "does not stream";
}
