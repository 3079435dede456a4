/**
 * Handles a request to change the policy, the membership or the attributes of members. Anything that the request does
 * not mention keeps its current value.
 */

import { lookUp } from "../../look_up.js";
import type { Enforced } from "../../messages/informational.js";
import type { MemberOrder, OrderRefusal, RulesOrder } from "../../messages/operators.js";
import { enforcementFor } from "../../quorum/enforcement.js";
import { formatNames } from "../../quorum/sync_standby_names.js";
import { findNamesake, HOW_NAMES_DIFFER, isPlainName } from "../../ruleset/node_names.js";
import type { Member, NodeId, Ruleset } from "../../ruleset/ruleset.js";
import type { RulesWanted, WantedMember } from "../../state/change.js";
import { type StepContext, updateLeading } from "../../state/step_context.js";
import { answerChange, refuseChange } from "../../term/change_answer.js";
import { shownIncarnation } from "../../view/peers.js";
import { askForChange } from "./change.js";
import { judge, officeToChange, readyFollowers } from "./readiness.js";

export function onChangeRules(ctx: StepContext, call: string, order: RulesOrder): void {
  const { join, remove, members, policy, waitMs, cause } = order;
  const present = ctx.volatile.leading?.ruleset.cohort ?? [];
  const staying = present.map(({ id }) => id).filter((id) => !remove.includes(id));
  const fault = faultOfNames(ctx, staying, join) ?? faultOfMembers(ctx, [...staying, ...join], members);
  if (fault !== null) return refuseChange(ctx, call, fault);
  const kept = staying.filter((id) => !join.includes(id));
  const again = join.filter((id) => wasWiped(ctx, present, id));
  const cohort = [...kept, ...join].map((id) =>
    asOrdered({ id, again: again.includes(id), labels: null, eligible: null, priority: null }, members),
  );
  const request = { policy, cohort, waitMs, cause };
  if (order.dryRun) return onDryRun(ctx, call, request);
  askForChange(ctx, call, request);
  const { leading } = ctx.volatile;
  if (leading?.change?.call === call)
    updateLeading(ctx, { invited: leading.invited.filter((id) => !remove.includes(id)) });
}

function faultOfMembers(
  { volatile }: StepContext,
  cohort: readonly NodeId[],
  ordered: readonly MemberOrder[],
): OrderRefusal | null {
  // A node that is not the leader refuses the request later, and names the leader.
  const foreign = volatile.leading === null ? [] : ordered.map(({ id }) => id).filter((id) => !cohort.includes(id));
  if (foreign.length === 0) return null;
  const reason = `cannot set attributes of ${foreign.join(" and ")}: not a member of the new ruleset`;
  return {
    code: "invalid_ruleset",
    reason,
    missing: [],
    nextStep: "add the node in the same request, or omit its attributes",
  };
}

function asOrdered(member: WantedMember, ordered: readonly MemberOrder[]): WantedMember {
  const order = ordered.find(({ id }) => id === member.id);
  if (order === undefined) return member;
  return {
    ...member,
    labels: order.labels ?? member.labels,
    eligible: order.eligible ?? member.eligible,
    priority: order.priority ?? member.priority,
  };
}

/** Whether a member reports a different incarnation than the ruleset lists. */
function wasWiped(ctx: StepContext, present: readonly Member[], id: NodeId): boolean {
  const shown = shownIncarnation(ctx, id);
  return shown !== undefined && present.some((member) => member.id === id && member.incarnation !== shown);
}

// Names of joining nodes must be distinct to PostgreSQL, and accepted by the version that each member runs.

/** The refusal if the joining nodes' names cannot be used, or not yet. `members` are the remaining members. */
function faultOfNames(ctx: StepContext, members: readonly NodeId[], join: readonly NodeId[]): OrderRefusal | null {
  const refusal = { code: "invalid_ruleset", missing: [] } as const;
  // An observer is already streaming, and would count toward the quorum once a node with an equivalent name is a
  // member.
  const served = (ctx.volatile.leading?.served ?? []).map(({ id }) => id);
  for (const id of join.filter((joining) => !members.includes(joining))) {
    const other = findNamesake(id, [...members, ...join, ...served]);
    if (other !== undefined)
      return {
        ...refusal,
        reason: `PostgreSQL treats the node names ${id} and ${other} as equal`,
        nextStep: HOW_NAMES_DIFFER,
      };
    const old = isPlainName(id) ? [] : members.filter((member) => isEarlier(ctx, member));
    if (old.length === 0) continue;
    return {
      ...refusal,
      reason:
        `${old.join(" and ")} run${old.length === 1 ? "s" : ""} an older version of Quorate that does not accept ` +
        `the node name ${id}`,
      nextStep: `upgrade Quorate on ${old.join(" and ")}, then retry`,
    };
  }
  return null;
}

/** Whether the member's last status came from a version that accepts only plain node names. */
function isEarlier(ctx: StepContext, member: NodeId): boolean {
  const status = lookUp(ctx.volatile.peers, member)?.status ?? null;
  return status !== null && status.takesAnyName !== true;
}

/** Reports what a ruleset change would do, without changing anything. */
function onDryRun(ctx: StepContext, call: string, request: RulesWanted): void {
  const office = officeToChange(ctx);
  if (!office.ok) return refuseChange(ctx, call, office.refusal);
  const { leading } = office;
  const judged = judge(ctx, leading, request);
  if (judged.kind === "no_rules") return refuseChange(ctx, call, judged.obstacle.refusal);
  const { target } = judged;
  const mayBegin = judged.kind === "may_begin";
  const { ruleset: before, liveIncarnations, term } = leading;
  // Assume that absent nodes are present, because the change would wait for them.
  const [live, ready] = mayBegin ? [liveIncarnations, readyFollowers(ctx, leading)] : [undefined, null];
  const enforced = (rulesets: readonly Ruleset[]): Enforced | null => {
    const found = enforcementFor(rulesets, ctx.self, live, ready);
    return found.ok ? { names: formatNames(found.rule, term), exact: found.rule.exact } : null;
  };
  const plan = {
    before,
    after: target,
    refusal: judged.kind === "may_begin" ? null : judged.obstacle.refusal,
    enforced: { before: enforced([before]), joint: enforced([before, target]), after: enforced([target]) },
  };
  answerChange(ctx, call, { kind: "planned", plan });
}
