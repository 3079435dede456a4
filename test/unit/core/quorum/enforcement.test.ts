import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { SyncStandbyRule } from "../../../../src/core/quorum/enforcement.js";
import { enforcementFor, selfAckName } from "../../../../src/core/quorum/enforcement.js";
import { formatSyncStandbyNames } from "../../../../src/core/quorum/sync_standby_names.js";
import { followersOf } from "../../../../src/core/ruleset/members.js";
import type { Policy } from "../../../../src/core/ruleset/policy.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { anyRuleset, everyRuleset, everySubset, ids, member, satisfiesRuleset } from "../rulesets.js";

/** Whether PostgreSQL releases a commit under `ANY need (followers)`. */
function releases(rule: Pick<SyncStandbyRule, "need" | "followers">, set: readonly string[]): boolean {
  return rule.followers.filter((id) => set.includes(id)).length >= rule.need;
}

function holdAll(rulesets: readonly Ruleset[], leader: string, set: readonly string[]): boolean {
  return rulesets.every((r) => satisfiesRuleset(r, leader, [leader, ...set]));
}

const several = fc.array(anyRuleset, { minLength: 1, maxLength: 3 });

describe("the synchronous_standby_names setting for a list of rulesets", () => {
  it("releases a commit only for sets that satisfy every ruleset, and for all of them if exact", async () => {
    const counts = { exact: 0, stricter: 0 };
    await fc.assert(
      fc.property(several, fc.nat(6), (rulesets, n) => {
        const leader = `n${n}`;
        const enforcement = enforcementFor(rulesets, leader);
        if (!enforcement.ok || followersOf(rulesets, leader).length === 0) return;
        counts[enforcement.rule.exact ? "exact" : "stricter"]++;
        for (const set of everySubset(followersOf(rulesets, leader))) {
          if (releases(enforcement.rule, set)) expect(holdAll(rulesets, leader, set)).toBe(true);
          else if (enforcement.rule.exact) expect(holdAll(rulesets, leader, set)).toBe(false);
        }
      }),
      { numRuns: 700 },
    );
    expect(Math.min(counts.exact, counts.stricter)).toBeGreaterThan(50);
  });

  it("maximizes the tolerated single failures, then the number of accepted sets", async () => {
    await fc.assert(
      fc.property(several, fc.nat(6), fc.nat(63), (rulesets, n, downMask) => {
        const leader = `n${n}`;
        const available = followersOf(rulesets, leader).filter((_, i) => (downMask & (1 << i)) === 0);
        if (available.length === 0 || !holdAll(rulesets, leader, available)) return;
        const sets = everySubset(available);
        const rank = (rule: Pick<SyncStandbyRule, "need" | "followers">) => {
          const accepted = sets.filter((set) => releases(rule, set)).length;
          return (
            available.filter((lost) =>
              releases(
                rule,
                available.filter((id) => id !== lost),
              ),
            ).length *
              1000 +
            accepted
          );
        };
        const enforcement = enforcementFor(rulesets, leader, {}, available);
        if (!enforcement.ok) return expect.unreachable(enforcement.reason);
        for (const among of sets)
          for (let need = 1; need <= among.length; need++) {
            const acceptedSets = sets.filter((set) => releases({ need, followers: among }, set));
            if (acceptedSets.every((set) => holdAll(rulesets, leader, set)))
              expect(rank(enforcement.rule)).toBeGreaterThanOrEqual(rank({ need, followers: among }));
          }
      }),
      { numRuns: 200 },
    );
  });

  it("exists whenever all followers together satisfy the rulesets, and never has an empty list", async () => {
    await fc.assert(
      fc.property(several, fc.nat(6), (rulesets, n) => {
        const leader = `n${n}`;
        const followers = followersOf(rulesets, leader);
        const enforcement = enforcementFor(rulesets, leader);
        expect(enforcement.ok).toBe(holdAll(rulesets, leader, followers));
        // The last member has only its self-ack.
        if (enforcement.ok && followers.length === 0)
          expect(enforcement.rule).toMatchObject({ need: 1, followers: [selfAckName(leader)] });
        if (enforcement.ok) expect(enforcement.rule.need).toBeGreaterThanOrEqual(1);
      }),
      { numRuns: 300 },
    );
  });

  it("is exact for every counting policy and each eligible leader", () => {
    for (const ruleset of [2, 3, 4, 5, 6].flatMap((n) => everyRuleset(n, n < 5 ? "mixed" : "all")))
      for (const { id, eligible } of ruleset.members) {
        const enforcement = enforcementFor([ruleset], id);
        if (!eligible || holdAll([ruleset], id, [])) continue;
        expect(enforcement).toMatchObject({ ok: true, rule: { exact: true } });
        if (enforcement.ok)
          expect(ids(ruleset).filter((f) => f !== id)).toEqual(expect.arrayContaining([...enforcement.rule.followers]));
      }
  });

  it("follows PostgreSQL's grammar: a count and a non-empty list of quoted names with the term", async () => {
    const rule = { need: 2, followers: ["n-1", "n2", "db"], exact: true };
    expect(formatSyncStandbyNames(rule, 7n)).toBe('ANY 2 ("n-1@7", "n2@7", "db@7")');
    await fc.assert(
      fc.property(several, fc.nat(6), fc.bigInt(2n, (1n << 31n) - 1n), (rulesets, n, term) => {
        const result = enforcementFor(rulesets, `n${n}`);
        if (!result.ok) return;
        const text = formatSyncStandbyNames(result.rule, term);
        expect(text).toMatch(/^ANY [1-9]\d* \("[a-z][a-z0-9-]*(\/own)?@\d+"(, "[a-z][a-z0-9-]*@\d+")*\)$/);
        const names = [...text.matchAll(/"([^"]+)"/g)].map((m) => m[1]);
        expect(new Set(names).size).toBe(names.length);
        expect(result.rule.need).toBeLessThanOrEqual(names.length);
        expect(names).not.toContain(`n${n}@${term}`);
      }),
    );
  });
});

/** Two or three nodes in each zone: a1 a2 b1 b2 … */
function zones(...sizes: number[]): Ruleset["members"] {
  return sizes.flatMap((size, z) =>
    Array.from({ length: size }, (_, i) => {
      const zone = "abc"[z] ?? "";
      return { ...member(`${zone}${i + 1}`), labels: { zone } };
    }),
  );
}

const named = (...names: string[]): Ruleset["members"] => names.map((id) => member(id));
const three = { spread: "zone", at_least: 3 };
const weights: Policy = { weight: { n1: 3, n2: 1, n3: 1, n4: 1 }, at_least: 4 };
const four = named("n1", "n2", "n3", "n4");
const n2AndTwo: Policy = { all: [{ at_least: 1, of: ["n2"] }, "majority"] };

it.each<[string, Policy, Ruleset["members"], string, string, string[] | null]>([
  ["acks from three zones of two nodes", three, zones(2, 2, 2), "a1", "ANY 3 b1 b2 c1 c2", null],
  [
    "acks from three zones of two nodes, with b1 down",
    three,
    zones(2, 2, 2),
    "a1",
    "ANY 2 b2 c1",
    ["a2", "b2", "c1", "c2"],
  ],
  ["acks from two of three zones", { ...three, at_least: 2 }, zones(2, 2, 2), "a1", "ANY 1 b1 b2 c1 c2 exactly", null],
  ["acks from both zones", { ...three, at_least: 2 }, zones(2, 2), "a1", "ANY 1 b1 b2 exactly", null],
  ["weights, led by the heavy node", weights, four, "n1", "ANY 1 n2 n3 n4 exactly", null],
  ["weights, led by a light node", weights, four, "n2", "ANY 1 n1 exactly", null],
  ["n2 and a majority, led by n1", n2AndTwo, four, "n1", "ANY 2 n2 n3", null],
  ["n2 and a majority, led by n2", n2AndTwo, four, "n2", "ANY 2 n1 n3 n4 exactly", null],
])("%s", (_, policy, members, leader, expected, connected) => {
  const enforcement = enforcementFor([{ policy, members }], leader, {}, connected);
  if (!enforcement.ok) return expect.unreachable(enforcement.reason);
  const { need, followers, exact } = enforcement.rule;
  expect(`ANY ${need} ${followers.join(" ")}${exact ? " exactly" : ""}`).toBe(expected);
});

it("25 nodes get a setting that tolerates failures, even if no two are equivalent", () => {
  const members = zones(9, 8, 8);
  const enforcement = enforcementFor([{ policy: three, members }], "a1");
  expect(enforcement).toMatchObject({ ok: true, rule: { need: 9, exact: false } });
  const weight = Object.fromEntries(members.map(({ id }, i) => [id, i + 1]));
  const heavy = { policy: { weight, at_least: 100 }, members };
  const set = enforcementFor([heavy], "a1");
  if (!set.ok) return expect.unreachable(set.reason);
  const { need, followers } = set.rule;
  expect(followers.length).toBeGreaterThan(need);
  const lightest = [...followers].sort((a, b) => (weight[a] ?? 0) - (weight[b] ?? 0)).slice(0, need);
  expect(holdAll([heavy], "a1", lightest)).toBe(true);
});
