/** @module-tag wording */
import { expect, test } from "vitest";
import { failureScenarios } from "../../../../src/core/quorum/fault_tolerance.js";
import type { Policy } from "../../../../src/core/ruleset/policy.js";
import { lossLines } from "../../../../src/features/membership/text.js";
import { member } from "../../core/rulesets.js";

const SIX = ["a1", "a2", "b1", "b2", "c1", "c2"].map((id) => ({ ...member(id), labels: { zone: id.charAt(0) } }));
const NO_FAILOVER = "writes continue if the leader survives, but failover is impossible";

test.each<[Policy, readonly string[]]>([
  ["majority", ["writes continue", "writes continue", "writes continue"]],
  [{ at_least: 2 }, ["writes continue", NO_FAILOVER, NO_FAILOVER]],
  [{ at_least: 6 }, ["writes block", "writes block", "writes block"]],
  [
    { spread: "zone", at_least: 3 },
    ["writes continue", "writes block", "writes continue; without a1 and a2, or b1 and b2, or c1 and c2: writes block"],
  ],
  [
    { all: [{ at_least: 2 }, { at_least: 1, of: ["a1"] }] },
    [
      "writes continue; without a1: writes block",
      "writes continue; without zone a: writes block",
      "writes continue; without a1 and a2, a1 and b1, a1 and b2, a1 and c1 or one more: writes block",
    ],
  ],
])("%j on two nodes in each of three zones", (policy, outcomes) => {
  const lines = lossLines(failureScenarios({ policy, members: SIX }), SIX.length);
  expect(lines).toEqual(["one node lost", "one zone lost", "two nodes lost"].map((kind, i) => [kind, outcomes[i]]));
});
