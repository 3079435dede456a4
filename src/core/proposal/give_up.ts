/**
 * The proposal for a forced removal (docs/development/protocol.md#force-removing-lost-nodes). It is made only if no
 * ordinary proposal exists.
 *
 * The recruitment must contain every remaining member of every ruleset in effect. It thus intersects every other
 * recruitment that includes a remaining member, so a term still has one winner among the remaining nodes.
 *
 * Example: n1, n2 and n3 of five members are destroyed. Both n4 and n5 must promise. The one with the newest WAL leads,
 * under a ruleset of only these two. Commits that neither of them has are lost.
 */

import type { Position } from "../log/position.js";
import { comparePositions, POSITION_EMPTY } from "../log/position.js";
import type { Blocked } from "../messages/nodes.js";
import { type FaultOfRules, faultOfRules } from "../quorum/fault_of_rules.js";
import { satisfied } from "../quorum/policy.js";
import type { InForce } from "../ruleset/in_force.js";
import type { Policy } from "../ruleset/policy.js";
import type { Member, NodeId, NodeIdentity, Ruleset } from "../ruleset/ruleset.js";
import type { Answer, Decision, GivingUp } from "../state/election.js";
import type { Choice } from "./decide.js";
import { choose, rulesOf } from "./decide.js";

/** The codes of blocked decisions that are caused by missing members. */
const FOR_LACK_OF_MEMBERS: ReadonlySet<string> = new Set(["not_enough", "wiped_node", "needs_catch_up"]);

/** @param ordinary The decision on the same replies without a forced removal. */
export function decideGivingUp(
  ordinary: Decision,
  answers: readonly Answer[],
  { members, policy, observers }: GivingUp,
  choice: Choice,
): Decision {
  if (ordinary.ok || !FOR_LACK_OF_MEMBERS.has(ordinary.blocked.code)) return ordinary;
  const back = answers.filter((a) => isAmong(members, a)).map(({ id }) => id);
  if (back.length > 0)
    return blocked({
      code: "not_gone",
      reason: `cannot force-remove ${back.join(" and ")}: still responding to the election`,
      missing: [],
      nextStep: `force-remove only the other nodes, or permanently shut down ${back.join(" and ")} first`,
    });
  const voters = answers.filter((a) => a.voter && !a.stranger);
  const observing = answers.filter((a) => a.voter && a.stranger && observers.includes(a.id));
  const among = (logs: readonly Answer[]) => proposalAmong(logs, { members, policy, observers }, choice);
  // If no candidate can catch up from an observer, fall back to the newest WAL among the members.
  return (observing.length === 0 ? null : among([...voters, ...observing])) ?? among(voters) ?? ordinary;
}

/** Null if none of the remaining members can be promoted. */
function proposalAmong(logs: readonly Answer[], { members, policy }: GivingUp, choice: Choice): Decision | null {
  const position = newestOf(logs);
  const rules = rulesOf(logs.filter((a) => comparePositions(a.position, position) === 0));
  if (rules === undefined) return null;
  const missing = remainingOf(rules, members).filter((member) => !isAmong(logs, member));
  if (missing.length > 0) return blocked(mustTakePart([...new Set(missing.map(({ id }) => id))].sort()));
  const made = rulesWithout(rules.newest, members, policy);
  if (!made.ok)
    return blocked({
      code: "invalid_ruleset",
      reason: `the remaining members cannot satisfy this policy: ${made.fault.reason}`,
      missing: [],
      nextStep: made.fault.nextStep,
    });
  const { ruleset } = made;
  const alone = { ...rules, newest: ruleset, rulesInForce: [ruleset], all: [ruleset, ruleset] };
  const proposal = choose(alone, null, position, logs, choice);
  if (proposal === null) return null;
  const before = (rules.givenUpBy?.givenUp ?? []).filter((node) => !isAmong(members, node));
  return { ok: true, proposal: { ...proposal, givenUp: [...before, ...members] } };
}

function mustTakePart(missing: readonly NodeId[]): Blocked {
  const nodes = missing.join(" and ");
  return {
    code: "remaining_missing",
    reason: `forced removal requires the vote of every remaining member; missing: ${nodes}`,
    missing,
    nextStep: `bring ${nodes} back online, or force-remove any node that is also permanently lost`,
  };
}

function newestOf(answers: readonly Answer[]): Position {
  return answers.map(({ position }) => position).reduce((a, b) => (comparePositions(a, b) < 0 ? b : a), POSITION_EMPTY);
}

/** The members of all rulesets in effect that are not being force-removed. */
function remainingOf(rules: InForce, gone: readonly NodeIdentity[]): Member[] {
  return rules.rulesInForce.flatMap(({ cohort }) => cohort).filter((member) => !isAmong(gone, member));
}

export function isAmong(nodes: readonly NodeIdentity[], { id, incarnation }: NodeIdentity): boolean {
  return nodes.some((node) => node.id === id && node.incarnation === incarnation);
}

type Made = { readonly ok: true; readonly ruleset: Ruleset } | { readonly ok: false; readonly fault: FaultOfRules };

/**
 * The newest ruleset without the force-removed nodes. If no remaining node is eligible, all data nodes become eligible,
 * because any leader is better than none.
 */
export function rulesWithout(newest: Ruleset, gone: readonly NodeIdentity[], policy: Policy | null): Made {
  const left = newest.cohort.filter((member) => !isAmong(gone, member));
  const isWitness = ({ witness }: Member) => witness === true;
  if (left.length > 0 && left.every(isWitness)) return { ok: false, fault: noDataLeft(left) };
  const cohort = left.some(({ eligible }) => eligible)
    ? left
    : left.map((member) => ({ ...member, eligible: !isWitness(member) }));
  const asked = { policy: policy ?? newest.policy, cohort };
  const fault = faultOfRemaining(asked);
  if (fault === null) return { ok: true, ruleset: asked };
  const ruleset: Ruleset = { policy: "majority", cohort };
  return policy === null && faultOfRemaining(ruleset) === null ? { ok: true, ruleset } : { ok: false, fault };
}

function noDataLeft(left: readonly Member[]): FaultOfRules {
  const ids = left.map(({ id }) => id).join(" and ");
  return {
    code: "invalid_ruleset",
    path: [],
    reason: `only ${ids} would remain, and a witness stores only recent WAL: every copy of the database would be removed`,
    nextStep: "bring a data node back online, or restore a backup",
  };
}

/** A ruleset that a leader satisfies alone is normally refused, but a single remaining member has no alternative. */
function faultOfRemaining(ruleset: Ruleset): FaultOfRules | null {
  const [only, ...others] = ruleset.cohort;
  const isLast = only !== undefined && others.length === 0;
  return isLast && satisfied(ruleset, only.id, new Set([only.id])) ? null : faultOfRules(ruleset);
}

function blocked(why: Blocked): Decision {
  return { ok: false, blocked: why };
}
