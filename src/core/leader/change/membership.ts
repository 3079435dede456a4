/**
 * Handles a request to change the policy, the membership or the attributes of members. Anything that the request does
 * not mention keeps its current value.
 */

import type { AdminRefusal, MemberUpdate, RulesetChangeRequest } from "../../messages/admin_requests.js";
import type { EnforcedSetting } from "../../messages/informational.js";
import { enforcementFor } from "../../quorum/enforcement.js";
import { formatSyncStandbyNames } from "../../quorum/sync_standby_names.js";
import { findConflictingName, NAME_CONFLICT_HINT } from "../../ruleset/node_names.js";
import type { Member, NodeId, Ruleset } from "../../ruleset/ruleset.js";
import type { RequestedMember, RequestedRuleset } from "../../state/change.js";
import { type StepContext, updateLeading } from "../../state/step_context.js";
import { refuseChange, replyToChange } from "../../term/change_reply.js";
import { reportedIncarnation } from "../../view/peers.js";
import { requestChange } from "./change.js";
import { checkLeadershipForChange, evaluateChange, readyFollowers } from "./readiness.js";

export function onChangeRuleset(ctx: StepContext, call: string, adminRequest: RulesetChangeRequest): void {
  const { join, remove, members, policy, regions, homeSwitch, singleNode, waitMs, cause } = adminRequest;
  const present = ctx.volatile.leading?.ruleset.members ?? [];
  const staying = present.map(({ id }) => id).filter((id) => !remove.includes(id));
  const fault =
    refuseJoinWhileBootstrappingAlone(ctx, join) ??
    validateJoiningNames(ctx, staying, join) ??
    validateMemberAttributes(ctx, [...staying, ...join], members);
  if (fault !== null) return refuseChange(ctx, call, fault);
  const kept = staying.filter((id) => !join.includes(id));
  const again = join.filter((id) => wasWiped(ctx, present, id));
  const targetMembers = [...kept, ...join].map((id) =>
    withRequestedAttributes({ id, readmit: again.includes(id), labels: null, eligible: null, priority: null }, members),
  );
  const request = { policy, regions, homeSwitch, targetMembers, singleNode, waitMs, cause };
  if (adminRequest.dryRun) return onDryRun(ctx, call, request);
  requestChange(ctx, call, request);
  const { leading } = ctx.volatile;
  if (leading?.change?.call === call)
    updateLeading(ctx, { invited: leading.invited.filter((id) => !remove.includes(id)) });
}

/**
 * Example: n1 grows to three members, but its file still lists only n1. If n1 then lost its disk, it would bootstrap an
 * empty cluster, and accept writes beside n2 and n3.
 */
function refuseJoinWhileBootstrappingAlone(
  { config, self, volatile }: StepContext,
  join: readonly NodeId[],
): AdminRefusal | null {
  const { nodes, founded, kubernetes } = config.initial;
  if (volatile.leading === null || join.every((id) => id === self) || nodes.length > 1 || founded === true) return null;
  return {
    code: "invalid_ruleset",
    reason: `the configuration of ${self} lists only one member, which would bootstrap a second cluster after losing its disk`,
    missing: [],
    nextStep:
      kubernetes === true
        ? "raise `replicas` with helm upgrade instead"
        : `add the new nodes to the file on ${self}, remove single_node, run quorate reload ${self}, then retry`,
  };
}

function validateMemberAttributes(
  { volatile }: StepContext,
  members: readonly NodeId[],
  requested: readonly MemberUpdate[],
): AdminRefusal | null {
  // A node that is not the leader refuses the request later, and names the leader.
  const nonMembers =
    volatile.leading === null ? [] : requested.map(({ id }) => id).filter((id) => !members.includes(id));
  if (nonMembers.length === 0) return null;
  const reason = `cannot set attributes of ${nonMembers.join(" and ")}: not a member of the new ruleset`;
  return {
    code: "invalid_ruleset",
    reason,
    missing: [],
    nextStep: "add the node in the same request, or omit its attributes",
  };
}

function withRequestedAttributes(member: RequestedMember, requested: readonly MemberUpdate[]): RequestedMember {
  const attributes = requested.find(({ id }) => id === member.id);
  if (attributes === undefined) return member;
  return {
    ...member,
    labels: attributes.labels ?? member.labels,
    eligible: attributes.eligible ?? member.eligible,
    priority: attributes.priority ?? member.priority,
  };
}

/** Whether a member reports a different incarnation than the ruleset lists. */
function wasWiped(ctx: StepContext, present: readonly Member[], id: NodeId): boolean {
  const reported = reportedIncarnation(ctx, id);
  return reported !== undefined && present.some((member) => member.id === id && member.incarnation !== reported);
}

/** The joining nodes' names must be distinct to PostgreSQL. `members` are the remaining members. */
function validateJoiningNames(
  ctx: StepContext,
  members: readonly NodeId[],
  join: readonly NodeId[],
): AdminRefusal | null {
  const refusal = { code: "invalid_ruleset", missing: [] } as const;
  // An observer is already streaming, and would count toward the quorum once a node with an equivalent name is a
  // member.
  const served = (ctx.volatile.leading?.served ?? []).map(({ id }) => id);
  for (const id of join.filter((joining) => !members.includes(joining))) {
    const other = findConflictingName(id, [...members, ...join, ...served]);
    if (other !== undefined)
      return {
        ...refusal,
        reason: `PostgreSQL treats the node names ${id} and ${other} as equal`,
        nextStep: NAME_CONFLICT_HINT,
      };
  }
  return null;
}

/** Reports what a ruleset change would do, without changing anything. */
function onDryRun(ctx: StepContext, call: string, request: RequestedRuleset): void {
  const leadership = checkLeadershipForChange(ctx);
  if (!leadership.ok) return refuseChange(ctx, call, leadership.refusal);
  const { leading } = leadership;
  const evaluation = evaluateChange(ctx, leading, request);
  if (evaluation.kind === "no_rules") return refuseChange(ctx, call, evaluation.blocker.refusal);
  const { target } = evaluation;
  const mayBegin = evaluation.kind === "may_begin";
  const { ruleset: before, liveIncarnations, term } = leading;
  // Assume that absent nodes are present, because the change would wait for them.
  const [live, ready] = mayBegin ? [liveIncarnations, readyFollowers(ctx, leading)] : [undefined, null];
  const enforced = (rulesets: readonly Ruleset[]): EnforcedSetting | null => {
    const enforcement = enforcementFor(rulesets, ctx.self, live, ready);
    return enforcement.ok
      ? { names: formatSyncStandbyNames(enforcement.rule, term), exact: enforcement.rule.exact }
      : null;
  };
  const plan = {
    before,
    after: target,
    refusal: evaluation.kind === "may_begin" ? null : evaluation.blocker.refusal,
    enforced: { before: enforced([before]), joint: enforced([before, target]), after: enforced([target]) },
  };
  replyToChange(ctx, call, { kind: "planned", plan });
}
