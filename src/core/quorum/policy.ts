import { LSN_ZERO, type Lsn } from "../log/lsn.js";
import { lookUp } from "../look_up.js";
import { type LiveIncarnations, withLiveIncarnations } from "../ruleset/members.js";
import { type Rule, ruleFor, type Selector } from "../ruleset/policy.js";
import { type Member, memberOf, type NodeId, type Ruleset } from "../ruleset/ruleset.js";

/**
 * The only definition of durability: with this leader, are copies on these nodes enough? Commits, quorum LSN, elections
 * and leases all ask it (docs/development/protocol.md#i6). It is monotone: a larger set never gets a no.
 */
export function satisfied(ruleset: Ruleset, leader: NodeId, holders: ReadonlySet<NodeId>): boolean {
  const member = memberOf(ruleset, leader);
  if (member?.eligible) return holders.has(leader) && quorumOf(ruleset, member, holders);
  // A leader that is no eligible member (it is being removed, or the ruleset is its predecessor's) needs a quorum of
  // some eligible member; its own copy does not count (docs/development/protocol.md#h5).
  const others = new Set([...holders].filter((id) => id !== leader));
  return ruleset.cohort.some((m) => m.eligible && others.has(m.id) && quorumOf(ruleset, m, others));
}

/** Whether the set satisfies every one of several rulesets: the joint rule. */
export function satisfiedAll(rulesets: readonly Ruleset[], leader: NodeId, holders: ReadonlySet<NodeId>): boolean {
  return rulesets.every((ruleset) => satisfied(ruleset, leader, holders));
}

function quorumOf({ policy, cohort }: Ruleset, leader: Member, holders: ReadonlySet<NodeId>): boolean {
  const rule = ruleFor(policy, leader.id);
  return rule !== null && allows(rule, { cohort, leader, holders });
}

interface Copies {
  readonly cohort: readonly Member[];
  readonly leader: Member;
  /** Of a wiped member no node holds a copy: `withLiveIncarnations` has renamed it. */
  readonly holders: ReadonlySet<NodeId>;
}

function allows(rule: Rule, copies: Copies): boolean {
  const { cohort, leader, holders } = copies;
  if (rule === "majority") return 2 * count(copies, () => true) > cohort.length;
  if (rule === "all") return cohort.every(({ id }) => holders.has(id));
  if ("all" in rule) return rule.all.every((part) => allows(part, copies));
  if ("any" in rule) return rule.any.some((part) => allows(part, copies));
  if ("weight" in rule) {
    let weight = 0;
    for (const { id } of cohort) if (holders.has(id)) weight += lookUp(rule.weight, id) ?? 0;
    return weight >= rule.at_least;
  }
  if ("spread" in rule) {
    const values = new Set<string>();
    for (const { id, labels } of cohort) {
      const value = lookUp(labels, rule.spread);
      if (value !== undefined && holders.has(id)) values.add(value);
    }
    return values.size >= rule.at_least;
  }
  const { of } = rule;
  return count(copies, (member) => of === undefined || selects(of, member, leader)) >= rule.at_least;
}

function count({ cohort, holders }: Copies, counts: (member: Member) => boolean): number {
  let copies = 0;
  for (const member of cohort) if (holders.has(member.id) && counts(member)) copies++;
  return copies;
}

/** A member without the label is in no known place: neither where the leader is, nor anywhere else. */
export function selects(selector: Selector, member: Member, leader: Member): boolean {
  if (Array.isArray(selector)) return selector.includes(member.id);
  return Object.entries(selector).every(([key, value]) => {
    if (key !== "same" && key !== "other") return lookUp(member.labels, key) === value;
    const [its, leaders] = [lookUp(member.labels, value), lookUp(leader.labels, value)];
    return its !== undefined && leaders !== undefined && (its === leaders) === (key === "same");
  });
}

/**
 * The highest LSN that a quorum has flushed, under every ruleset given: most advanced first,
 * nodes are added until the policy says yes; the LSN of the last one added is the quorum LSN.
 * The leader's own flushed LSN is among `flushed`. Zero if all of them together are no quorum.
 */
export function quorumLsn(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  flushed: ReadonlyMap<NodeId, Lsn>,
  liveIncarnations: LiveIncarnations = {},
): Lsn {
  const rules = withLiveIncarnations(rulesets, liveIncarnations);
  const sorted = [...flushed].sort(([, a], [, b]) => (a === b ? 0 : a > b ? -1 : 1));
  const holders = new Set<NodeId>();
  for (const [id, lsn] of sorted) {
    holders.add(id);
    if (satisfiedAll(rules, leader, holders)) return lsn;
  }
  return LSN_ZERO;
}
