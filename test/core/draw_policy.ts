import type { Policy, Rule, Selector } from "../../src/core/ruleset/policy.js";
import type { Member } from "../../src/core/ruleset/ruleset.js";
import { isEnough } from "./policy_oracle.js";

/** Uniform in [0, n). */
export interface Dice {
  below(n: number): number;
}

const ZONE = "zone";

/** Draws an arbitrary policy over the names and zones of these members. */
export function drawPolicy(dice: Dice, cohort: readonly Member[]): Policy {
  if (dice.below(8) !== 0) return drawRule(dice, cohort, 2);
  const some = cohort.filter(() => dice.below(4) !== 0);
  const leaders = some.length > 0 ? some : cohort.slice(0, 1);
  return { leaders: Object.fromEntries(leaders.map(({ id }) => [id, drawRule(dice, cohort, 1)])) };
}

/** Draws a policy that, for each eligible member, is satisfied by all members but not by that member alone. */
export function drawLivablePolicy(dice: Dice, cohort: readonly Member[]): Policy {
  for (let tries = 0; tries < 20; tries++) {
    const policy = drawPolicy(dice, cohort);
    if (isLivable(policy, cohort)) return policy;
  }
  return "majority";
}

export function isLivable(policy: Policy, cohort: readonly Member[]): boolean {
  const leaders = cohort.filter(
    ({ id, eligible }) => eligible && (typeof policy === "string" || !("leaders" in policy) || id in policy.leaders),
  );
  return (
    leaders.length > 0 && leaders.every((m) => isEnough(policy, m, cohort, cohort) && !isEnough(policy, m, [m], cohort))
  );
}

function drawRule(dice: Dice, cohort: readonly Member[], levels: number): Rule {
  const copies = (most: number) => 1 + dice.below(most);
  const rules = () => Array.from({ length: copies(3) }, () => drawRule(dice, cohort, levels - 1));
  switch (dice.below(levels > 0 ? 10 : 8)) {
    case 0:
      return dice.below(3) === 0 ? "all" : "majority";
    case 1:
      return { at_least: copies(cohort.length) };
    case 2:
    case 3:
      return { spread: ZONE, at_least: copies(3) };
    case 4:
      return { at_least: 1, of: { other: ZONE } };
    case 5:
    case 6:
      return { at_least: copies(2), of: drawSelector(dice, cohort) };
    case 7: {
      const weight = Object.fromEntries(cohort.map(({ id }) => [id, dice.below(4)]));
      return { weight, at_least: copies(2 * cohort.length) };
    }
    case 8:
      return { any: rules() };
    default:
      return { all: rules() };
  }
}

function drawSelector(dice: Dice, cohort: readonly Member[]): Selector {
  const some = cohort.filter(() => dice.below(2) === 0).map(({ id }) => id);
  if (dice.below(2) === 0 && some.length > 0) return some;
  const zone = cohort[dice.below(cohort.length)]?.labels[ZONE];
  return zone !== undefined && dice.below(2) === 0
    ? { [ZONE]: zone }
    : { [dice.below(2) === 0 ? "same" : "other"]: ZONE };
}
