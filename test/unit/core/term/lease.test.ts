import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { holdMs, LEASE_DETECT_MIN_MS, leaseTimings, maxGrantDelayMs } from "../../../../src/core/lease_bounds.js";
import { blocks } from "../../../../src/core/quorum/sufficiency.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { heldUntilMs } from "../../../../src/core/term/lease_held.js";
import { timingsFrom } from "../../../../src/core/timings.js";
import { anyRuleset, everyRuleset, everySubset, ids, satisfiesRuleset } from "../rulesets.js";

const DETECT_MS = 3000;

/**
 * Whether R is sufficient, by brute force: no leader outside R has a quorum outside R, and some candidate has one in R.
 */
function winsByBruteForce(ruleset: Ruleset, recruited: readonly string[]): boolean {
  const left = ids(ruleset).filter((id) => !recruited.includes(id));
  const revoked = !everySubset(left).some((set) =>
    ruleset.members.some((m) => m.eligible && set.includes(m.id) && satisfiesRuleset(ruleset, m.id, set)),
  );
  return revoked && recruited.some((candidate) => satisfiesRuleset(ruleset, candidate, recruited));
}

describe("blocking, for every membership of up to five nodes, policy and mix of eligibility", () => {
  it("means that no subset of the other nodes can win an election", () => {
    for (const ruleset of [1, 2, 3, 4, 5].flatMap((n) => everyRuleset(n))) {
      const winners = everySubset(ids(ruleset)).filter((set) => winsByBruteForce(ruleset, set));
      for (const refusing of everySubset(ids(ruleset))) {
        const free = winners.every((set) => set.some((id) => refusing.includes(id)));
        if (blocks(ruleset, new Set(refusing)) !== free)
          expect.unreachable(`{${refusing}} under ${JSON.stringify(ruleset)}`);
      }
    }
  });

  it("is monotone and ignores unknown nodes", async () => {
    await fc.assert(
      fc.property(anyRuleset, fc.nat(127), fc.nat(6), (ruleset, mask, more) => {
        const set = ids(ruleset).filter((_, i) => (mask & (1 << i)) !== 0);
        const before = blocks(ruleset, new Set(set));
        expect(blocks(ruleset, new Set([...set, "unknown"]))).toBe(before);
        if (before) expect(blocks(ruleset, new Set([...set, `n${more}`]))).toBe(true);
      }),
    );
  });
});

describe("the expiry of a leader's lease", () => {
  const grants = fc.uniqueArray(fc.tuple(fc.nat(6), fc.integer({ min: 1, max: 5 }), fc.boolean()), {
    selector: ([n]) => n,
    maxLength: 6,
  });

  it("is the last moment at which unexpired grants block every election under each ruleset", async () => {
    await fc.assert(
      fc.property(fc.array(anyRuleset, { minLength: 1, maxLength: 3 }), fc.nat(6), grants, (rulesets, self, given) => {
        const leader = { id: `n${self}`, incarnation: `n${self}-a` };
        const held = Object.fromEntries(
          given.map(([n, untilMs, wiped]) => [`n${n}`, { incarnation: `n${n}-${wiped ? "b" : "a"}`, untilMs }]),
        );
        const servesAt = (at: number) => {
          const known = given.filter(([, untilMs, wiped]) => untilMs > at && !wiped).map(([n]) => `n${n}`);
          const refusing = [leader.id, ...known];
          return rulesets.every(
            (r) => !everySubset(ids(r).filter((id) => !refusing.includes(id))).some((set) => winsByBruteForce(r, set)),
          );
        };
        const until = heldUntilMs(rulesets, leader, held);
        for (let at = 0; at < 7; at++) expect(at < until).toBe(servesAt(at));
      }),
      { numRuns: 300 },
    );
  });

  it("considers every effective ruleset, not only the newest", () => {
    const [any2of3, any1of3] = [everyRuleset(3, "all")[2], everyRuleset(3, "all")[1]];
    if (any2of3 === undefined || any1of3 === undefined)
      throw new Error("everyRuleset did not return the expected policies");
    const leader = { id: "n0", incarnation: "n0-a" };
    expect(heldUntilMs([any1of3], leader, {})).toBe(Number.POSITIVE_INFINITY);
    expect(heldUntilMs([any2of3, any1of3], leader, {})).toBe(Number.NEGATIVE_INFINITY);
    expect(heldUntilMs([any2of3, any1of3], leader, { n1: { incarnation: "n1-a", untilMs: 9 } })).toBe(9);
    expect(heldUntilMs([any2of3, any1of3], leader, { n1: { incarnation: "n1-b", untilMs: 9 } })).toBe(
      Number.NEGATIVE_INFINITY,
    );
  });
});

describe("the lease duration", () => {
  const detects = fc.integer({ min: LEASE_DETECT_MIN_MS, max: 120_000 });

  it("ends on a follower within the failure detection timeout", async () => {
    await fc.assert(
      fc.property(detects, (detectMs) => {
        expect(holdMs(leaseTimings(detectMs).leaseMs)).toBeLessThanOrEqual(detectMs);
      }),
    );
  });

  it("tolerates one lost message and one late message", async () => {
    await fc.assert(
      fc.property(detects, (detectMs) => {
        expect(maxGrantDelayMs(leaseTimings(detectMs))).toBeGreaterThan(detectMs / 10);
      }),
    );
  });

  it("is zero if leases are disabled or the timeout is too short for clock drift and fencing", () => {
    expect(leaseTimings(LEASE_DETECT_MIN_MS - 1).leaseMs).toBe(0);
    expect(timingsFrom(DETECT_MS).leaseMs).toBe(0);
    expect(timingsFrom(DETECT_MS, { leases: true }).leaseMs).toBe(2676);
    expect(holdMs(0)).toBe(0);
  });
});
