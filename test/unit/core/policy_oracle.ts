import type { Policy, Rule, Selector } from "../../../src/core/ruleset/policy.js";
import type { Member } from "../../../src/core/ruleset/ruleset.js";

/** Whether the acks of these members satisfy the policy for this leader. Implemented independently of the core. */
export function satisfiesPolicy(
  policy: Policy,
  leader: Member,
  acked: readonly Member[],
  members: readonly Member[],
): boolean {
  if (typeof policy === "object" && "leaders" in policy) {
    const own = Object.entries(policy.leaders).find(([id]) => id === leader.id);
    return own !== undefined && satisfiesPolicy(own[1], leader, acked, members);
  }
  return ackFraction(policy, leader, acked, members) >= 1;
}

/** The fraction of the required acks that is present; 1 or more satisfies the rule. */
function ackFraction(rule: Rule, leader: Member, acked: readonly Member[], members: readonly Member[]): number {
  if (rule === "majority") return acked.length / (Math.floor(members.length / 2) + 1);
  if (rule === "all") return acked.length / members.length;
  if ("all" in rule) return Math.min(1, ...rule.all.map((part) => ackFraction(part, leader, acked, members)));
  if ("any" in rule) return Math.max(0, ...rule.any.map((part) => ackFraction(part, leader, acked, members)));
  if (rule.at_least <= 0) return 1;
  if ("weight" in rule)
    return acked.reduce((sum, { id }) => sum + (new Map(Object.entries(rule.weight)).get(id) ?? 0), 0) / rule.at_least;
  if ("spread" in rule) return new Set(acked.flatMap((m) => valuesOf(m, rule.spread))).size / rule.at_least;
  return acked.filter((m) => rule.of === undefined || matchesSelector(rule.of, m, leader)).length / rule.at_least;
}

function valuesOf({ labels }: Member, key: string): string[] {
  return Object.entries(labels).flatMap(([name, value]) => (name === key ? [value] : []));
}

function matchesSelector(selector: Selector, member: Member, leader: Member): boolean {
  if (Array.isArray(selector)) return selector.some((id) => id === member.id);
  const [[key = "", value = ""] = []] = Object.entries(selector);
  const [mine] = valuesOf(member, value);
  const [leaders] = valuesOf(leader, value);
  if (key === "same") return mine !== undefined && mine === leaders;
  if (key === "other") return mine !== undefined && leaders !== undefined && mine !== leaders;
  return valuesOf(member, key)[0] === value;
}

/** Builds a policy that lists the quorums of each leader, as sets of followers that must all acknowledge. */
export function perLeader(quorums: Readonly<Record<string, readonly (readonly string[])[]>>): Policy {
  const leaders = Object.entries(quorums).map(([leader, sets]) => [
    leader,
    { any: sets.map((set) => ({ at_least: set.length, of: set })) },
  ]);
  return { leaders: Object.fromEntries(leaders) };
}
