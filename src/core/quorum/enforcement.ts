/**
 * Chooses the `synchronous_standby_names` by which PostgreSQL enforces the rulesets
 * (docs/concepts/durability.md#enforcement-by-postgresql).
 *
 * PostgreSQL supports one form of quorum: any k standbys from one list. If the rulesets require exactly that, the
 * setting is exact. Otherwise it implies them: every commit that it releases satisfies the rulesets, and some commits
 * wait for more acks than necessary. Of the many such settings, the best one needs no change when any single follower
 * fails.
 */

import { followersOf, type LiveIncarnations, withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { countCombinations, countsUpTo, equivalenceClasses } from "./equivalence_classes.js";
import { binomial, greedySetting, isBetter, rankSetting, type SettingRank } from "./greedy_setting.js";
import { satisfiedAll } from "./policy.js";
import { requiredAcks } from "./required_acks.js";

/** `ANY need (followers)`: a commit returns once any `need` of these followers have flushed it. */
export interface SyncStandbyRule {
  readonly need: number;
  readonly followers: readonly NodeId[];
  /** False if the setting is stricter, so that commits may wait for more acks than the rulesets require. */
  readonly exact: boolean;
}

export type Enforcement =
  { readonly ok: true; readonly rule: SyncStandbyRule } | { readonly ok: false; readonly reason: string };

const NONE_LIVE: LiveIncarnations = {};

/**
 * The leader needs the result after every event, and its rulesets in effect remain the same array until they change.
 */
const enforcementCache = new WeakMap<readonly Ruleset[], WeakMap<LiveIncarnations, Map<string, Enforcement>>>();

/**
 * Returns the exact setting if there is one, and otherwise the best setting over the `connected` followers that implies
 * every ruleset. If too few are connected, it chooses from all followers, and commits block until some reconnect.
 * https://www.postgresql.org/docs/current/runtime-config-replication.html#GUC-SYNCHRONOUS-STANDBY-NAMES
 *
 * @param connected if null, all followers are assumed to be connected.
 */
export function enforcementFor(
  requested: readonly Ruleset[],
  leader: NodeId,
  liveIncarnations: LiveIncarnations = NONE_LIVE,
  connected: readonly NodeId[] | null = null,
): Enforcement {
  const byIncarnations = enforcementCache.get(requested) ?? new WeakMap<LiveIncarnations, Map<string, Enforcement>>();
  enforcementCache.set(requested, byIncarnations);
  const byKey = byIncarnations.get(liveIncarnations) ?? new Map<string, Enforcement>();
  byIncarnations.set(liveIncarnations, byKey);
  const key = [leader, ...(connected ?? ["/"])].join();
  if (byKey.size > CACHE_ENTRIES_MAX) byKey.clear();
  const result = byKey.get(key);
  if (result !== undefined) return result;
  const rulesets = withLiveIncarnations(requested, liveIncarnations);
  const computed = memoize(rulesets, key, () => enforce(rulesets, leader, connected));
  byKey.set(key, computed);
  return computed;
}

interface CacheEntry {
  readonly rulesets: readonly Ruleset[];
  readonly key: string;
  readonly result: Enforcement;
}

/**
 * Keyed by the first ruleset, because each term and each change creates a new array of rulesets that were already
 * evaluated.
 */
const cacheByRuleset = new WeakMap<Ruleset, CacheEntry[]>();

/** Maximum number of cached results per first ruleset. */
const CACHE_ENTRIES_MAX = 32;

function memoize(rulesets: readonly Ruleset[], key: string, compute: () => Enforcement): Enforcement {
  const [first] = rulesets;
  if (first === undefined) return compute();
  const before = cacheByRuleset.get(first) ?? [];
  const cached = before.find(
    (c) => c.key === key && c.rulesets.length === rulesets.length && c.rulesets.every((r, i) => r === rulesets[i]),
  );
  if (cached !== undefined) return cached.result;
  const result = compute();
  cacheByRuleset.set(first, [{ rulesets, key, result }, ...before].slice(0, CACHE_ENTRIES_MAX));
  return result;
}

function enforce(rulesets: readonly Ruleset[], leader: NodeId, connected: readonly NodeId[] | null): Enforcement {
  const all = followersOf(rulesets, leader);
  const isQuorum = (followers: readonly NodeId[]) => satisfiedAll(rulesets, leader, new Set([leader, ...followers]));
  if (!isQuorum(all))
    return { ok: false, reason: `the policy cannot be satisfied for leader ${leader}, even with all followers` };
  if (all.length === 0) return { ok: true, rule: { need: 1, followers: [selfAckName(leader)], exact: true } };
  const rule = bestSetting(rulesets, leader, all, isQuorum);
  if (rule.exact || connected === null) return { ok: true, rule };
  const available = all.filter((id) => connected.includes(id));
  return {
    ok: true,
    rule:
      available.length > 0 && isQuorum(available)
        ? { ...bestSetting(rulesets, leader, available, isQuorum), exact: false }
        : rule,
  };
}

/** Whether `a` tolerates the loss of more followers than `b`, or as many while requiring fewer acks. */
export function isLooser(a: SyncStandbyRule, b: SyncStandbyRule): boolean {
  const slack = ({ need, followers }: SyncStandbyRule) => followers.length - need;
  return slack(a) > slack(b) || (slack(a) === slack(b) && a.need < b.need);
}

/** Maximum number of follower combinations to try. For 13 distinct nodes the search takes 20 ms, once per result. */
const COMBINATIONS_MAX = 4096;

/** The best setting over these followers, which together must satisfy the rulesets. */
function bestSetting(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  followers: readonly NodeId[],
  isQuorum: (followers: readonly NodeId[]) => boolean,
): SyncStandbyRule {
  const classes = equivalenceClasses(rulesets, followers);
  if (countCombinations(classes) > COMBINATIONS_MAX) return greedySetting(rulesets, leader, classes);
  const empty: Setting = { counts: [], size: 0, need: 0, survives: -1, accepts: 0 };
  let best = empty;
  let satisfying = 0;
  for (const { counts, size, failing } of listsOf(classes, isQuorum)) {
    if (failing === size) continue;
    satisfying += counts.reduce((sets, n, i) => sets * binomial(classes[i]?.length ?? 0, n), 1);
    // Require at least one follower even if the leader alone is sufficient: the setting must never be empty.
    const need = Math.max(1, failing + 1);
    if (need > size) continue;
    const setting = { counts, size, need, ...rankSetting(size, need, followers.length) };
    if (isBetter(setting, best)) best = setting;
  }
  const chosen = classes.flatMap((nodeClass, i) => nodeClass.slice(0, best.counts[i])).sort();
  return { need: best.need, followers: chosen, exact: best.accepts === satisfying };
}

interface Setting extends SettingRank {
  readonly counts: readonly number[];
  readonly size: number;
  readonly need: number;
}

interface List {
  /** The number of followers from each equivalence class. */
  readonly counts: readonly number[];
  readonly size: number;
  /**
   * The size of the largest subset that does not satisfy the rulesets, so that every larger subset does; -1 if there is
   * none.
   */
  readonly failing: number;
}

/** Every list of followers, up to exchanging equivalent nodes. */
function listsOf(
  classes: readonly (readonly NodeId[])[],
  isQuorum: (followers: readonly NodeId[]) => boolean,
): readonly List[] {
  const lists: List[] = [];
  // For each class, the index distance back to the list with one follower fewer from that class.
  const steps = classes.map((_, i) => countCombinations(classes.slice(i + 1)));
  for (const counts of countsUpTo(classes.map((nodeClass) => nodeClass.length))) {
    const size = counts.reduce((sum, n) => sum + n, 0);
    const parts = steps.flatMap((step, i) => (counts[i] === 0 ? [] : [lists[lists.length - step]]));
    const satisfies =
      parts.some((part) => part !== undefined && part.failing < part.size) ||
      isQuorum(classes.flatMap((nodeClass, i) => nodeClass.slice(0, counts[i])));
    lists.push({ counts, size, failing: satisfies ? Math.max(-1, ...parts.map((part) => part?.failing ?? -1)) : size });
  }
  return lists;
}

/** Whether every commit that this setting releases satisfies the rulesets. */
export function implies(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  { need, followers }: Pick<SyncStandbyRule, "need" | "followers">,
): boolean {
  const isQuorum = (some: readonly NodeId[]) => satisfiedAll(rulesets, leader, new Set([leader, ...some]));
  if (need < 1 || need > followers.length || !isQuorum(followers)) return false;
  const classes = equivalenceClasses(rulesets, followers);
  if (need === followers.length) return true;
  if (countCombinations(classes) > COMBINATIONS_MAX) return need >= requiredAcks(rulesets, leader, followers).always;
  return need > (listsOf(classes, isQuorum).at(-1)?.failing ?? followers.length);
}

/**
 * The standby name for the self-ack of a leader that is the only remaining member. Its sidecar streams under this name,
 * because the setting must never be empty (design/promotion.md#single-remaining-member). It is not a valid
 * node name.
 */
export function selfAckName(leader: NodeId): NodeId {
  return `${leader}/own`;
}

/** The self-ack name in this setting; null if the setting lists followers. */
export function findSelfAckName(names: string): string | null {
  return /"([^"@/]+\/own@\d+)"/.exec(names)?.[1] ?? null;
}
