/**
 * The proposal for a forced removal (design/membership.md#force-removing-lost-nodes). It is made only if no
 * ordinary proposal exists.
 *
 * The recruitment must contain every remaining member of every ruleset in effect. It thus intersects every other
 * recruitment that includes a remaining member, so a term still has one winner among the remaining nodes.
 *
 * Example: n1, n2 and n3 of five members are destroyed. Both n4 and n5 must promise. The one with the newest WAL leads,
 * under a ruleset of only these two. Commits that neither of them has are lost.
 */

import type { Blocked } from "../messages/nodes.js";
import { type RulesetViolation, validateRuleset } from "../quorum/validate_ruleset.js";
import type { EffectiveRulesets } from "../ruleset/effective_rulesets.js";
import { hasOwnEligibility, withSurvivingHome } from "../ruleset/home.js";
import type { Policy } from "../ruleset/policy.js";
import type { Member, NodeId, NodeIdentity, Ruleset } from "../ruleset/ruleset.js";
import type { Decision, ForceRemoval, NodeReply } from "../state/election.js";
import type { Position } from "../wal/position.js";
import { comparePositions, POSITION_EMPTY } from "../wal/position.js";
import { strandedWitnesses } from "./catch_up.js";
import { blockedByCollation, withConsent } from "./consent.js";
import type { Choice } from "./decide.js";
import { chooseCandidate, isWitnessIn, positionOnlyVotes, rulesetsOfReplies } from "./decide.js";

/** The codes of blocked decisions that are caused by missing members. */
export const MISSING_MEMBER_CODES: ReadonlySet<string> = new Set([
  "not_enough",
  "wiped_node",
  "needs_catch_up",
  "commits_missing",
]);

/** @param ordinary The decision on the same replies without a forced removal. */
export function decideForceRemoval(
  ordinary: Decision,
  answers: readonly NodeReply[],
  removal: ForceRemoval,
  choice: Choice,
): Decision {
  if (ordinary.ok || !MISSING_MEMBER_CODES.has(ordinary.blocked.code)) return ordinary;
  const { members, observers } = removal;
  const responding = answers.filter((a) => isAmong(members, a)).map(({ id }) => id);
  if (responding.length > 0)
    return blocked({
      code: "not_gone",
      reason: `cannot force-remove ${responding.join(" and ")}: still responding to the election`,
      missing: [],
      nextStep: `force-remove only the other nodes, or permanently shut down ${responding.join(" and ")} first`,
    });
  const voters = [...answers.filter((a) => a.voter && !a.unknownNode), ...positionOnlyVotes(answers)];
  const observing = answers.filter((a) => a.voter && a.unknownNode && observers.includes(a.id));
  const among = (replies: readonly NodeReply[]) => proposalAmong(replies, removal, choice);
  // If no candidate can catch up from an observer, fall back to the newest WAL among the members.
  return (observing.length === 0 ? null : among([...voters, ...observing])) ?? among(voters) ?? ordinary;
}

/** Null if none of the remaining members can be promoted. */
function proposalAmong(replies: readonly NodeReply[], removal: ForceRemoval, choice: Choice): Decision | null {
  const { members, policy } = removal;
  const position = newestOf(replies);
  const rules = rulesetsOfReplies(replies.filter((a) => comparePositions(a.position, position) === 0));
  if (rules === undefined) return null;
  const missing = remainingOf(rules, members).filter((member) => !isAmong(replies, member));
  if (missing.length > 0) return blocked(remainingMembersMissing([...new Set(missing.map(({ id }) => id))].sort()));
  const result = buildRemainingRuleset(rules.newest, members, policy);
  if (!result.ok)
    return blocked({
      code: "invalid_ruleset",
      reason: `the remaining members cannot satisfy this policy: ${result.fault.reason}`,
      missing: [],
      nextStep: result.fault.nextStep,
    });
  const { ruleset } = result;
  const alone = { ...rules, newest: ruleset, effectiveRulesets: [ruleset], all: [ruleset, ruleset] };
  const proposal = chooseCandidate(alone, null, position, replies, choice);
  if (proposal === null) {
    const permitted = chooseCandidate(alone, null, position, withConsent(replies), choice);
    if (permitted !== null)
      return blocked(blockedByCollation(permitted.candidate, "repeat this command with --allow-unfit"));
    // A failed catch-up may succeed later, so it never justifies this loss.
    const stranded = strandedWitnesses(replies, isWitnessIn(rules)).filter((id) => removal.stranded?.includes(id));
    const usable = replies.map((a) => (stranded.includes(a.id) ? { ...a, position: POSITION_EMPTY } : a));
    return stranded.length === 0 ? null : proposalAmong(usable, removal, choice);
  }
  const before = (rules.forceRemovedBy?.forceRemoved ?? []).filter((node) => !isAmong(members, node));
  return { ok: true, proposal: { ...proposal, forceRemoved: [...before, ...members] } };
}

function remainingMembersMissing(missing: readonly NodeId[]): Blocked {
  const nodes = missing.join(" and ");
  return {
    code: "remaining_missing",
    reason: `forced removal requires the vote of every remaining member; missing: ${nodes}`,
    missing,
    nextStep:
      `bring ${nodes} back online, or force-remove any node that is also permanently lost; quorate status shows ` +
      "why a running node does not vote",
  };
}

function newestOf(answers: readonly NodeReply[]): Position {
  return answers.map(({ position }) => position).reduce((a, b) => (comparePositions(a, b) < 0 ? b : a), POSITION_EMPTY);
}

/** The members of all rulesets in effect that are not being force-removed. */
function remainingOf(rules: EffectiveRulesets, removed: readonly NodeIdentity[]): Member[] {
  return rules.effectiveRulesets.flatMap(({ members }) => members).filter((member) => !isAmong(removed, member));
}

export function isAmong(nodes: readonly NodeIdentity[], { id, incarnation }: NodeIdentity): boolean {
  return nodes.some((node) => node.id === id && node.incarnation === incarnation);
}

type RemainingRuleset =
  { readonly ok: true; readonly ruleset: Ruleset } | { readonly ok: false; readonly fault: RulesetViolation };

/**
 * The newest ruleset without the force-removed nodes. If no remaining node is eligible, all data nodes become eligible,
 * because any leader is better than none.
 */
export function buildRemainingRuleset(
  newest: Ruleset,
  removed: readonly NodeIdentity[],
  policy: Policy | null,
): RemainingRuleset {
  const remaining = newest.members.filter((member) => !isAmong(removed, member));
  const isWitness = ({ witness }: Member) => witness === true;
  if (remaining.length > 0 && remaining.every(isWitness)) return { ok: false, fault: noDataLeft(remaining) };
  const members = remaining.some(hasOwnEligibility)
    ? remaining
    : remaining.map((member) => ({ ...member, eligible: !isWitness(member) }));
  const requested = withSurvivingHome({ policy: policy ?? newest.policy, members }, newest);
  const fault = validateRuleset(requested);
  if (fault === null) return { ok: true, ruleset: requested };
  const ruleset: Ruleset = { ...requested, policy: "majority" };
  return policy === null && validateRuleset(ruleset) === null ? { ok: true, ruleset } : { ok: false, fault };
}

function noDataLeft(remaining: readonly Member[]): RulesetViolation {
  const ids = remaining.map(({ id }) => id).join(" and ");
  return {
    code: "invalid_ruleset",
    path: [],
    reason: `only ${ids} would remain, and a witness stores only recent WAL: every copy of the database would be removed`,
    nextStep: "bring a data node back online, or restore a backup",
  };
}

function blocked(reason: Blocked): Decision {
  return { ok: false, blocked: reason };
}
