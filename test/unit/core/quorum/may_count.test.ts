import { expect, test } from "vitest";
import { subsetsOfSize } from "../../../../src/core/quorum/equivalence_classes.js";
import { mayCount } from "../../../../src/core/quorum/may_count.js";
import { satisfied } from "../../../../src/core/quorum/policy.js";
import type { Policy } from "../../../../src/core/ruleset/policy.js";

const IDS = ["a1", "a2", "b1", "b2"];
const cohort = IDS.map((id) => ({ id, incarnation: id, labels: { region: id.slice(0, 1) }, eligible: id !== "b2" }));
const SAME_REGION = { at_least: 2, of: { same: "region" } };

test.each<[Policy, string[]]>([
  ["majority", ["a2", "b1", "b2"]],
  [SAME_REGION, ["a2"]],
  [{ spread: "region", at_least: 2 }, ["a2", "b1", "b2"]],
  [{ weight: { a1: 1, b1: 1, b2: 0 }, at_least: 2 }, ["b1"]],
  [{ any: [SAME_REGION, { all: [{ at_least: 2, of: ["a1", "b2"] }] }] }, ["a2", "b2"]],
  [{ leaders: { a1: SAME_REGION, b1: "all" } }, ["a2"]],
])("under %j, a node that may not count changes no quorum of any leader", (policy, counting) => {
  const ruleset = { policy, members: cohort };
  expect(["a2", "b1", "b2", "observer"].filter((id) => mayCount(ruleset, "a1", id))).toEqual(counting);
  const sets = [1, 2, 3, 4].flatMap((size) => subsetsOfSize(IDS, size));
  for (const leader of IDS)
    for (const holders of sets) {
      const needed = holders.filter((id) => id === leader || mayCount(ruleset, leader, id));
      expect(satisfied(ruleset, leader, new Set(needed))).toBe(satisfied(ruleset, leader, new Set(holders)));
    }
});
