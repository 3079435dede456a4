/** Builds the ruleset that an operator requests, or refuses the request if the result is invalid. */

import { MEMBERS_MAX } from "../../limits.js";
import type { AdminRefusal } from "../../messages/admin_requests.js";
import type { NodeFacts } from "../../messages/informational.js";
import { validateRuleset } from "../../quorum/validate_ruleset.js";
import { dataMembersIn, hasOwnEligibility, withDesiredHome } from "../../ruleset/home.js";
import { findSpellingConflict, SPELLING_HINT } from "../../ruleset/label_spellings.js";
import type { Incarnation, Member, NodeId, Ruleset } from "../../ruleset/ruleset.js";
import { memberOf, PRIORITY_DEFAULT, sameRuleset } from "../../ruleset/ruleset.js";
import type { RequestedMember, RequestedRuleset } from "../../state/change.js";

export type TargetRuleset =
  | { readonly ok: true; readonly ruleset: Ruleset }
  /** `isTransient`: the blocker may clear by itself, so the request can wait. */
  | { readonly ok: false; readonly refusal: AdminRefusal; readonly isTransient: boolean };

/** The attributes that a node reports about itself. */
export interface ReportedAttributes extends Pick<NodeFacts, "labels" | "lead" | "priority"> {
  readonly witness: boolean;
}

/**
 * @param reportedIncarnation The incarnation that the node currently reports; undefined if it is unreachable.
 * @param facts The node's configuration, which supplies a new member's labels and eligibility.
 */
export function buildTargetRuleset(
  current: Ruleset,
  request: Pick<RequestedRuleset, "policy" | "targetMembers" | "regions" | "homeSwitch" | "singleNode">,
  reportedIncarnation: (id: NodeId) => Incarnation | undefined,
  facts: (id: NodeId) => ReportedAttributes | undefined = () => undefined,
): TargetRuleset {
  const members: Member[] = [];
  for (const requested of request.targetMembers ?? []) {
    const old = memberOf(current, requested.id);
    const reported = reportedIncarnation(requested.id);
    const incarnation = requested.readmit ? reported : (old?.incarnation ?? reported);
    if (incarnation === undefined) return unknownMember(requested);
    // A wiped node may have changed between witness and data node.
    const configured = old === undefined || requested.readmit ? facts(requested.id) : undefined;
    const witness = configured?.witness ?? old?.witness === true;
    if (witness && requested.eligible === true) return refuseEligibleWitness(requested.id);
    const priority = requested.priority ?? old?.priority ?? configured?.priority ?? PRIORITY_DEFAULT;
    members.push({
      id: requested.id,
      incarnation,
      labels: requested.labels ?? old?.labels ?? configured?.labels ?? {},
      eligible: !witness && (requested.eligible ?? (old && hasOwnEligibility(old)) ?? configured?.lead ?? true),
      // The field is stored only if it is set.
      ...(priority === PRIORITY_DEFAULT ? {} : { priority }),
      ...(witness ? { witness } : {}),
    });
  }
  members.sort((a, b) => (a.id < b.id ? -1 : 1));
  const nextMembers = request.targetMembers === null ? current.members : members;
  const ruleset = withDesiredHome({ policy: request.policy ?? current.policy, members: nextMembers }, current, request);
  if (sameRuleset(ruleset, current)) return { ok: true, ruleset: current };
  const needsConsent = nextMembers.length === 1 && current.members.length > 1 && request.singleNode !== true;
  const fault = validateTarget(ruleset, current) ?? (needsConsent ? SINGLE_NODE_REFUSAL : null);
  return fault === null ? { ok: true, ruleset } : { ok: false, refusal: fault, isTransient: false };
}

const SINGLE_NODE_REFUSAL: AdminRefusal = {
  code: "not_enforceable",
  reason: "only one member would remain: every commit would be on a single disk, and no failure would be tolerated",
  missing: [],
  nextStep: "to accept that, run quorate remove with --single-node",
};

function refuseEligibleWitness(id: NodeId): TargetRuleset {
  return {
    ok: false,
    isTransient: false,
    refusal: {
      code: "invalid_ruleset",
      reason: `${id} is a witness: it does not run PostgreSQL and cannot become leader`,
      missing: [],
      nextStep: "specify another node",
    },
  };
}

function unknownMember({ id, readmit }: RequestedMember): TargetRuleset {
  const what = readmit ? "was wiped" : "is not a member";
  return {
    ok: false,
    isTransient: true,
    refusal: {
      code: "member_unknown",
      reason: `${id} ${what} and is unreachable, so its incarnation is unknown`,
      missing: [id],
      nextStep: `start the sidecar on ${id}`,
    },
  };
}

function validateTarget(ruleset: Ruleset, current: Ruleset): AdminRefusal | null {
  const { members, home } = ruleset;
  const invalid = (reason: string, nextStep: string): AdminRefusal => ({
    code: "invalid_ruleset",
    reason,
    missing: [],
    nextStep,
  });
  const duplicate = members.find((m, i) => members[i - 1]?.id === m.id);
  if (duplicate !== undefined) return invalid(`node ${duplicate.id} is listed twice`, "list each node once");
  if (members.length > MEMBERS_MAX)
    return invalid(`${members.length} members exceed the limit of ${MEMBERS_MAX}`, "list fewer nodes");
  if (home !== undefined && dataMembersIn(ruleset, home).length === 0)
    return invalid(
      `home region ${home} would have no data node`,
      "first make another region the home with quorate switchover --region REGION",
    );
  const conflict = findSpellingConflict(members, current.members);
  if (conflict !== null) return invalid(conflict.reason, SPELLING_HINT);
  const fault = validateRuleset(ruleset);
  return fault === null ? null : { code: fault.code, reason: fault.reason, nextStep: fault.nextStep, missing: [] };
}
