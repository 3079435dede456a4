/**
 * By which `synchronous_standby_names` Postgres enforces the rules (docs/concepts/durability.md#enforcement-by-postgresql).
 *
 * Postgres knows one kind of quorum: any so many out of one list. Where the rules say just that, the setting is exact.
 * Else it implies them: every commit that it lets through satisfies the rules, and some commits wait for more copies than that.
 * There are many such settings. The best one goes on without a new choice if any one follower is lost.
 */

import { followersOf, type LiveIncarnations, withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { countsUpTo, kindsOf, waysToTake } from "./alike.js";
import { copiesNeeded } from "./copies_needed.js";
import { satisfiedAll } from "./policy.js";
import { choose, isBetter, type Merit, meritOf, settingBySteps } from "./setting_by_steps.js";

/** `ANY need (followers)`: any `need` of these followers hold the WAL before a commit returns. */
export interface NativeRule {
  readonly need: number;
  readonly followers: readonly NodeId[];
  /** False for a stricter setting: commits may wait for more copies than the rules ask for. */
  readonly exact: boolean;
}

export type Enforcement =
  | { readonly ok: true; readonly rule: NativeRule }
  | { readonly ok: false; readonly reason: string };

const NONE_LIVE: LiveIncarnations = {};

/** A leader asks after every event, and its rules in force stay the same list until they change. */
const known = new WeakMap<readonly Ruleset[], WeakMap<LiveIncarnations, Map<string, Enforcement>>>();

/**
 * The exact setting if there is one. Else the best of those that imply every ruleset, out of the followers `connected`.
 * If these are too few, it is chosen out of all: commits wait until some come back.
 * https://www.postgresql.org/docs/current/runtime-config-replication.html#GUC-SYNCHRONOUS-STANDBY-NAMES
 *
 * @param connected null: all are taken to be there.
 */
export function enforcementFor(
  asked: readonly Ruleset[],
  leader: NodeId,
  liveIncarnations: LiveIncarnations = NONE_LIVE,
  connected: readonly NodeId[] | null = null,
): Enforcement {
  const byIncarnations = known.get(asked) ?? new WeakMap<LiveIncarnations, Map<string, Enforcement>>();
  known.set(asked, byIncarnations);
  const byQuestion = byIncarnations.get(liveIncarnations) ?? new Map<string, Enforcement>();
  byIncarnations.set(liveIncarnations, byQuestion);
  const question = [leader, ...(connected ?? ["/"])].join();
  if (byQuestion.size > CHOICES_MAX) byQuestion.clear();
  const answer = byQuestion.get(question);
  if (answer !== undefined) return answer;
  const rulesets = withLiveIncarnations(asked, liveIncarnations);
  const found = answerOnce(rulesets, question, () => enforce(rulesets, leader, connected));
  byQuestion.set(question, found);
  return found;
}

interface Choice {
  readonly rulesets: readonly Ruleset[];
  readonly question: string;
  readonly answer: Enforcement;
}

/** Keyed by the first ruleset: each term and each change makes a new list, of rulesets that were asked about before. */
const choices = new WeakMap<Ruleset, Choice[]>();

/** How many answers are kept for one first ruleset. */
const CHOICES_MAX = 32;

function answerOnce(rulesets: readonly Ruleset[], question: string, ask: () => Enforcement): Enforcement {
  const [first] = rulesets;
  if (first === undefined) return ask();
  const before = choices.get(first) ?? [];
  const found = before.find(
    (c) =>
      c.question === question && c.rulesets.length === rulesets.length && c.rulesets.every((r, i) => r === rulesets[i]),
  );
  if (found !== undefined) return found.answer;
  const answer = ask();
  choices.set(first, [{ rulesets, question, answer }, ...before].slice(0, CHOICES_MAX));
  return answer;
}

function enforce(rulesets: readonly Ruleset[], leader: NodeId, connected: readonly NodeId[] | null): Enforcement {
  const all = followersOf(rulesets, leader);
  const holds = (followers: readonly NodeId[]) => satisfiedAll(rulesets, leader, new Set([leader, ...followers]));
  if (!holds(all))
    return { ok: false, reason: `all followers together do not satisfy the policy for leader ${leader}` };
  if (all.length === 0) return { ok: true, rule: { need: 1, followers: [ownCopy(leader)], exact: true } };
  const rule = bestOf(rulesets, leader, all, holds);
  if (rule.exact || connected === null) return { ok: true, rule };
  const there = all.filter((id) => connected.includes(id));
  return {
    ok: true,
    rule: there.length > 0 && holds(there) ? { ...bestOf(rulesets, leader, there, holds), exact: false } : rule,
  };
}

/** Whether a setting has more followers to lose than another one, or needs fewer. */
export function isLooser(a: NativeRule, b: NativeRule): boolean {
  const slack = ({ need, followers }: NativeRule) => followers.length - need;
  return slack(a) > slack(b) || (slack(a) === slack(b) && a.need < b.need);
}

/** Ways to take followers that are tried at most. For 13 nodes that all differ that takes 20 ms, once for each choice. */
const WAYS_MAX = 4096;

/** The best setting out of these followers, which all together satisfy the rules. */
function bestOf(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  followers: readonly NodeId[],
  holds: (followers: readonly NodeId[]) => boolean,
): NativeRule {
  const kinds = kindsOf(rulesets, followers);
  if (waysToTake(kinds) > WAYS_MAX) return settingBySteps(rulesets, leader, kinds);
  const empty: Setting = { counts: [], size: 0, need: 0, survives: -1, accepts: 0 };
  let best = empty;
  let satisfying = 0;
  for (const { counts, size, failing } of listsOf(kinds, holds)) {
    if (failing === size) continue;
    satisfying += counts.reduce((sets, n, i) => sets * choose(kinds[i]?.length ?? 0, n), 1);
    // One follower at least, even if the leader's own copy is enough: the names must never be empty.
    const need = Math.max(1, failing + 1);
    if (need > size) continue;
    const setting = { counts, size, need, ...meritOf(size, need, followers.length) };
    if (isBetter(setting, best)) best = setting;
  }
  const chosen = kinds.flatMap((kind, i) => kind.slice(0, best.counts[i])).sort();
  return { need: best.need, followers: chosen, exact: best.accepts === satisfying };
}

interface Setting extends Merit {
  readonly counts: readonly number[];
  readonly size: number;
  readonly need: number;
}

interface List {
  /** How many followers of each kind are on the list. */
  readonly counts: readonly number[];
  readonly size: number;
  /** The size of the largest part of it that does not satisfy the rules: any more out of the list do. -1: none. */
  readonly failing: number;
}

/** Every list of followers, up to an exchange of those that are alike. */
function listsOf(
  kinds: readonly (readonly NodeId[])[],
  holds: (followers: readonly NodeId[]) => boolean,
): readonly List[] {
  const lists: List[] = [];
  // How far before a list the one stands that has one follower of this kind less.
  const steps = kinds.map((_, i) => waysToTake(kinds.slice(i + 1)));
  for (const counts of countsUpTo(kinds.map((kind) => kind.length))) {
    const size = counts.reduce((sum, n) => sum + n, 0);
    const parts = steps.flatMap((step, i) => (counts[i] === 0 ? [] : [lists[lists.length - step]]));
    const satisfies =
      parts.some((part) => part !== undefined && part.failing < part.size) ||
      holds(kinds.flatMap((kind, i) => kind.slice(0, counts[i])));
    lists.push({ counts, size, failing: satisfies ? Math.max(-1, ...parts.map((part) => part?.failing ?? -1)) : size });
  }
  return lists;
}

/** Whether every commit that this setting lets through satisfies the rules. */
export function implies(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  { need, followers }: Pick<NativeRule, "need" | "followers">,
): boolean {
  const holds = (some: readonly NodeId[]) => satisfiedAll(rulesets, leader, new Set([leader, ...some]));
  if (need < 1 || need > followers.length || !holds(followers)) return false;
  const kinds = kindsOf(rulesets, followers);
  if (need === followers.length) return true;
  if (waysToTake(kinds) > WAYS_MAX) return need >= copiesNeeded(rulesets, leader, followers).always;
  return need > (listsOf(kinds, holds).at(-1)?.failing ?? followers.length);
}

/**
 * Stands for the copy of a leader that is the last member. Its sidecar streams under this name, since the names must never
 * be empty (docs/development/postgres.md#single-remaining-member). No node has such a name.
 */
export function ownCopy(leader: NodeId): NodeId {
  return `${leader}/own`;
}

/** The name of a leader's own copy in this setting; null: its followers' copies count. */
export function ownCopyIn(names: string): string | null {
  return /"([^"@/]+\/own@\d+)"/.exec(names)?.[1] ?? null;
}
