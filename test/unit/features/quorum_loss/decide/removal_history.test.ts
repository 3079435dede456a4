import { expect, test } from "vitest";
import type { Policy } from "../../../../../src/core/ruleset/policy.js";
import type { RulesetRecord } from "../../../../../src/core/ruleset/ruleset.js";
import { removalHistory } from "../../../../../src/features/quorum_loss/decide/removal_history.js";

const identity = (id: string) => ({ id, incarnation: id });

function decided(term: bigint, policy: Policy, members: string, removed?: string): RulesetRecord[] {
  const shared = { number: { term, subterm: 0 }, writtenBy: "c" };
  const cohort = [...members].map((id) => ({ ...identity(id), labels: {}, eligible: true }));
  const proposed: RulesetRecord = { ...shared, state: "proposed", ruleset: { policy, members: cohort } };
  return [
    removed === undefined ? proposed : { ...proposed, forceRemoved: [...removed].map(identity) },
    { ...shared, state: "decided", ruleset: null },
  ];
}

const THREE: Policy = { at_least: 3 };
const REMOVED = [...decided(2n, THREE, "abcd"), ...decided(3n, "majority", "cd", "ab")];

test("the replaced policy is remembered across terms, further removals and a partial return", () => {
  expect(removalHistory(decided(2n, THREE, "abcd"))).toEqual({ removed: [], replacedPolicy: null });
  const later = [...REMOVED, ...decided(4n, "majority", "cd"), ...decided(5n, "majority", "c", "abd")];
  expect(removalHistory(later)).toEqual({ removed: ["a", "b", "d"], replacedPolicy: THREE });
  const partial = [...REMOVED, ...decided(4n, "majority", "acd")];
  expect(removalHistory(partial)).toEqual({ removed: ["b"], replacedPolicy: THREE });
});

test("a later policy, and the ordinary removal of a returned node, are not undone", () => {
  const records = [...REMOVED, ...decided(4n, "all", "acd"), ...decided(5n, "all", "cd")];
  expect(removalHistory(records)).toEqual({ removed: ["b"], replacedPolicy: null });
});
