import type { Policy } from "../../../../src/core/ruleset/policy.js";
import type { Member, NodeId, Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { perLeader } from "../policy_oracle.js";

/**
 * Every membership up to a given size, in up to three zones. Memberships that differ only in names are omitted, because
 * the quorum logic compares names only for equality. Name order can break ties between equally weak settings, so each
 * membership is also returned in reverse order.
 */
export function everyMembership(sizeMax: number): Member[][] {
  const memberships: Member[][] = [];
  for (let size = 1; size <= sizeMax; size++) {
    for (const zones of layouts(size, 3)) {
      const kinds = zones.flatMap(({ eligible, rest }, z) => [
        ...Array.from({ length: eligible }, () => ({ zone: "abc"[z] ?? "a", eligible: true })),
        ...Array.from({ length: rest }, () => ({ zone: "abc"[z] ?? "a", eligible: false })),
      ]);
      memberships.push(named(kinds));
      const reversed = [...kinds].reverse();
      if (reversed.some((kind, i) => kind.zone !== kinds[i]?.zone || kind.eligible !== kinds[i]?.eligible))
        memberships.push(named(reversed));
    }
  }
  return memberships;
}

/** All counting policies for this number of members. */
export function everyPolicy(size: number): Policy[] {
  const policies: Policy[] = ["majority"];
  for (let copies = 1; copies <= size; copies++) policies.push({ at_least: copies });
  return policies;
}

/** Policies that depend on zones. */
export const ZONE_POLICIES: readonly Policy[] = [
  { spread: "zone", at_least: 2 },
  { spread: "zone", at_least: 3 },
  { at_least: 1, of: { other: "zone" } },
  { all: ["majority", { spread: "zone", at_least: 2 }] },
  {
    any: [
      { at_least: 2, of: { same: "zone" } },
      { at_least: 1, of: { zone: "b" } },
    ],
  },
];

/**
 * Policies with per-leader quorums over n0 … n(size - 1). With up to three nodes, each leader gets every family of
 * minimal quorums, including no quorum and the leader alone. With more nodes there are too many families, so a few
 * shapes are combined in every way.
 */
export function everyPerLeader(size: number): Policy[] {
  const ids = idsOf(2 ** size - 1);
  const choices = ids.map((leader) => {
    const followers = ids.filter((id) => id !== leader);
    return size <= 3 ? families(followers) : shapes(followers, ids.indexOf(leader));
  });
  return product(choices).map((quorums) => perLeader(Object.fromEntries(ids.map((id, i) => [id, quorums[i] ?? []]))));
}

type Family = readonly (readonly NodeId[])[];

/** Every family of sets in which no set contains another. */
function families(followers: readonly NodeId[]): Family[] {
  const sets = Array.from({ length: 2 ** followers.length }, (_, bits) => followers.filter((_, i) => bits & (1 << i)));
  return Array.from({ length: 2 ** sets.length }, (_, bits) => sets.filter((_, i) => bits & (1 << i))).filter(
    (family) => family.every((a) => family.every((b) => a === b || !a.every((id) => b.includes(id)))),
  );
}

/** With a, b, c after the leader: {a b}; {a} or {b c}; for four nodes also {a} or {b}, and no quorum at all. */
function shapes(followers: readonly NodeId[], after: number): Family[] {
  const next = [...followers.slice(after), ...followers.slice(0, after)];
  const [a = "", b = "", c = ""] = next;
  const all: Family[] = [[[a, b]], [[a], [b, c]]];
  return followers.length > 3 ? all : [...all, [[a], [b]], []];
}

function product(choices: readonly (readonly Family[])[]): Family[][] {
  return choices.reduce<Family[][]>((all, some) => all.flatMap((head) => some.map((last) => [...head, last])), [[]]);
}

/** All rulesets over subsets of n0 … n(universe - 1), used as the source and target of a ruleset change. */
export function everyRulesetOver(universe: number, eligibilities: "all" | "mixed"): Ruleset[] {
  const rulesets: Ruleset[] = [];
  for (let part = 1; part < 2 ** universe; part++) {
    const ids = idsOf(part);
    const mixes = eligibilities === "all" ? [2 ** universe - 1] : [...Array(2 ** ids.length).keys()];
    for (const mix of mixes) {
      const members = ids.map((id, i) => memberNamed(id, "a", (mix & (1 << i)) !== 0));
      for (const policy of everyPolicy(ids.length)) rulesets.push({ policy, members });
    }
  }
  return rulesets;
}

/** Converts a bitmask to node ids: n0 is 1, n1 is 2, n2 is 4. */
export function idsOf(bits: number): string[] {
  const ids: string[] = [];
  for (let i = 0; 2 ** i <= bits; i++) if ((bits & (1 << i)) !== 0) ids.push(`n${i}`);
  return ids;
}

export function bitsOf(ids: Iterable<string>): number {
  let bits = 0;
  for (const id of ids) bits |= 1 << Number(id.slice(1));
  return bits;
}

export function memberNamed(id: string, zone: string, eligible: boolean): Member {
  return { id, incarnation: `${id}-a`, labels: { zone }, eligible };
}

function named(kinds: readonly { zone: string; eligible: boolean }[]): Member[] {
  return kinds.map(({ zone, eligible }, i) => memberNamed(`n${i}`, zone, eligible));
}

interface Zone {
  readonly eligible: number;
  readonly rest: number;
}

/**
 * All distributions of `size` nodes over at most `zonesMax` zones. The largest zone comes first, to avoid duplicates.
 */
function layouts(size: number, zonesMax: number, atMost: Zone = { eligible: size, rest: size }): Zone[][] {
  if (size === 0) return [[]];
  if (zonesMax === 0) return [];
  const ways: Zone[][] = [];
  for (let total = size; total >= 1; total--) {
    for (let eligible = total; eligible >= 0; eligible--) {
      const zone = { eligible, rest: total - eligible };
      if (rank(zone) > rank(atMost)) continue;
      for (const others of layouts(size - total, zonesMax - 1, zone)) ways.push([zone, ...others]);
    }
  }
  return ways;
}

const rank = ({ eligible, rest }: Zone) => (eligible + rest) * 100 + eligible;
