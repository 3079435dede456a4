import { enforcementFor } from "../../../../src/core/quorum/enforcement.js";
import { satisfied } from "../../../../src/core/quorum/policy.js";
import { suffices } from "../../../../src/core/quorum/sufficiency.js";
import { validateRuleset } from "../../../../src/core/quorum/validate_ruleset.js";
import type { Member, Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { Rng } from "../../../simulation/world/prng.js";
import { drawPolicy, isEnforceable } from "../draw_policy.js";
import { bitsOf, idsOf, memberNamed } from "./memberships.js";
import { Oracle, released, subsets } from "./oracle.js";

export interface DrawOptions {
  readonly from: number;
  readonly count: number;
  readonly nodesMax: number;
}

/** Counts the cases that were exercised, so that a test can verify its own coverage. */
export interface Coverage {
  exact: number;
  stricter: number;
  sufficient: number;
  refused: number;
}

export function drawRuleset(seed: number, nodesMax: number): Ruleset {
  const rng = new Rng(seed, "policies");
  const members = Array.from({ length: rng.between(2, nodesMax) }, (_, i): Member => {
    const member = memberNamed(`n${i}`, rng.pick(["a", "a", "b", "c"]), rng.below(5) !== 0);
    return rng.below(8) === 0 ? { ...member, labels: {} } : member;
  });
  return { policy: drawPolicy(rng, members), members };
}

/** @throws Error that names the ruleset and the violated property. */
export function checkRandomPolicies({ from, count, nodesMax }: DrawOptions): Coverage {
  const coverage: Coverage = { exact: 0, stricter: 0, sufficient: 0, refused: 0 };
  for (let seed = from; seed < from + count; seed++) check(drawRuleset(seed, nodesMax), coverage);
  return coverage;
}

function check(ruleset: Ruleset, coverage: Coverage): void {
  const oracle = new Oracle(ruleset);
  const verify = (holds: boolean, what: string) => {
    if (!holds) throw new Error(`${what}: ${JSON.stringify(ruleset)}`);
  };
  const refused = validateRuleset(ruleset) !== null;
  verify(
    refused !== isEnforceable(ruleset.policy, ruleset.members),
    "must be rejected if and only if a leader cannot enforce it",
  );
  if (refused) coverage.refused++;
  const sets = subsets(oracle.members);
  for (const leader of ruleset.members.keys()) {
    const own = 1 << leader;
    const holds = new Map(sets.map((set) => [set, oracle.holds(leader, set)]));
    for (const set of sets)
      verify(satisfied(ruleset, `n${leader}`, new Set(idsOf(set))) === holds.get(set), `acks from ${idsOf(set)}`);
    const enforcement = enforcementFor([ruleset], `n${leader}`);
    verify(
      enforcement.ok === (holds.get(oracle.members) === true),
      `a setting for n${leader} must be found if one exists`,
    );
    if (!enforcement.ok) continue;
    const { need, followers, exact } = enforcement.rule;
    coverage[exact ? "exact" : "stricter"]++;
    for (const set of subsets(oracle.members & ~own)) {
      const enough = holds.get(set | own) === true;
      const isReleased = released(need, bitsOf(followers), set);
      verify(
        enough || !isReleased,
        `ANY ${need} (${followers}) releases a commit that only n${leader} and ${idsOf(set)} have`,
      );
      verify(isReleased || !enough || !exact, `ANY ${need} (${followers}) is wrongly reported as exact for n${leader}`);
    }
  }
  const sufficient = sets.filter((set) =>
    ruleset.members.some((_, candidate) => {
      const can = suffices([ruleset], new Set(idsOf(set)), `n${candidate}`);
      verify(can === oracle.suffices(set, candidate), `${idsOf(set)} elect n${candidate}`);
      return can;
    }),
  );
  for (const one of sufficient)
    for (const other of sufficient)
      verify((one & other) !== 0, `${idsOf(one)} and ${idsOf(other)} both elect a leader`);
  coverage.sufficient += sufficient.length;
}
