import { describe, expect, test } from "vitest";
import type { Blocked } from "../../../../src/core/messages/nodes.js";
import type { EffectiveRulesets } from "../../../../src/core/ruleset/effective_rulesets.js";
import { effectiveRulesetsOf } from "../../../../src/core/ruleset/effective_rulesets.js";
import type { Policy } from "../../../../src/core/ruleset/policy.js";
import {
  nodeSetsToUnblock,
  spareFollowers,
  tolerableFailures,
} from "../../../../src/json_output/status/fault_tolerance.js";
import { member } from "../../core/rulesets.js";

const blocked = (code: Blocked["code"], missing: readonly string[] = []): Blocked => ({
  code,
  missing,
  reason: "",
  nextStep: "",
});

function rulesOf(policies: readonly Policy[], size: number): EffectiveRulesets {
  const members = Array.from({ length: size }, (_, i) => member(`n${i + 1}`));
  const records = policies.map((policy, subterm) => ({
    number: { term: 2n, subterm },
    state: "proposed" as const,
    writtenBy: "n1",
    ruleset: { policy, members },
  }));
  const rules = effectiveRulesetsOf(records);
  if (rules === undefined) throw new Error("expected an effective ruleset");
  return rules;
}

const atLeast = (copies: number): Policy => ({ at_least: copies });

describe("the nodes needed to unblock the cluster", () => {
  const three = rulesOf(["majority"], 3);
  const five = rulesOf(["majority"], 5);

  test("are the smallest sets that complete the quorum of a waiting leader", () => {
    const waits = { blocked: blocked("no_quorum"), leader: "n1" };
    expect(nodeSetsToUnblock({ ...waits, rulesets: three, available: new Set(["n1"]) })).toEqual([["n2"], ["n3"]]);
    expect(nodeSetsToUnblock({ ...waits, rulesets: five, available: new Set(["n1"]) })).toHaveLength(6);
    expect(nodeSetsToUnblock({ ...waits, rulesets: five, available: new Set(["n1", "n4"]) })).toEqual([
      ["n2"],
      ["n3"],
      ["n5"],
    ]);
  });

  test("complete a quorum of each ruleset during a joint change", () => {
    const joint = rulesOf(["majority", atLeast(3)], 3);
    const waits = { blocked: blocked("no_quorum"), leader: "n1", rulesets: joint, available: new Set(["n1"]) };
    expect(nodeSetsToUnblock(waits)).toEqual([["n2", "n3"]]);
  });

  test("also cover revocation for an election, which needs more than a quorum under a weak policy", () => {
    const cannot = { blocked: blocked("not_enough"), leader: null };
    expect(nodeSetsToUnblock({ ...cannot, rulesets: three, available: new Set(["n3"]) })).toEqual([["n1"], ["n2"]]);
    const small = rulesOf([atLeast(2)], 4);
    expect(nodeSetsToUnblock({ ...cannot, rulesets: small, available: new Set(["n1", "n2"]) })).toEqual([
      ["n3"],
      ["n4"],
    ]);
  });

  test("are all missing nodes before bootstrap, and none if the cause is not a missing node", () => {
    const bootstrapping = { blocked: blocked("founding_incomplete", ["n2", "n3"]), rulesets: undefined, leader: null };
    expect(nodeSetsToUnblock({ ...bootstrapping, available: new Set() })).toEqual([["n2", "n3"]]);
    const other = { blocked: blocked("mixed_clusters"), leader: null, available: new Set<string>() };
    expect(nodeSetsToUnblock({ ...other, rulesets: undefined })).toEqual([]);
    expect(nodeSetsToUnblock({ ...other, rulesets: three })).toEqual([]);
  });
});

describe("followers that a leader can lose", () => {
  test.each([
    [["n1", "n2", "n3"], atLeast(2), [["n2"], ["n3"]]],
    [["n1", "n2"], atLeast(2), []],
    [["n1", "n2", "n3"], atLeast(3), []],
    [["n1", "n2", "n3"], atLeast(1), [["n2", "n3"]]],
  ] as const)("of %j under %j: %j", (alive, policy, spare) => {
    expect(spareFollowers(rulesOf([policy], 3), "n1", alive)).toEqual(spare);
  });
});

describe("a node without free disk space", () => {
  const three = rulesOf(["majority"], 3);
  const all = ["n1", "n2", "n3"];
  const survives = (full: readonly string[], stays = "") =>
    tolerableFailures(three.effectiveRulesets, all, (id) => id === stays, new Set(full));

  test("is the only node whose loss is tolerated", () => {
    expect(survives([])).toEqual([["n1"], ["n2"], ["n3"]]);
    expect(survives(["n2"])).toEqual([["n2"]]);
    expect(survives(["n2", "n3"])).toEqual([]);
  });

  test("cannot be lost if it is a leader that would not be replaced", () => {
    expect(survives(["n1"], "n1")).toEqual([]);
  });

  test("makes the other followers necessary for commits", () => {
    expect(spareFollowers(three, "n1", all, new Set(["n3"]))).toEqual([["n3"]]);
    expect(spareFollowers(three, "n1", all, new Set(["n2", "n3"]))).toEqual([]);
  });
});
