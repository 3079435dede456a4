import { expect, test } from "vitest";
import { largestToleratedFailure } from "../../../../src/core/quorum/fault_tolerance.js";
import {
  describeFaultTolerance,
  type PolicyOutput,
  rulesetFromStatus,
} from "../../../../src/core/status/fault_tolerance_summary.js";

/** Builds a status in which n1 and n2 are in zone a, n3 and n4 in zone b, and so on. */
function buildStatus(policy: PolicyOutput, members: number) {
  const nodes = Array.from({ length: members }, (_, i) => {
    return { id: `n${i + 1}`, labels: { zone: "abcde".charAt(i / 2) }, eligible: true };
  });
  return { ruleset: { policy, cohort: nodes.map(({ id }) => id) }, nodes };
}

test.each<[PolicyOutput, number, number | null]>([
  ["majority", 1, 0],
  ["majority", 2, 0],
  ["majority", 3, 1],
  ["majority", 4, 1],
  ["majority", 5, 2],
  // Fewer required acks make commits faster but elections harder, because a recruitment must intersect every quorum.
  [{ at_least: 2 }, 3, 1],
  [{ at_least: 2 }, 5, 1],
  [{ at_least: 4 }, 5, 1],
  [{ at_least: 3 }, 3, 0],
  // A whole zone of two nodes.
  [{ spread: "zone", at_least: 2 }, 6, 2],
  [{ moons: {} }, 3, null],
])("%j on %i nodes survives the loss of %j", (policy, members, losses) => {
  const rules = rulesetFromStatus(buildStatus(policy, members));
  expect(rules === null ? null : largestToleratedFailure(rules)).toBe(losses);
});

test("describes the fault tolerance, or what a cluster without any depends on", { tags: ["wording"] }, () => {
  const text = (policy: PolicyOutput, members: number) => {
    const rules = rulesetFromStatus(buildStatus(policy, members));
    return rules === null ? null : describeFaultTolerance(rules);
  };
  expect(text("majority", 2)).toBe("every commit requires both nodes: if one of them fails, writes stop");
  expect(text({ at_least: 1 }, 3)).toBe("if the leader fails, no node can take over");
  expect(text("majority", 5)).toBe("the cluster tolerates the loss of any 2 nodes");
  expect(text({ spread: "zone", at_least: 2 }, 6)).toBe("the cluster tolerates the loss of any node");
  const weight = { n1: 3, n2: 1, n3: 1, n4: 1 };
  expect(text({ weight, at_least: 4 }, 4)).toBe("no leader can be elected if n1 fails");
});

test("prefers the labels in the ruleset to those in a node's configuration file", () => {
  const { ruleset, nodes } = buildStatus({ spread: "zone", at_least: 2 }, 3);
  const members = nodes.map(({ id }) => ({ id, labels: { zone: id }, lead: id !== "n3" }));
  const rules = rulesetFromStatus({ ruleset: { ...ruleset, members }, nodes });
  expect(rules?.members.map(({ labels, eligible }) => [labels.zone, eligible])).toEqual([
    ["n1", true],
    ["n2", true],
    ["n3", false],
  ]);
});
