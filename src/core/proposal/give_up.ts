/**
 * The proposal without members that an operator gives up (docs/development/protocol.md#force-removing-lost-nodes). It is made only where no
 * ordinary one exists.
 *
 * The recruitment must contain every remaining member of every ruleset in force. So two such recruitments share a node,
 * and so do such a one and any other in which a remaining member takes part: among those left, a term has one winner.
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

/** Why no ordinary proposal exists, if it is for the lack of members. */
const FOR_LACK_OF_MEMBERS: ReadonlySet<string> = new Set(["not_enough", "wiped_node", "needs_catch_up"]);

/** @param ordinary the decision on the same answers if no node were given up. */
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
      reason: `${back.join(" and ")} takes part: only nodes that are gone are given up`,
      missing: [],
      nextStep: `give up the others alone, or destroy ${back.join(" and ")} first`,
    });
  const voters = answers.filter((a) => a.voter && !a.stranger);
  const observing = answers.filter((a) => a.voter && a.stranger && observers.includes(a.id));
  const among = (logs: readonly Answer[]) => proposalAmong(logs, { members, policy, observers }, choice);
  // If no candidate can take the log of an observer, the newest one of a member has to do.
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
      reason: `the remaining members cannot live by this policy: ${made.fault.reason}`,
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
    reason: `${nodes} would remain, and does not take part: every remaining member must, with its vote`,
    missing,
    nextStep: `bring ${nodes} back; if it is gone for good as well, name it too`,
  };
}

function newestOf(answers: readonly Answer[]): Position {
  return answers.map(({ position }) => position).reduce((a, b) => (comparePositions(a, b) < 0 ? b : a), POSITION_EMPTY);
}

/** The members of all rulesets in force that are not given up. */
function remainingOf(rules: InForce, gone: readonly NodeIdentity[]): Member[] {
  return rules.rulesInForce.flatMap(({ cohort }) => cohort).filter((member) => !isAmong(gone, member));
}

export function isAmong(nodes: readonly NodeIdentity[], { id, incarnation }: NodeIdentity): boolean {
  return nodes.some((node) => node.id === id && node.incarnation === incarnation);
}

type Made = { readonly ok: true; readonly ruleset: Ruleset } | { readonly ok: false; readonly fault: FaultOfRules };

/**
 * The newest rules without the nodes that are given up. If none of the others may lead, all of them may: a leader that
 * was not wanted is better than none.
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
    reason: `only ${ids} would remain, which keeps the end of the log and no data: all copies of the database would be given up`,
    nextStep: "bring a node with data back, or restore a backup",
  };
}

/** Rules that a leader satisfies alone are refused, but for the last member there are no others. */
function faultOfRemaining(ruleset: Ruleset): FaultOfRules | null {
  const [only, ...others] = ruleset.cohort;
  const isLast = only !== undefined && others.length === 0;
  return isLast && satisfied(ruleset, only.id, new Set([only.id])) ? null : faultOfRules(ruleset);
}

function blocked(why: Blocked): Decision {
  return { ok: false, blocked: why };
}
