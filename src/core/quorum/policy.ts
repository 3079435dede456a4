import { lookUp } from "../lookup.js";
import { type LiveIncarnations, withLiveIncarnations } from "../ruleset/members.js";
import { type Rule, ruleFor, type Selector } from "../ruleset/policy.js";
import { type Member, memberOf, type NodeId, type Ruleset } from "../ruleset/ruleset.js";
import { LSN_ZERO, type Lsn } from "../wal/lsn.js";

/**
 * The only definition of durability: whether copies on `holders` are sufficient under this leader. Commits, the quorum
 * LSN, elections and leases all derive from it (design/invariants.md#i6). It is monotone: a superset of a
 * quorum is a quorum.
 */
export function satisfied(ruleset: Ruleset, leader: NodeId, holders: ReadonlySet<NodeId>): boolean {
  const member = memberOf(ruleset, leader);
  if (member?.eligible) return holders.has(leader) && hasQuorum(ruleset, member, holders);
  // A leader that is not an eligible member (it is being removed, or the ruleset is its predecessor's) needs the quorum
  // of some eligible member, and its own copy does not count (design/invariants.md#h5). Otherwise n1, outside
  // {n2, n3, n4}, could commit with n2 while n3 and n4 elect a successor.
  const others = new Set([...holders].filter((id) => id !== leader));
  return ruleset.members.some((m) => m.eligible && others.has(m.id) && hasQuorum(ruleset, m, others));
}

/**
 * Whether the set is a joint quorum, that is, satisfies every ruleset.
 *
 * Example: under `majority`, leader n1 changes {n1, n2, n3} to {n1, n4, n5}. {n1, n2, n4} is a joint quorum. {n1, n4}
 * is not: n2 and n3 could elect a leader without its commits.
 */
export function satisfiedAll(rulesets: readonly Ruleset[], leader: NodeId, holders: ReadonlySet<NodeId>): boolean {
  return rulesets.every((ruleset) => satisfied(ruleset, leader, holders));
}

function hasQuorum({ policy, members }: Ruleset, leader: Member, holders: ReadonlySet<NodeId>): boolean {
  const rule = ruleFor(policy, leader.id);
  return rule !== null && evaluateRule(rule, { members, leader, holders });
}

interface QuorumContext {
  readonly members: readonly Member[];
  readonly leader: Member;
  /** Never matches a wiped member, because `withLiveIncarnations` has renamed it. */
  readonly holders: ReadonlySet<NodeId>;
}

function evaluateRule(rule: Rule, copies: QuorumContext): boolean {
  const { members, leader, holders } = copies;
  if (rule === "majority") return 2 * count(copies, () => true) > members.length;
  if (rule === "all") return members.every(({ id }) => holders.has(id));
  if ("all" in rule) return rule.all.every((part) => evaluateRule(part, copies));
  if ("any" in rule) return rule.any.some((part) => evaluateRule(part, copies));
  if ("weight" in rule) {
    let weight = 0;
    for (const { id } of members) if (holders.has(id)) weight += lookUp(rule.weight, id) ?? 0;
    return weight >= rule.at_least;
  }
  if ("spread" in rule) {
    const values = new Set<string>();
    for (const { id, labels } of members) {
      const value = lookUp(labels, rule.spread);
      if (value !== undefined && holders.has(id)) values.add(value);
    }
    return values.size >= rule.at_least;
  }
  const { of } = rule;
  return count(copies, (member) => of === undefined || selects(of, member, leader)) >= rule.at_least;
}

function count({ members, holders }: QuorumContext, counts: (member: Member) => boolean): number {
  let copies = 0;
  for (const member of members) if (holders.has(member.id) && counts(member)) copies++;
  return copies;
}

/** A member without the label matches neither `same` nor `other`. */
export function selects(selector: Selector, member: Member, leader: Member): boolean {
  if (Array.isArray(selector)) return selector.includes(member.id);
  return Object.entries(selector).every(([key, value]) => {
    if (key !== "same" && key !== "other") return lookUp(member.labels, key) === value;
    const [memberValue, leaderValue] = [lookUp(member.labels, value), lookUp(leader.labels, value)];
    return memberValue !== undefined && leaderValue !== undefined && (memberValue === leaderValue) === (key === "same");
  });
}

/**
 * The highest LSN that a quorum has flushed under all given rulesets, or zero if all nodes together are not a quorum.
 * Nodes are added in descending LSN order until they satisfy the rulesets, and the last one added determines the
 * result. `flushed` includes the leader.
 *
 * For example, under `majority` with leader n1 at 0/60, n2 at 0/50 and n3 at 0/40, the quorum LSN is 0/50.
 */
export function quorumLsn(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  flushed: ReadonlyMap<NodeId, Lsn>,
  liveIncarnations: LiveIncarnations = {},
): Lsn {
  const liveRulesets = withLiveIncarnations(rulesets, liveIncarnations);
  const sorted = [...flushed].sort(([, a], [, b]) => (a === b ? 0 : a > b ? -1 : 1));
  const holders = new Set<NodeId>();
  for (const [id, lsn] of sorted) {
    holders.add(id);
    if (satisfiedAll(liveRulesets, leader, holders)) return lsn;
  }
  return LSN_ZERO;
}
