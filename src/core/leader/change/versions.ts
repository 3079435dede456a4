/** Whether every member can read the new rules: an earlier version refuses each record and message that has them. */

import { COHORT_MAX_EARLIER } from "../../limits.js";
import { lookUp } from "../../look_up.js";
import type { OrderRefusal } from "../../messages/operators.js";
import { copiesAlone } from "../../ruleset/policy.js";
import { type Member, memberOf, type Ruleset } from "../../ruleset/ruleset.js";
import type { StepContext } from "../../state/step_context.js";

export function faultOfVersions(ctx: StepContext, current: Ruleset, target: Ruleset): OrderRefusal | null {
  return faultOfWitnesses(ctx, current, target) ?? faultOfRules(ctx, current, target);
}

/** An earlier version could lead, and change the rules without telling the witness. */
function faultOfWitnesses({ volatile, self }: StepContext, current: Ruleset, target: Ruleset): OrderRefusal | null {
  if (!target.cohort.some(({ witness }) => witness === true)) return null;
  const isOld = ({ id }: Member) => id !== self && lookUp(volatile.peers, id)?.status?.knowsWitnesses !== true;
  // Those that are members beside a witness have been asked before, and may be away now.
  const members = current.cohort.some(({ witness }) => witness === true)
    ? target.cohort.filter(({ id }) => memberOf(current, id) === undefined)
    : [...current.cohort, ...target.cohort];
  const old = [...new Set(members.filter(isOld).map(({ id }) => id))].sort();
  if (old.length < 1) return null;
  return {
    code: "invalid_ruleset",
    reason: `${old.join(" and ")} may run an earlier version of Quorate, which knows no witnesses`,
    missing: [],
    nextStep: `upgrade ${old.join(" and ")}, or start ${old.length === 1 ? "it" : "them"}, then ask again`,
  };
}

function faultOfRules(ctx: StepContext, current: Ruleset, target: Ruleset): OrderRefusal | null {
  const unknown = unknownToEarlier(target);
  if (unknown === null) return null;
  // Both cohorts decide the change. A member that cannot read the present rules either is no help, and may be removed.
  const readers = unknownToEarlier(current) === null ? [...current.cohort, ...target.cohort] : target.cohort;
  const old = [...new Set(readers.filter((member) => isEarlier(ctx, member)).map(({ id }) => id))].sort();
  if (old.length === 0) return null;
  return {
    code: "invalid_ruleset",
    reason: `${old.join(" and ")} run${old.length === 1 ? "s" : ""} an earlier version of Quorate, which knows ${unknown}`,
    missing: [],
    nextStep: `upgrade ${old.join(" and ")}, then ask again`,
  };
}

/** What earlier versions lack to read these rules; null if they can. */
function unknownToEarlier({ policy, cohort }: Ruleset): string | null {
  if (policy !== "majority" && copiesAlone(policy) === null) return "no policy but majority and at_least";
  if (cohort.some(({ priority }) => priority !== undefined)) return "no priorities";
  return cohort.length > COHORT_MAX_EARLIER ? `no more than ${COHORT_MAX_EARLIER} members` : null;
}

/** Whether the member's last status came from a version that takes the rules of the first versions alone. */
function isEarlier({ volatile, self }: StepContext, { id }: Member): boolean {
  const status = lookUp(volatile.peers, id)?.status ?? null;
  return id !== self && status !== null && status.takesAnyRules !== true;
}
