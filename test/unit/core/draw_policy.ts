import type { Policy, Rule, Selector } from "../../../src/core/ruleset/policy.js";
import type { Member } from "../../../src/core/ruleset/ruleset.js";
import { satisfiesPolicy } from "./policy_oracle.js";

/** Uniform in [0, n). */
export interface RandomSource {
  below(n: number): number;
}

const ZONE = "zone";

/** Draws an arbitrary policy over the names and zones of these members. */
export function drawPolicy(random: RandomSource, members: readonly Member[]): Policy {
  if (random.below(8) !== 0) return drawRule(random, members, 2);
  const some = members.filter(() => random.below(4) !== 0);
  const leaders = some.length > 0 ? some : members.slice(0, 1);
  return { leaders: Object.fromEntries(leaders.map(({ id }) => [id, drawRule(random, members, 1)])) };
}

/** Draws a policy that, for each eligible member, is satisfied by all members but not by that member alone. */
export function drawEnforceablePolicy(random: RandomSource, members: readonly Member[]): Policy {
  for (let tries = 0; tries < 20; tries++) {
    const policy = drawPolicy(random, members);
    if (isEnforceable(policy, members)) return policy;
  }
  return "majority";
}

export function isEnforceable(policy: Policy, members: readonly Member[]): boolean {
  const leaders = members.filter(
    ({ id, eligible }) => eligible && (typeof policy === "string" || !("leaders" in policy) || id in policy.leaders),
  );
  return (
    leaders.length > 0 &&
    leaders.every((m) => satisfiesPolicy(policy, m, members, members) && !satisfiesPolicy(policy, m, [m], members))
  );
}

function drawRule(random: RandomSource, members: readonly Member[], levels: number): Rule {
  const drawCount = (most: number) => 1 + random.below(most);
  const rules = () => Array.from({ length: drawCount(3) }, () => drawRule(random, members, levels - 1));
  switch (random.below(levels > 0 ? 10 : 8)) {
    case 0:
      return random.below(3) === 0 ? "all" : "majority";
    case 1:
      return { at_least: drawCount(members.length) };
    case 2:
    case 3:
      return { spread: ZONE, at_least: drawCount(3) };
    case 4:
      return { at_least: 1, of: { other: ZONE } };
    case 5:
    case 6:
      return { at_least: drawCount(2), of: drawSelector(random, members) };
    case 7: {
      const weight = Object.fromEntries(members.map(({ id }) => [id, random.below(4)]));
      return { weight, at_least: drawCount(2 * members.length) };
    }
    case 8:
      return { any: rules() };
    default:
      return { all: rules() };
  }
}

function drawSelector(random: RandomSource, members: readonly Member[]): Selector {
  const some = members.filter(() => random.below(2) === 0).map(({ id }) => id);
  if (random.below(2) === 0 && some.length > 0) return some;
  const zone = members[random.below(members.length)]?.labels[ZONE];
  return zone !== undefined && random.below(2) === 0
    ? { [ZONE]: zone }
    : { [random.below(2) === 0 ? "same" : "other"]: ZONE };
}
