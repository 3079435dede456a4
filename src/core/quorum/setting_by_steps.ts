/** A setting for rules that tell so many followers apart that not all lists of them can be tried. */

import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { copiesNeeded } from "./copies_needed.js";

interface Setting {
  readonly need: number;
  readonly followers: readonly NodeId[];
  readonly exact: boolean;
}

/**
 * It leaves out one follower after another, each time one without which the fewest copies are enough, until the setting is
 * exact. If none is, it takes the best one on that way. Each implies the rules, and there may be a better one.
 *
 * @param kinds the followers, by kind. All together satisfy the rules.
 */
export function settingBySteps(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  kinds: readonly (readonly NodeId[])[],
): Setting {
  const all = kinds.flat().sort();
  const outOf = (followers: readonly NodeId[]) => {
    const need = Math.max(1, copiesNeeded(rulesets, leader, followers).always);
    return { followers, need, merit: meritOf(followers.length, need, all.length) };
  };
  // No part of the list that is too small for the setting may ever be enough, even if all other nodes have a copy.
  const isExact = ({ followers, need }: Omit<Setting, "exact">) => {
    const others = all.filter((id) => !followers.includes(id));
    return copiesNeeded(rulesets, leader, followers, others).least >= need;
  };
  let best = outOf(all);
  let next = best;
  while (!isExact(best)) {
    const { followers } = next;
    const shorter = kinds.flatMap((kind) => {
      const out = kind.findLast((id) => followers.includes(id));
      return out === undefined || followers.length === 1 ? [] : [outOf(followers.filter((id) => id !== out))];
    });
    const [first, ...more] = shorter.filter(({ need, followers: list }) => need <= list.length);
    if (first === undefined) return { followers: best.followers, need: best.need, exact: false };
    next = more.reduce((a, b) => (b.need < a.need ? b : a), first);
    if (isBetter(next.merit, best.merit)) best = next;
  }
  return { followers: best.followers, need: best.need, exact: true };
}

/** Which of several settings `ANY need (followers)` is the best one, if each implies the rules. */
export interface Merit {
  /** How many of the followers can each be lost alone, without a new choice. */
  readonly survives: number;
  /** How many sets of followers let a commit through. */
  readonly accepts: number;
}

/** @param followers all that there are: `size` of them are on the list. */
export function meritOf(size: number, need: number, followers: number): Merit {
  let sets = 0;
  for (let k = need; k <= size; k++) sets += choose(size, k);
  return { survives: size > need ? followers : followers - size, accepts: sets * 2 ** (followers - size) };
}

export function isBetter(a: Merit, b: Merit): boolean {
  return a.survives > b.survives || (a.survives === b.survives && a.accepts > b.accepts);
}

export function choose(n: number, k: number): number {
  let ways = 1;
  for (let i = 1; i <= k; i++) ways = (ways * (n - i + 1)) / i;
  return ways;
}
