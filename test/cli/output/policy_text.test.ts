/** @module-tag wording */
import { expect, test } from "vitest";
import { lossLines } from "../../../src/cli/output/policy_text.js";
import { failureScenarios } from "../../../src/core/quorum/fault_tolerance.js";
import type { Policy } from "../../../src/core/ruleset/policy.js";
import { member } from "../../core/rulesets.js";

const SIX = ["a1", "a2", "b1", "b2", "c1", "c2"].map((id) => ({ ...member(id), labels: { zone: id.charAt(0) } }));
const NO_FAILOVER = "writes go on if the leader is not among them, and no other can be elected";

test.each<[Policy, readonly string[]]>([
  ["majority", ["writes go on", "writes go on", "writes go on"]],
  [{ at_least: 2 }, ["writes go on", NO_FAILOVER, NO_FAILOVER]],
  [{ at_least: 6 }, ["writes stop", "writes stop", "writes stop"]],
  [
    { spread: "zone", at_least: 3 },
    ["writes go on", "writes stop", "writes go on; without a1 and a2, or b1 and b2, or c1 and c2: writes stop"],
  ],
  [
    { all: [{ at_least: 2 }, { at_least: 1, of: ["a1"] }] },
    [
      "writes go on; without a1: writes stop",
      "writes go on; without zone a: writes stop",
      "writes go on; without a1 and a2, a1 and b1, a1 and b2, a1 and c1 or one more: writes stop",
    ],
  ],
])("%j on two nodes in each of three zones", (policy, outcomes) => {
  const lines = lossLines(failureScenarios({ policy, cohort: SIX }), SIX.length);
  expect(lines).toEqual(["one node lost", "one zone lost", "two nodes lost"].map((kind, i) => [kind, outcomes[i]]));
});
