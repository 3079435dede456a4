/**
 * An operator changes the policy, what the rules say of members, and who is a member. All that the order does not name
 * stays as it is at that moment.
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
  // A node that does not lead refuses the order itself, and names the leader.
  const foreign = volatile.leading === null ? [] : ordered.map(({ id }) => id).filter((id) => !cohort.includes(id));
  if (foreign.length === 0) return null;
  const reason = `${foreign.join(" and ")} would be no member: the rules say nothing of other nodes`;
  return {
    code: "invalid_ruleset",
    reason,
    missing: [],
    nextStep: "let the node join in the same order, or leave it out",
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

/** A member that shows another incarnation than the rules name. */
function wasWiped(ctx: StepContext, present: readonly Member[], id: NodeId): boolean {
  const shown = shownIncarnation(ctx, id);
  return shown !== undefined && present.some((member) => member.id === id && member.incarnation !== shown);
}

// Whether nodes may join under their names: Postgres must tell them apart, and every member's version must take them.

/** Why the cluster cannot have nodes of these names, or cannot have them yet. `members` stay. */
function faultOfNames(ctx: StepContext, members: readonly NodeId[], join: readonly NodeId[]): OrderRefusal | null {
  const refusal = { code: "invalid_ruleset", missing: [] } as const;
  // An observer streams already: its copy would count as soon as its namesake is a member.
  const served = (ctx.volatile.leading?.served ?? []).map(({ id }) => id);
  for (const id of join.filter((joining) => !members.includes(joining))) {
    const other = findNamesake(id, [...members, ...join, ...served]);
    if (other !== undefined)
      return { ...refusal, reason: `Postgres takes ${id} and ${other} for the same name`, nextStep: HOW_NAMES_DIFFER };
    const old = isPlainName(id) ? [] : members.filter((member) => isEarlier(ctx, member));
    if (old.length === 0) continue;
    return {
      ...refusal,
      reason: `${old.join(" and ")} run${old.length === 1 ? "s" : ""} an earlier version of Quorate, which takes no node named ${id}`,
      nextStep: `upgrade ${old.join(" and ")}, then ask again`,
    };
  }
  return null;
}

/** Whether the member's last status came from a version that takes plain names alone. */
function isEarlier(ctx: StepContext, member: NodeId): boolean {
  const status = lookUp(ctx.volatile.peers, member)?.status ?? null;
  return status !== null && status.takesAnyName !== true;
}

/** What a change of the rules would do, for an operator who asks before giving the order. Nothing is changed. */
function onDryRun(ctx: StepContext, call: string, request: RulesWanted): void {
  const office = officeToChange(ctx);
  if (!office.ok) return refuseChange(ctx, call, office.refusal);
  const { leading } = office;
  const judged = judge(ctx, leading, request);
  if (judged.kind === "no_rules") return refuseChange(ctx, call, judged.obstacle.refusal);
  const { target } = judged;
  const mayBegin = judged.kind === "may_begin";
  const { ruleset: before, liveIncarnations, term } = leading;
  // A node that is not there yet is taken to be there: the change waits for it.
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
