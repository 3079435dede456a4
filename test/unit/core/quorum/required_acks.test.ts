import { describe, expect, it } from "vitest";
import { enforcementFor, implies } from "../../../../src/core/quorum/enforcement.js";
import { equivalenceClasses } from "../../../../src/core/quorum/equivalence_classes.js";
import { faultToleranceOf } from "../../../../src/core/quorum/fault_tolerance.js";
import { greedySetting, isBetter, rankSetting } from "../../../../src/core/quorum/greedy_setting.js";
import { requiredAcks, requiredAcksForAnyLeader } from "../../../../src/core/quorum/required_acks.js";
import { followersOf } from "../../../../src/core/ruleset/members.js";
import type { Policy } from "../../../../src/core/ruleset/policy.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { drawRuleset } from "../exhaustive/random_policies.js";
import { everySubset, member, satisfiesRuleset } from "../rulesets.js";

interface TestCase {
  readonly rulesets: readonly Ruleset[];
  /** Often a non-member or an ineligible member. */
  readonly leader: string;
  readonly held: readonly string[];
  readonly more: readonly string[];
}

function drawCase(seed: number): TestCase {
  const rulesets = [drawRuleset(seed, 6), ...(seed % 3 === 0 ? [drawRuleset(seed + 1, 6)] : [])];
  const leader = `n${seed % 7}`;
  const followers = followersOf(rulesets, leader);
  const held = followers.filter((_, i) => seed % 2 === 0 && (seed >> 3) % (i + 2) === 0);
  return { rulesets, leader, held, more: followers.filter((id) => !held.includes(id)) };
}

const holdAll = (rulesets: readonly Ruleset[], leader: string, set: readonly string[]) =>
  rulesets.every((r) => satisfiesRuleset(r, leader, [leader, ...set]));

/** Computes the bounds by brute force over all subsets. */
function bruteForceBounds(more: readonly string[], holds: (set: readonly string[]) => boolean) {
  const sizes = { enough: [more.length + 1], short: [-1] };
  for (const set of everySubset(more)) sizes[holds(set) ? "enough" : "short"].push(set.length);
  return { least: Math.min(...sizes.enough), always: Math.max(...sizes.short) + 1 };
}

describe("the required ack counts", () => {
  it("are safe bounds of the brute-force result, and nearly always equal to it", () => {
    const counts = { cases: 0, same: 0 };
    const compare = (
      enforcement: ReturnType<typeof bruteForceBounds>,
      truth: ReturnType<typeof bruteForceBounds>,
      of: unknown,
    ) => {
      if (enforcement.least > truth.least || enforcement.always < truth.always)
        throw new Error(`${JSON.stringify({ found: enforcement, truth })} of ${JSON.stringify(of)}`);
      counts.cases++;
      if (enforcement.least === truth.least && enforcement.always === truth.always) counts.same++;
    };
    for (let seed = 1; seed <= 600; seed++) {
      const testCase = drawCase(seed);
      const { rulesets, leader, held, more } = testCase;
      const truth = bruteForceBounds(more, (set) => holdAll(rulesets, leader, [...held, ...set]));
      compare(requiredAcks(rulesets, leader, more, held), truth, testCase);
      const toLead = bruteForceBounds(more, (set) => {
        const ids = [...held, ...set];
        return ids.some((id) => rulesets.every((r) => satisfiesRuleset(r, id, ids)));
      });
      compare(requiredAcksForAnyLeader(rulesets, more, held), toLead, testCase);
    }
    expect(counts.same / counts.cases).toBeGreaterThan(0.95);
  });

  it("yield a setting that never releases a commit early and is nearly always optimal", () => {
    const counts = { cases: 0, best: 0 };
    for (let seed = 1; seed <= 600; seed++) {
      const { rulesets, leader } = drawCase(seed);
      const all = followersOf(rulesets, leader);
      const best = enforcementFor(rulesets, leader);
      if (!best.ok || all.length === 0) continue;
      const setting = greedySetting(rulesets, leader, equivalenceClasses(rulesets, all));
      const { need, followers, exact } = setting;
      for (const set of everySubset(all)) {
        const releases = followers.filter((id) => set.includes(id)).length >= need;
        const holds = holdAll(rulesets, leader, set);
        if (releases ? !holds : exact && holds)
          throw new Error(`${JSON.stringify({ rulesets, leader, setting })} with ${set}`);
      }
      counts.cases++;
      const [bestRank, rank] = [best.rule, setting].map((s) => rankSetting(s.followers.length, s.need, all.length));
      if (bestRank !== undefined && rank !== undefined && !isBetter(bestRank, rank)) counts.best++;
    }
    expect(counts.cases).toBeGreaterThan(300);
    expect(counts.best / counts.cases).toBeGreaterThan(0.95);
  });
});

const threeRacks: Policy = { all: ["majority", { spread: "rack", at_least: 3 }] };
const weights: Policy = { weight: Object.fromEntries(racks(14).map(({ id }, i) => [id, i + 10])), at_least: 120 };

/** Members that are each in their own rack, so that no two are equivalent under the policy. */
function racks(nodes: number): Ruleset["members"] {
  return Array.from({ length: nodes }, (_, i) => ({ ...member(`n${i + 10}`), labels: { rack: `r${i}` } }));
}

it.each<[string, number, Policy, string, ReturnType<typeof faultToleranceOf>]>([
  ["12 nodes, a majority in 3 racks", 12, threeRacks, "ANY 6 of 11 exactly", { copies: 7, followers: 5, nodes: 5 }],
  ["14 nodes, a majority in 3 racks", 14, threeRacks, "ANY 7 of 13 exactly", { copies: 8, followers: 6, nodes: 6 }],
  ["25 nodes, a majority in 3 racks", 25, threeRacks, "ANY 12 of 24 exactly", { copies: 13, followers: 12, nodes: 12 }],
  [
    "25 nodes, acks from 2 racks",
    25,
    { spread: "rack", at_least: 2 },
    "ANY 1 of 24 exactly",
    { copies: 2, followers: 23, nodes: 1 },
  ],
  // The leader n10 has weight 10. The eight lightest followers have weights 11 to 18, which add 116.
  ["14 nodes with distinct weights", 14, weights, "ANY 8 of 13", { copies: 6, followers: 5, nodes: 5 }],
])("%s", (_, nodes, policy, setting, survival) => {
  const rules = { policy, members: racks(nodes) };
  const enforcement = enforcementFor([rules], "n10");
  if (!enforcement.ok) return expect.unreachable(enforcement.reason);
  const { need, followers, exact } = enforcement.rule;
  expect(`ANY ${need} of ${followers.length}${exact ? " exactly" : ""}`).toBe(setting);
  expect(implies([rules], "n10", enforcement.rule)).toBe(true);
  expect(implies([rules], "n10", { followers, need: need - 1 })).toBe(false);
  expect(faultToleranceOf(rules)).toEqual(survival);
});
