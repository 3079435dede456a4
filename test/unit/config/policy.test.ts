import { describe, expect, test } from "vitest";
import { faultTolerance } from "../../../src/config/policy.js";
import type { Policy } from "../../../src/core/ruleset/policy.js";
import { member } from "../core/rulesets.js";

const rulesetOf = (policy: Policy, nodes: number) => ({
  policy,
  members: Array.from({ length: nodes }, (_, i) => member(`n${i}`)),
});

/**
 * Computes from the definition (design/elections.md#sufficient-recruitments) how many nodes can be lost with
 * an election still possible.
 */
function failoverSurvives(copies: number, nodes: number): number {
  for (let lost = nodes; lost >= 0; lost--) {
    const alive = nodes - lost;
    const candidacy = alive >= copies;
    const revocation = lost < copies;
    if (candidacy && revocation) return lost;
  }
  return -1;
}

describe("the fault tolerance of a policy", () => {
  test("matches a direct count from the revocation and candidacy conditions", () => {
    for (let nodes = 2; nodes <= 9; nodes++) {
      for (let copies = 2; copies <= nodes; copies++) {
        const { failover_survives, commits_survive } = faultTolerance(rulesetOf({ at_least: copies }, nodes));
        expect(failover_survives, `${copies} of ${nodes}`).toBe(failoverSurvives(copies, nodes));
        expect(commits_survive).toBe(nodes - copies);
      }
    }
  });

  test("a majority of three tolerates the loss of one node, and a majority of two none", () => {
    expect(faultTolerance(rulesetOf("majority", 3))).toEqual({ copies: 2, commits_survive: 1, failover_survives: 1 });
    expect(faultTolerance(rulesetOf("majority", 2))).toEqual({ copies: 2, commits_survive: 0, failover_survives: 0 });
  });
});
