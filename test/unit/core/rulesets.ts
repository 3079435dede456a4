import * as fc from "fast-check";
import type { Policy } from "../../../src/core/ruleset/policy.js";
import type { Member, Ruleset } from "../../../src/core/ruleset/ruleset.js";
import { perLeader, satisfiesPolicy } from "./policy_oracle.js";

/** Every counting policy and mix of eligibility for this number of members. Feasible for up to six members. */
export function everyRuleset(size: number, eligibilities: "all" | "mixed" = "mixed", first = 0): Ruleset[] {
  const policies: Policy[] = ["majority"];
  for (let copies = 1; copies <= size; copies++) policies.push({ at_least: copies });
  const masks = eligibilities === "all" ? [2 ** size - 1] : Array.from({ length: 2 ** size }, (_, mask) => mask);
  return policies.flatMap((policy) => masks.map((mask) => ({ policy, members: members(size, mask, first) })));
}

function members(size: number, eligible: number, first: number): Member[] {
  return Array.from({ length: size }, (_, i) => member(`n${first + i}`, (eligible & (1 << i)) !== 0));
}

export function member(id: string, eligible = true): Member {
  return { id, incarnation: `${id}-a`, labels: {}, eligible };
}

export function everySubset<T>(items: readonly T[]): T[][] {
  return Array.from({ length: 2 ** items.length }, (_, mask) => items.filter((_, i) => (mask & (1 << i)) !== 0));
}

export const ids = (ruleset: Ruleset) => ruleset.members.map((m) => m.id);

/** A ruleset over a subset of n0 to n6, with an arbitrary policy. */
export const anyRuleset: fc.Arbitrary<Ruleset> = fc
  .tuple(
    fc.uniqueArray(fc.nat(6), { minLength: 1, maxLength: 5 }),
    fc.nat(7),
    fc.nat(31),
    fc.iterator(fc.nat(31), { minLength: Number.POSITIVE_INFINITY }),
  )
  .map(([members, copies, eligible, draws]) => ({
    policy: policyOver(members.map((n) => `n${n}`).sort(), copies, draws),
    members: [...members].sort().map((n, i) => member(`n${n}`, (eligible & (1 << i)) !== 0 || i === 0)),
  }));

function policyOver(members: readonly string[], copies: number, draws: Iterator<number>): Policy {
  if (copies === 0) return "majority";
  if (copies <= 5) return { at_least: Math.min(copies, members.length) };
  const drawn = () => Number(draws.next().value ?? 0);
  const set = (leader: string) => {
    const mask = drawn();
    return members.filter((id, i) => id !== leader && (mask & (1 << i)) !== 0);
  };
  const quorums = members.map((leader) => [leader, Array.from({ length: drawn() % 4 }, () => set(leader))] as const);
  return perLeader(Object.fromEntries(quorums));
}

/** Oracle: whether the acks of these nodes satisfy the policy. */
export function hasEnoughAcks({ policy, members }: Ruleset, holders: readonly string[], leader: string): boolean {
  const leaderMember = members.find((m) => m.id === leader);
  const held = members.filter((m) => holders.includes(m.id));
  return leaderMember !== undefined && satisfiesPolicy(policy, leaderMember, held, members);
}

/** Oracle: whether the acks of these nodes satisfy the ruleset for this leader. */
export function satisfiesRuleset(ruleset: Ruleset, leader: string, holders: readonly string[]): boolean {
  const eligible = ruleset.members.filter((m) => m.eligible).map((m) => m.id);
  if (eligible.includes(leader)) return holders.includes(leader) && hasEnoughAcks(ruleset, holders, leader);
  const others = holders.filter((id) => id !== leader);
  return eligible.some((id) => others.includes(id) && hasEnoughAcks(ruleset, others, id));
}
