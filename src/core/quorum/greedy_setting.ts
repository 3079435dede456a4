/** A `synchronous_standby_names` setting for rulesets with too many distinct followers for an exhaustive search. */

import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { requiredAcks } from "./required_acks.js";

interface Setting {
  readonly need: number;
  readonly followers: readonly NodeId[];
  readonly exact: boolean;
}

/**
 * Greedy search: repeatedly removes the follower without which the fewest acks are required, until the setting is
 * exact. If none is exact, returns the best one encountered. The result always implies the rulesets, but may not be
 * optimal.
 *
 * @param classes the followers by equivalence class. Together they must satisfy the rulesets.
 */
export function greedySetting(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  classes: readonly (readonly NodeId[])[],
): Setting {
  const all = classes.flat().sort();
  const settingFor = (followers: readonly NodeId[]) => {
    const need = Math.max(1, requiredAcks(rulesets, leader, followers).always);
    return { followers, need, rank: rankSetting(followers.length, need, all.length) };
  };
  // Exact means that fewer than `need` listed followers are never sufficient, even together with all unlisted nodes.
  const isExact = ({ followers, need }: Omit<Setting, "exact">) => {
    const others = all.filter((id) => !followers.includes(id));
    return requiredAcks(rulesets, leader, followers, others).least >= need;
  };
  let best = settingFor(all);
  let next = best;
  while (!isExact(best)) {
    const { followers } = next;
    const shorter = classes.flatMap((nodeClass) => {
      const out = nodeClass.findLast((id) => followers.includes(id));
      return out === undefined || followers.length === 1 ? [] : [settingFor(followers.filter((id) => id !== out))];
    });
    const [first, ...more] = shorter.filter(({ need, followers: list }) => need <= list.length);
    if (first === undefined) return { followers: best.followers, need: best.need, exact: false };
    next = more.reduce((a, b) => (b.need < a.need ? b : a), first);
    if (isBetter(next.rank, best.rank)) best = next;
  }
  return { followers: best.followers, need: best.need, exact: true };
}

/** Ranks `ANY need (followers)` settings that all imply the rulesets. */
export interface SettingRank {
  /** The number of followers whose individual failure requires no change of the setting. */
  readonly survives: number;
  /** The number of follower sets that release a commit. */
  readonly accepts: number;
}

/** @param followers the total number of followers, of which `size` are listed. */
export function rankSetting(size: number, need: number, followers: number): SettingRank {
  let sets = 0;
  for (let k = need; k <= size; k++) sets += binomial(size, k);
  return { survives: size > need ? followers : followers - size, accepts: sets * 2 ** (followers - size) };
}

export function isBetter(a: SettingRank, b: SettingRank): boolean {
  return a.survives > b.survives || (a.survives === b.survives && a.accepts > b.accepts);
}

export function binomial(n: number, k: number): number {
  let ways = 1;
  for (let i = 1; i <= k; i++) ways = (ways * (n - i + 1)) / i;
  return ways;
}
