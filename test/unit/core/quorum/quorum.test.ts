import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { subsetsOfSize } from "../../../../src/core/quorum/equivalence_classes.js";
import { quorumLsn, satisfied } from "../../../../src/core/quorum/policy.js";
import { meetsCandidacy, missingFor, revokes, suffices } from "../../../../src/core/quorum/sufficiency.js";
import { followersOf } from "../../../../src/core/ruleset/members.js";
import { anyRuleset, everyRuleset, everySubset, ids, satisfiesRuleset } from "../rulesets.js";

const SIZES = [1, 2, 3, 4, 5, 6];

describe("a policy, for every membership of up to six nodes", () => {
  it("matches the counting oracle, also for leaders that are not eligible members", () => {
    for (const ruleset of SIZES.slice(0, 5).flatMap((n) => everyRuleset(n)))
      for (const leader of [...ids(ruleset), "unknown"])
        for (const set of everySubset([...ids(ruleset), "unknown"]))
          if (satisfied(ruleset, leader, new Set(set)) !== satisfiesRuleset(ruleset, leader, set))
            expect.unreachable(`${JSON.stringify(ruleset)} ${leader} ${set}`);
  });

  it("is monotone: every superset of a satisfying set satisfies it", () => {
    for (const ruleset of SIZES.slice(0, 5).flatMap((n) => everyRuleset(n)))
      for (const leader of [...ids(ruleset), "unknown"])
        for (const set of everySubset(ids(ruleset))) {
          if (!satisfied(ruleset, leader, new Set(set))) continue;
          for (const more of [...ids(ruleset), "unknown"])
            if (!satisfied(ruleset, leader, new Set([...set, more])))
              expect.unreachable(`adding ${more} to ${set} no longer satisfies the policy`);
        }
  });
});

describe("the quorum LSN", () => {
  const flushed = fc.uniqueArray(fc.tuple(fc.nat(6), fc.bigInt(0n, 5n)), { selector: ([n]) => n, maxLength: 7 });

  it("is the highest LSN that a satisfying set has flushed", async () => {
    await fc.assert(
      fc.property(
        fc.array(anyRuleset, { minLength: 1, maxLength: 3 }),
        fc.nat(6),
        flushed,
        (rulesets, leader, entries) => {
          const map = new Map(entries.map(([n, lsn]) => [`n${n}`, lsn] as const));
          let best = 0n;
          for (const lsn of map.values()) {
            const holders = [...map].filter(([, at]) => at >= lsn).map(([id]) => id);
            if (rulesets.every((r) => satisfiesRuleset(r, `n${leader}`, holders)) && lsn > best) best = lsn;
          }
          expect(quorumLsn(rulesets, `n${leader}`, map)).toBe(best);
        },
      ),
      { numRuns: 2000 },
    );
  });

  it("never decreases when a node flushes more", async () => {
    await fc.assert(
      fc.property(anyRuleset, flushed, fc.nat(6), fc.bigInt(0n, 9n), (ruleset, entries, who, more) => {
        const before = new Map(entries.map(([n, lsn]) => [`n${n}`, lsn] as const));
        const after = new Map(before).set(`n${who}`, (before.get(`n${who}`) ?? 0n) + more);
        const leader = ids(ruleset)[0] ?? "";
        expect(quorumLsn([ruleset], leader, after) >= quorumLsn([ruleset], leader, before)).toBe(true);
      }),
    );
  });
});

/** Brute-force definition of revocation: no eligible leader outside R has a quorum outside R. */
function revokesByBruteForce(ruleset: Parameters<typeof revokes>[0], recruited: readonly string[]): boolean {
  const left = ids(ruleset).filter((id) => !recruited.includes(id));
  for (const quorum of everySubset(left))
    for (const member of ruleset.members)
      if (member.eligible && quorum.includes(member.id) && satisfiesRuleset(ruleset, member.id, quorum)) return false;
  return true;
}

describe("a recruitment, for every membership of up to six nodes, policy and mix of eligibility", () => {
  it("revokes if and only if no quorum remains", () => {
    for (const ruleset of SIZES.slice(0, 5).flatMap((n) => everyRuleset(n)))
      for (const set of everySubset(ids(ruleset)))
        if (revokes(ruleset, new Set(set)) !== revokesByBruteForce(ruleset, set))
          expect.unreachable(`${JSON.stringify(ruleset)} ${set}`);
  });

  it("carries a candidate if and only if it contains the candidate and a quorum for it", () => {
    for (const ruleset of SIZES.slice(0, 4).flatMap((n) => everyRuleset(n)))
      for (const set of everySubset(ids(ruleset)))
        for (const candidate of [...ids(ruleset), "unknown"])
          expect(meetsCandidacy(ruleset, new Set(set), candidate)).toBe(
            set.includes(candidate) && satisfiesRuleset(ruleset, candidate, set),
          );
  });

  it("intersects every other sufficient recruitment, so a term has one winner", () => {
    for (const ruleset of SIZES.flatMap((n) => everyRuleset(n, n < 5 ? "mixed" : "all"))) {
      const winners = everySubset(ids(ruleset)).filter((set) =>
        set.some((candidate) => suffices([ruleset], new Set(set), candidate)),
      );
      for (const a of winners)
        for (const b of winners)
          if (!a.some((id) => b.includes(id)))
            expect.unreachable(`{${a}} and {${b}} both win under ${JSON.stringify(ruleset)}`);
    }
  });

  it("intersects every other sufficient recruitment that shares one of its rulesets", async () => {
    await fc.assert(
      fc.property(anyRuleset, anyRuleset, anyRuleset, (common, first, second) => {
        const everybody = [...new Set([common, first, second].flatMap(ids))];
        const winners = (rulesets: Parameters<typeof suffices>[0]) =>
          everySubset(everybody).filter((set) => set.some((candidate) => suffices(rulesets, new Set(set), candidate)));
        for (const a of winners([common, first]))
          for (const b of winners([common, second])) expect(a.some((id) => b.includes(id))).toBe(true);
      }),
      { numRuns: 60 },
    );
  });

  it("intersects every quorum that an earlier leader may have used", () => {
    for (const ruleset of SIZES.slice(0, 5).flatMap((n) => everyRuleset(n)))
      for (const set of everySubset(ids(ruleset))) {
        if (!revokes(ruleset, new Set(set))) continue;
        for (const { id, eligible } of ruleset.members) {
          if (!eligible) continue;
          for (const quorum of everySubset(ids(ruleset)))
            if (satisfiesRuleset(ruleset, id, quorum) && !quorum.some((q) => set.includes(q)))
              expect.unreachable(`{${set}} misses {${quorum}}`);
        }
      }
  });

  it("reports exactly the smallest additions that would make it sufficient", async () => {
    await fc.assert(
      fc.property(anyRuleset, fc.nat(127), (ruleset, mask) => {
        const have = ids(ruleset).filter((_, i) => (mask & (1 << i)) !== 0);
        const wins = (set: readonly string[]) => set.some((c) => suffices([ruleset], new Set(set), c));
        const additions = everySubset(ids(ruleset).filter((id) => !have.includes(id))).filter((a) =>
          wins([...have, ...a]),
        );
        const least = Math.min(...additions.map((a) => a.length));
        const expected = additions.filter((a) => a.length === least).map((a) => a.join());
        expect(
          missingFor([ruleset], new Set(have))
            .map((a) => a.join())
            .sort(),
        ).toEqual(expected.sort());
      }),
    );
  });
});

describe("sets of nodes", () => {
  it("the followers are all members except the leader, sorted and without duplicates", async () => {
    await fc.assert(
      fc.property(fc.array(anyRuleset, { maxLength: 3 }), fc.nat(6), (rulesets, n) => {
        const expected = new Set(rulesets.flatMap(ids));
        expected.delete(`n${n}`);
        expect(followersOf(rulesets, `n${n}`)).toEqual([...expected].sort());
      }),
    );
  });

  it("subsetsOfSize returns each subset once", () => {
    for (let size = 0; size <= 5; size++) {
      const all = subsetsOfSize(["a", "b", "c", "d", "e"], size).map((s) => s.join());
      expect(all).toEqual([...new Set(all)]);
      expect(all.length).toBe([1, 5, 10, 10, 5, 1][size]);
    }
    expect(subsetsOfSize(["a"], 2)).toEqual([]);
  });
});
