/** Builds the ruleset that an operator requests, or refuses the request if the result is invalid. */

import { COHORT_MAX } from "../../limits.js";
import type { NodeFacts } from "../../messages/nodes.js";
import type { OrderRefusal } from "../../messages/operators.js";
import { faultOfRules } from "../../quorum/fault_of_rules.js";
import type { Incarnation, Member, NodeId, Ruleset } from "../../ruleset/ruleset.js";
import { memberOf, PRIORITY_DEFAULT, sameRuleset } from "../../ruleset/ruleset.js";
import type { RulesWanted, WantedMember } from "../../state/change.js";

export type Wanted =
  | { readonly ok: true; readonly ruleset: Ruleset }
  /** `passing`: the blocker may clear by itself, so the request can wait. */
  | { readonly ok: false; readonly refusal: OrderRefusal; readonly passing: boolean };

/** The attributes that a node reports about itself. */
export interface OwnFacts extends Pick<NodeFacts, "labels" | "lead" | "priority"> {
  readonly witness: boolean;
}

/**
 * @param shown The incarnation that the node currently reports; undefined if it is unreachable.
 * @param facts The node's configuration, which supplies a new member's labels and eligibility.
 */
export function rulesetWanted(
  current: Ruleset,
  request: Pick<RulesWanted, "policy" | "cohort">,
  shown: (id: NodeId) => Incarnation | undefined,
  facts: (id: NodeId) => OwnFacts | undefined = () => undefined,
): Wanted {
  const cohort: Member[] = [];
  for (const wanted of request.cohort ?? []) {
    const old = memberOf(current, wanted.id);
    const seen = shown(wanted.id);
    const incarnation = wanted.again ? seen : (old?.incarnation ?? seen);
    if (incarnation === undefined) return unknownMember(wanted);
    // A wiped node may have changed between witness and data node.
    const own = old === undefined || wanted.again ? facts(wanted.id) : undefined;
    const witness = own?.witness ?? old?.witness === true;
    if (witness && wanted.eligible === true) return neverLeads(wanted.id);
    const priority = wanted.priority ?? old?.priority ?? own?.priority ?? PRIORITY_DEFAULT;
    cohort.push({
      id: wanted.id,
      incarnation,
      labels: wanted.labels ?? old?.labels ?? own?.labels ?? {},
      eligible: !witness && (wanted.eligible ?? old?.eligible ?? own?.lead ?? true),
      // Older versions reject a record that has this field.
      ...(priority === PRIORITY_DEFAULT ? {} : { priority }),
      ...(witness ? { witness } : {}),
    });
  }
  cohort.sort((a, b) => (a.id < b.id ? -1 : 1));
  const ruleset: Ruleset = {
    policy: request.policy ?? current.policy,
    cohort: request.cohort === null ? current.cohort : cohort,
  };
  if (sameRuleset(ruleset, current)) return { ok: true, ruleset: current };
  const fault = faultOf(ruleset);
  return fault === null ? { ok: true, ruleset } : { ok: false, refusal: fault, passing: false };
}

function neverLeads(id: NodeId): Wanted {
  return {
    ok: false,
    passing: false,
    refusal: {
      code: "invalid_ruleset",
      reason: `${id} is a witness: it does not run PostgreSQL and cannot become leader`,
      missing: [],
      nextStep: "specify another node",
    },
  };
}

function unknownMember({ id, again }: WantedMember): Wanted {
  const what = again ? "was wiped" : "is not a member";
  return {
    ok: false,
    passing: true,
    refusal: {
      code: "member_unknown",
      reason: `${id} ${what} and is unreachable, so its incarnation is unknown`,
      missing: [id],
      nextStep: `start the sidecar on ${id}`,
    },
  };
}

function faultOf(ruleset: Ruleset): OrderRefusal | null {
  const { cohort } = ruleset;
  const invalid = (reason: string, nextStep: string): OrderRefusal => ({
    code: "invalid_ruleset",
    reason,
    missing: [],
    nextStep,
  });
  const twice = cohort.find((m, i) => cohort[i - 1]?.id === m.id);
  if (twice !== undefined) return invalid(`node ${twice.id} is listed twice`, "list each node once");
  if (cohort.length > COHORT_MAX)
    return invalid(`${cohort.length} members exceed the limit of ${COHORT_MAX}`, "list fewer nodes");
  const fault = faultOfRules(ruleset);
  return fault === null ? null : { code: fault.code, reason: fault.reason, nextStep: fault.nextStep, missing: [] };
}
