/**
 * The fault tolerance of a ruleset when all members are healthy, computed with the same functions as commits and
 * elections.
 */

import { lookUp } from "../look_up.js";
import { namesLeader } from "../ruleset/policy.js";
import type { Member, NodeId, Ruleset } from "../ruleset/ruleset.js";
import { kindsOf, setsThatPass } from "./alike.js";
import { copiesNeeded, copiesToLead } from "./copies_needed.js";
import { satisfied } from "./policy.js";
import { sufficesForAny } from "./sufficiency.js";

export interface Survival {
  /** The minimum number of copies of each commit, including the leader's. */
  readonly copies: number;
  /** The number of arbitrary followers that can fail without blocking commits. */
  readonly followers: number;
  /** The number of arbitrary nodes that can fail while the rest can still elect a leader that accepts writes. */
  readonly nodes: number;
}

/** A simultaneous failure of some nodes. */
export interface Loss {
  readonly lost: readonly NodeId[];
  /** The label that exactly these nodes have. */
  readonly label?: { readonly key: string; readonly value: string };
  /** Commits continue under every remaining leader. */
  readonly commits: boolean;
  /** The remaining nodes can elect a leader that accepts writes. */
  readonly elections: boolean;
}

export function survivalOf(ruleset: Ruleset): Survival {
  const ids = ruleset.cohort.map(({ id }) => id);
  const followersOf = (leader: NodeId) => ids.filter((id) => id !== leader);
  const leaders = kindsOf(
    [ruleset],
    leadersOf(ruleset, ids).map(({ id }) => id),
  );
  // Leaders in one equivalence class have the same quorums, up to exchanging equivalent nodes.
  const worst = (ask: (leader: NodeId) => number) => Math.min(...leaders.map(([first = ""]) => ask(first)));
  return {
    copies: worst((leader) => {
      const followers = followersOf(leader);
      const { least } = copiesNeeded([ruleset], leader, followers);
      return (
        1 + leastThat([ruleset], followers, least, (some) => satisfied(ruleset, leader, new Set([leader, ...some])))
      );
    }),
    followers: worst((leader) => {
      const followers = followersOf(leader);
      const { always } = copiesNeeded([ruleset], leader, followers);
      const tooMany = followers.length - always + 1;
      return leastThat([ruleset], followers, tooMany, (lost) => !satisfied(ruleset, leader, others(ids, lost))) - 1;
    }),
    nodes: lossesLeft(ruleset, ids),
  };
}

/** The number of arbitrary available nodes that can fail while the rest can still elect a leader. */
export function lossesLeft(ruleset: Ruleset, there: readonly NodeId[]): number {
  return jointLossesLeft([ruleset], there);
}

/** Like `lossesLeft`, for several rulesets in effect. */
export function jointLossesLeft(rulesets: readonly Ruleset[], there: readonly NodeId[]): number {
  const stalls = (lost: readonly NodeId[]) => !sufficesForAny(rulesets, others(there, lost));
  return Math.max(0, leastThat(rulesets, there, fewestThatStall(rulesets, there), stalls) - 1);
}

/**
 * A lower bound: after fewer failures the remaining nodes have a quorum and the failed nodes have none, so an election
 * succeeds.
 */
function fewestThatStall(rulesets: readonly Ruleset[], there: readonly NodeId[]): number {
  const without = there.length - copiesToLead(rulesets, there).always + 1;
  const against = rulesets.map((ruleset) => {
    const away = ruleset.cohort.map(({ id }) => id).filter((id) => !there.includes(id));
    return copiesToLead([ruleset], there, away).least;
  });
  return Math.min(without, ...against);
}

/**
 * The size of the largest tolerated set of failed nodes. A whole zone may be tolerated even if two arbitrary nodes are
 * not.
 */
export function largestLoss(ruleset: Ruleset): number {
  const ids = ruleset.cohort.map(({ id }) => id);
  const sets = setsThatPass("largest", kindsOf([ruleset], ids), (lost) => canElect(ruleset, others(ids, lost)));
  return sets[0]?.length ?? 0;
}

/** The failures of every single node, every multi-node failure domain, and every pair of nodes. */
export function lossesOf(ruleset: Ruleset): Loss[] {
  const ids = ruleset.cohort.map(({ id }) => id);
  const losing = (lost: readonly NodeId[]): Loss => {
    const left = others(ids, lost);
    const leaders = leadersOf(ruleset, [...left]);
    return {
      lost,
      commits: leaders.length > 0 && leaders.every(({ id }) => satisfied(ruleset, id, left)),
      elections: canElect(ruleset, left),
    };
  };
  return [
    ...ids.map((id) => losing([id])),
    ...placesOf(ruleset.cohort).map(({ lost, label }) => ({ ...losing(lost), label })),
    ...ids.flatMap((id, i) => ids.slice(i + 1).map((other) => losing([id, other]))),
  ];
}

/** The nodes that every election requires. */
export function neededBy(ruleset: Ruleset): NodeId[] {
  const ids = ruleset.cohort.map(({ id }) => id);
  return ids.filter((id) => !canElect(ruleset, others(ids, [id])));
}

function placesOf(cohort: readonly Member[]) {
  const keys = [...new Set(cohort.flatMap(({ labels }) => Object.keys(labels)))].sort();
  return keys.flatMap((key) => {
    const values = [...new Set(cohort.flatMap(({ labels }) => lookUp(labels, key) ?? []))].sort();
    const places = values.map((value) => ({
      lost: cohort.filter(({ labels }) => lookUp(labels, key) === value).map(({ id }) => id),
      label: { key, value },
    }));
    // A label that is equal on all nodes, or different on each, adds no scenario.
    return values.length > 1 && places.some(({ lost }) => lost.length > 1) ? places : [];
  });
}

function leadersOf({ cohort, policy }: Ruleset, ids: readonly NodeId[]): Member[] {
  return cohort.filter(({ id, eligible }) => eligible && namesLeader(policy, id) && ids.includes(id));
}

function canElect(ruleset: Ruleset, left: ReadonlySet<NodeId>): boolean {
  return sufficesForAny([ruleset], left);
}

function others(ids: readonly NodeId[], lost: readonly NodeId[]): ReadonlySet<NodeId> {
  return new Set(ids.filter((id) => !lost.includes(id)));
}

/** Maximum number of sets to try. If the rulesets distinguish very many nodes, the result is only a lower bound. */
const TRIED_MAX = 1024;

/**
 * The size of the smallest subset of these nodes that satisfies `passes`; the number of nodes plus one if none does.
 * @param least a known lower bound.
 */
function leastThat(
  rulesets: readonly Ruleset[],
  ids: readonly NodeId[],
  least: number,
  passes: (set: readonly NodeId[]) => boolean,
): number {
  const kinds = kindsOf(rulesets, ids);
  let tried = 0;
  for (let size = Math.max(0, least); size <= ids.length; size++)
    for (const set of someOfEach(kinds, size)) {
      if (passes(set)) return size;
      tried++;
      if (tried >= TRIED_MAX) return size;
    }
  return ids.length + 1;
}

/** Every set of `size` nodes, up to exchanging equivalent nodes. */
function* someOfEach(kinds: readonly (readonly NodeId[])[], size: number): Generator<NodeId[]> {
  const [kind, ...rest] = kinds;
  if (kind === undefined) {
    if (size === 0) yield [];
    return;
  }
  for (let n = Math.min(size, kind.length); n >= 0; n--)
    for (const set of someOfEach(rest, size - n)) yield [...kind.slice(0, n), ...set];
}
