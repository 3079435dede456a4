/**
 * Checks that every member can read the new ruleset. An older version rejects each record and message that contains it.
 */

import { MEMBERS_MAX_LEGACY } from "../../limits.js";
import { lookUp } from "../../lookup.js";
import type { AdminRefusal } from "../../messages/admin_requests.js";
import { plainCopyCount } from "../../ruleset/policy.js";
import { type Member, memberOf, type Ruleset } from "../../ruleset/ruleset.js";
import type { StepContext } from "../../state/step_context.js";

export function checkMemberVersions(ctx: StepContext, current: Ruleset, target: Ruleset): AdminRefusal | null {
  return (
    checkWitnessSupport(ctx, current, target) ??
    checkRulesetSupport(ctx, current, target) ??
    checkHomeSupport(ctx, current, target) ??
    checkSingleNodeSupport(ctx, target)
  );
}

/** A single member acknowledges its own commits, which was introduced together with forced removals. */
function checkSingleNodeSupport(
  { volatile, self }: StepContext,
  { members: [only, ...others] }: Ruleset,
): AdminRefusal | null {
  if (only === undefined || others.length > 0 || only.id === self) return null;
  if (lookUp(volatile.peers, only.id)?.status?.knowsGivenUp === true) return null;
  return {
    code: "invalid_ruleset",
    reason: `${only.id} may be running an older version of Quorate that cannot run as a single node`,
    missing: [only.id],
    nextStep: `upgrade or start the sidecar on ${only.id}, then retry`,
  };
}

function checkHomeSupport({ volatile, self }: StepContext, current: Ruleset, target: Ruleset): AdminRefusal | null {
  if (target.home === undefined) return null;
  const statusOf = (id: string) => lookUp(volatile.peers, id)?.status ?? null;
  // Observers read the rulesets too. If the ruleset already has a home, its members were checked and may be down now.
  const observers = (volatile.leading?.served ?? []).filter(({ id }) => statusOf(id) !== null);
  const readers =
    current.home === undefined
      ? [...current.members, ...target.members, ...observers]
      : target.members.filter(({ id, incarnation }) => memberOf(current, id)?.incarnation !== incarnation);
  const ids = [...new Set(readers.map(({ id }) => id))].sort();
  const old = ids.filter((id) => id !== self && statusOf(id)?.knowsRegions !== true);
  if (old.length === 0) return null;
  const nodes = old.join(" and ");
  return {
    code: "invalid_ruleset",
    reason: `${nodes} may be running an older version of Quorate that does not support a home region`,
    missing: old,
    nextStep: `upgrade Quorate on ${nodes}, or start ${old.length === 1 ? "that node" : "those nodes"}, then retry`,
  };
}

/** An older version could become leader and change the ruleset without notifying the witness. */
function checkWitnessSupport({ volatile, self }: StepContext, current: Ruleset, target: Ruleset): AdminRefusal | null {
  if (!target.members.some(({ witness }) => witness === true)) return null;
  const isOld = ({ id }: Member) => id !== self && lookUp(volatile.peers, id)?.status?.knowsWitnesses !== true;
  // If the ruleset already has a witness, its members were checked earlier and may be down now.
  const members = current.members.some(({ witness }) => witness === true)
    ? target.members.filter(({ id }) => memberOf(current, id) === undefined)
    : [...current.members, ...target.members];
  const old = [...new Set(members.filter(isOld).map(({ id }) => id))].sort();
  if (old.length < 1) return null;
  return {
    code: "invalid_ruleset",
    reason: `${old.join(" and ")} may be running an older version of Quorate that does not support witnesses`,
    missing: [],
    nextStep:
      `upgrade Quorate on ${old.join(" and ")}, or start ${old.length === 1 ? "that node" : "those nodes"}, then ` +
      "retry",
  };
}

function checkRulesetSupport(ctx: StepContext, current: Ruleset, target: Ruleset): AdminRefusal | null {
  const feature = unsupportedFeature(target);
  if (feature === null) return null;
  // Old and new members both decide the change. A member that cannot read the current ruleset either does not
  // contribute, and may be removed.
  const readers = unsupportedFeature(current) === null ? [...current.members, ...target.members] : target.members;
  const old = [...new Set(readers.filter((member) => runsOlderVersion(ctx, member)).map(({ id }) => id))].sort();
  if (old.length === 0) return null;
  return {
    code: "invalid_ruleset",
    reason:
      `${old.join(" and ")} run${old.length === 1 ? "s" : ""} an older version of Quorate that does not support ` +
      `${feature}`,
    missing: [],
    nextStep: `upgrade Quorate on ${old.join(" and ")}, then retry`,
  };
}

/** The feature of this ruleset that older versions do not support; null if there is none. */
function unsupportedFeature({ policy, members }: Ruleset): string | null {
  if (policy !== "majority" && plainCopyCount(policy) === null) return "policies other than majority and at_least";
  if (members.some(({ priority }) => priority !== undefined)) return "priorities";
  return members.length > MEMBERS_MAX_LEGACY ? `more than ${MEMBERS_MAX_LEGACY} members` : null;
}

/** Whether the member's last status came from a version that supports only the original ruleset format. */
function runsOlderVersion({ volatile, self }: StepContext, { id }: Member): boolean {
  const status = lookUp(volatile.peers, id)?.status ?? null;
  return id !== self && status !== null && status.takesAnyRules !== true;
}
