import { enforcementFor } from "../../../src/core/quorum/enforcement.js";
import { faultOfRules } from "../../../src/core/quorum/fault_of_rules.js";
import { satisfied } from "../../../src/core/quorum/policy.js";
import { suffices } from "../../../src/core/quorum/sufficiency.js";
import type { Member, Ruleset } from "../../../src/core/ruleset/ruleset.js";
import { Rng } from "../../sim/world/prng.js";
import { drawPolicy, isLivable } from "../draw_policy.js";
import { bitsOf, idsOf, memberNamed } from "./every_cohort.js";
import { Oracle, released, subsets } from "./oracle.js";

export interface Drawn {
  readonly from: number;
  readonly count: number;
  readonly nodesMax: number;
}

/** Counts the cases that were exercised, so that a test can verify its own coverage. */
export interface Tried {
  exact: number;
  stricter: number;
  sufficient: number;
  refused: number;
}

export function drawRuleset(seed: number, nodesMax: number): Ruleset {
  const rng = new Rng(seed, "policies");
  const cohort = Array.from({ length: rng.between(2, nodesMax) }, (_, i): Member => {
    const member = memberNamed(`n${i}`, rng.pick(["a", "a", "b", "c"]), rng.below(5) !== 0);
    return rng.below(8) === 0 ? { ...member, labels: {} } : member;
  });
  return { policy: drawPolicy(rng, cohort), cohort };
}

/** @throws Error that names the ruleset and the violated property. */
export function checkRandomPolicies({ from, count, nodesMax }: Drawn): Tried {
  const tried: Tried = { exact: 0, stricter: 0, sufficient: 0, refused: 0 };
  for (let seed = from; seed < from + count; seed++) check(drawRuleset(seed, nodesMax), tried);
  return tried;
}

function check(ruleset: Ruleset, tried: Tried): void {
  const oracle = new Oracle(ruleset);
  const demand = (holds: boolean, what: string) => {
    if (!holds) throw new Error(`${what}: ${JSON.stringify(ruleset)}`);
  };
  const refused = faultOfRules(ruleset) !== null;
  demand(
    refused !== isLivable(ruleset.policy, ruleset.cohort),
    "must be rejected if and only if a leader cannot enforce it",
  );
  if (refused) tried.refused++;
  const sets = subsets(oracle.members);
  for (const leader of ruleset.cohort.keys()) {
    const own = 1 << leader;
    const holds = new Map(sets.map((set) => [set, oracle.holds(leader, set)]));
    for (const set of sets)
      demand(satisfied(ruleset, `n${leader}`, new Set(idsOf(set))) === holds.get(set), `acks from ${idsOf(set)}`);
    const found = enforcementFor([ruleset], `n${leader}`);
    demand(found.ok === (holds.get(oracle.members) === true), `a setting for n${leader} must be found if one exists`);
    if (!found.ok) continue;
    const { need, followers, exact } = found.rule;
    tried[exact ? "exact" : "stricter"]++;
    for (const set of subsets(oracle.members & ~own)) {
      const enough = holds.get(set | own) === true;
      const lets = released(need, bitsOf(followers), set);
      demand(
        enough || !lets,
        `ANY ${need} (${followers}) releases a commit that only n${leader} and ${idsOf(set)} have`,
      );
      demand(lets || !enough || !exact, `ANY ${need} (${followers}) is wrongly reported as exact for n${leader}`);
    }
  }
  const sufficient = sets.filter((set) =>
    ruleset.cohort.some((_, candidate) => {
      const can = suffices([ruleset], new Set(idsOf(set)), `n${candidate}`);
      demand(can === oracle.suffices(set, candidate), `${idsOf(set)} elect n${candidate}`);
      return can;
    }),
  );
  for (const one of sufficient)
    for (const other of sufficient)
      demand((one & other) !== 0, `${idsOf(one)} and ${idsOf(other)} both elect a leader`);
  tried.sufficient += sufficient.length;
}
