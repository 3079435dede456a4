import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  failureScenarios,
  faultToleranceOf,
  largestToleratedFailure,
} from "../../../../src/core/quorum/fault_tolerance.js";
import { validateRuleset } from "../../../../src/core/quorum/validate_ruleset.js";
import type { Policy } from "../../../../src/core/ruleset/policy.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { ZONE_POLICIES } from "../exhaustive/memberships.js";
import { anyRuleset, everySubset, member, satisfiesRuleset } from "../rulesets.js";

/** Builds members from a node count per zone, such as `a2 b2 c1`. */
function membersIn(zones: string) {
  return zones.split(" ").flatMap((word) =>
    Array.from({ length: Number(word.slice(1)) }, (_, i) => ({
      ...member(`${word.charAt(0)}${i + 1}`),
      labels: { zone: word.charAt(0) },
    })),
  );
}

/** Revocation and candidacy by definition: no leader among the lost nodes can commit, and a remaining one can. */
function canElect(rules: Ruleset, left: readonly string[]): boolean {
  const out = rules.members.map(({ id }) => id).filter((id) => !left.includes(id));
  const leads = (among: readonly string[]) =>
    rules.members.some(({ id, eligible }) => eligible && among.includes(id) && satisfiesRuleset(rules, id, among));
  return leads(left) && !leads(out);
}

const zoned = fc
  .tuple(fc.constantFrom(...ZONE_POLICIES), fc.constantFrom("a2 b2 c1", "a2 b1 c1", "a3 b1 c1", "a2 b2", "a1 b1 c1"))
  .map(([policy, zones]): Ruleset => ({ policy, members: membersIn(zones) }));

describe("the fault tolerance of a ruleset", () => {
  it("matches a brute-force check of every set of lost nodes", async () => {
    let evaluated = 0;
    await fc.assert(
      fc.property(fc.oneof(anyRuleset, zoned), (rules) => {
        if (validateRuleset(rules) !== null) return;
        evaluated++;
        const ids = rules.members.map(({ id }) => id);
        const without = (lost: readonly string[]) => ids.filter((id) => !lost.includes(id));
        const stalling = everySubset(ids).filter((lost) => !canElect(rules, without(lost)));
        const survival = faultToleranceOf(rules);
        expect(survival.nodes).toBe(Math.min(...stalling.map(({ length }) => length)) - 1);
        const losable = everySubset(ids).filter((lost) => canElect(rules, without(lost)));
        expect(largestToleratedFailure(rules)).toBe(Math.max(0, ...losable.map(({ length }) => length)));
        const leaders = rules.members.filter(({ id, eligible }) => eligible && satisfiesRuleset(rules, id, ids));
        const quorums = leaders.flatMap(({ id }) => everySubset(ids).filter((set) => satisfiesRuleset(rules, id, set)));
        expect(survival.copies).toBe(Math.min(...quorums.map(({ length }) => length)));
        const fatal = leaders.flatMap(({ id }) =>
          everySubset(ids).filter((lost) => !lost.includes(id) && !satisfiesRuleset(rules, id, without(lost))),
        );
        expect(survival.followers).toBe(Math.min(ids.length, ...fatal.map(({ length }) => length)) - 1);
        for (const { lost, elections, commits } of failureScenarios(rules)) {
          expect(elections).toBe(canElect(rules, without(lost)));
          const left = leaders.filter(({ id }) => !lost.includes(id));
          expect(commits).toBe(left.length > 0 && left.every(({ id }) => satisfiesRuleset(rules, id, without(lost))));
        }
      }),
      { numRuns: 150 },
    );
    expect(evaluated).toBeGreaterThan(50);
  });

  it("lists the loss of each zone, and omits labels that are unique or common to all nodes", () => {
    const members = membersIn("a2 b2 c1").map((m) => ({ ...m, labels: { ...m.labels, host: m.id, dc: "x" } }));
    const domains = failureScenarios({ policy: { spread: "zone", at_least: 2 }, members }).flatMap(
      ({ lost, label, elections }) =>
        label === undefined ? [] : [[`${label.key}=${label.value}`, lost.join(" "), elections]],
    );
    expect(domains).toEqual([
      ["zone=a", "a1 a2", true],
      ["zone=b", "b1 b2", true],
      ["zone=c", "c1", true],
    ]);
  });

  it("is computed for 25 distinct nodes without trying every set, and is never overstated", () => {
    const members = membersIn("a9 b8 c8");
    const weight = Object.fromEntries(members.map(({ id }, i) => [id, 10 + i]));
    const policies: Policy[] = ["majority", { spread: "zone", at_least: 2 }, { weight, at_least: 280 }];
    const tolerances = policies.map((policy) => faultToleranceOf({ policy, members }));
    expect(tolerances.slice(0, 2)).toEqual([
      { copies: 13, followers: 12, nodes: 12 },
      { copies: 2, followers: 15, nodes: 1 },
    ]);
    expect(tolerances[2]?.nodes).toBeLessThanOrEqual(10);
  });
});
