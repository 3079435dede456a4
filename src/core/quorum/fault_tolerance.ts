/**
 * The fault tolerance of a ruleset when all members are healthy, computed with the same functions as commits and
 * elections.
 */

import { lookUp } from "../lookup.js";
import { allowsLeader } from "../ruleset/policy.js";
import type { Member, NodeId, Ruleset } from "../ruleset/ruleset.js";
import { equivalenceClasses, findExtremalSets } from "./equivalence_classes.js";
import { satisfied } from "./policy.js";
import { requiredAcks, requiredAcksForAnyLeader } from "./required_acks.js";
import { sufficesForAny } from "./sufficiency.js";

export interface FaultTolerance {
  /** The minimum number of copies of each commit, including the leader's. */
  readonly copies: number;
  /** The number of arbitrary followers that can fail without blocking commits. */
  readonly followers: number;
  /** The number of arbitrary nodes that can fail while the rest can still elect a leader that accepts writes. */
  readonly nodes: number;
}

/** A simultaneous failure of some nodes. */
export interface FailureScenario {
  readonly lost: readonly NodeId[];
  /** The label that exactly these nodes have. */
  readonly label?: { readonly key: string; readonly value: string };
  /** Commits continue under every remaining leader. */
  readonly commits: boolean;
  /** The remaining nodes can elect a leader that accepts writes. */
  readonly elections: boolean;
}

export function faultToleranceOf(ruleset: Ruleset): FaultTolerance {
  const ids = ruleset.members.map(({ id }) => id);
  const followersOf = (leader: NodeId) => ids.filter((id) => id !== leader);
  const leaders = equivalenceClasses(
    [ruleset],
    leadersOf(ruleset, ids).map(({ id }) => id),
  );
  // Leaders in one equivalence class have the same quorums, up to exchanging equivalent nodes.
  const worst = (measure: (leader: NodeId) => number) => Math.min(...leaders.map(([first = ""]) => measure(first)));
  return {
    copies: worst((leader) => {
      const followers = followersOf(leader);
      const { least } = requiredAcks([ruleset], leader, followers);
      return (
        1 +
        smallestSetSize([ruleset], followers, least, (some) => satisfied(ruleset, leader, new Set([leader, ...some])))
      );
    }),
    followers: worst((leader) => {
      const followers = followersOf(leader);
      const { always } = requiredAcks([ruleset], leader, followers);
      const tooMany = followers.length - always + 1;
      return (
        smallestSetSize([ruleset], followers, tooMany, (lost) => !satisfied(ruleset, leader, others(ids, lost))) - 1
      );
    }),
    nodes: toleratedFailures(ruleset, ids),
  };
}

/** The number of arbitrary available nodes that can fail while the rest can still elect a leader. */
export function toleratedFailures(ruleset: Ruleset, available: readonly NodeId[]): number {
  return jointToleratedFailures([ruleset], available);
}

/** Like `toleratedFailures`, for several rulesets in effect. */
export function jointToleratedFailures(rulesets: readonly Ruleset[], available: readonly NodeId[]): number {
  const stalls = (lost: readonly NodeId[]) => !sufficesForAny(rulesets, others(available, lost));
  return Math.max(0, smallestSetSize(rulesets, available, minBlockingFailures(rulesets, available), stalls) - 1);
}

/**
 * A lower bound: after fewer failures the remaining nodes have a quorum and the failed nodes have none, so an election
 * succeeds.
 */
function minBlockingFailures(rulesets: readonly Ruleset[], available: readonly NodeId[]): number {
  const without = available.length - requiredAcksForAnyLeader(rulesets, available).always + 1;
  const against = rulesets.map((ruleset) => {
    const unavailable = ruleset.members.map(({ id }) => id).filter((id) => !available.includes(id));
    return requiredAcksForAnyLeader([ruleset], available, unavailable).least;
  });
  return Math.min(without, ...against);
}

/**
 * The size of the largest tolerated set of failed nodes. A whole zone may be tolerated even if two arbitrary nodes are
 * not.
 */
export function largestToleratedFailure(ruleset: Ruleset): number {
  const ids = ruleset.members.map(({ id }) => id);
  const sets = findExtremalSets("largest", equivalenceClasses([ruleset], ids), (lost) =>
    canElect(ruleset, others(ids, lost)),
  );
  return sets[0]?.length ?? 0;
}

/** The failures of every single node, every multi-node failure domain, and every pair of nodes. */
export function failureScenarios(ruleset: Ruleset): FailureScenario[] {
  const ids = ruleset.members.map(({ id }) => id);
  const scenarioFor = (lost: readonly NodeId[]): FailureScenario => {
    const remaining = others(ids, lost);
    const leaders = leadersOf(ruleset, [...remaining]);
    return {
      lost,
      commits: leaders.length > 0 && leaders.every(({ id }) => satisfied(ruleset, id, remaining)),
      elections: canElect(ruleset, remaining),
    };
  };
  return [
    ...ids.map((id) => scenarioFor([id])),
    ...failureDomains(ruleset.members).map(({ lost, label }) => ({ ...scenarioFor(lost), label })),
    ...ids.flatMap((id, i) => ids.slice(i + 1).map((other) => scenarioFor([id, other]))),
  ];
}

/** The nodes that every election requires. */
export function indispensableNodes(ruleset: Ruleset): NodeId[] {
  const ids = ruleset.members.map(({ id }) => id);
  return ids.filter((id) => !canElect(ruleset, others(ids, [id])));
}

function failureDomains(members: readonly Member[]) {
  const keys = [...new Set(members.flatMap(({ labels }) => Object.keys(labels)))].sort();
  return keys.flatMap((key) => {
    const values = [...new Set(members.flatMap(({ labels }) => lookUp(labels, key) ?? []))].sort();
    const domains = values.map((value) => ({
      lost: members.filter(({ labels }) => lookUp(labels, key) === value).map(({ id }) => id),
      label: { key, value },
    }));
    // A label that is equal on all nodes, or different on each, adds no scenario.
    return values.length > 1 && domains.some(({ lost }) => lost.length > 1) ? domains : [];
  });
}

function leadersOf({ members, policy }: Ruleset, ids: readonly NodeId[]): Member[] {
  return members.filter(({ id, eligible }) => eligible && allowsLeader(policy, id) && ids.includes(id));
}

function canElect(ruleset: Ruleset, remaining: ReadonlySet<NodeId>): boolean {
  return sufficesForAny([ruleset], remaining);
}

function others(ids: readonly NodeId[], lost: readonly NodeId[]): ReadonlySet<NodeId> {
  return new Set(ids.filter((id) => !lost.includes(id)));
}

/** Maximum number of sets to try. If the rulesets distinguish very many nodes, the result is only a lower bound. */
const TRIED_MAX = 1024;

/**
 * The size of the smallest subset of these nodes that satisfies `predicate`; the number of nodes plus one if none does.
 * @param least a known lower bound.
 */
function smallestSetSize(
  rulesets: readonly Ruleset[],
  ids: readonly NodeId[],
  least: number,
  predicate: (set: readonly NodeId[]) => boolean,
): number {
  const classes = equivalenceClasses(rulesets, ids);
  let tried = 0;
  for (let size = Math.max(0, least); size <= ids.length; size++)
    for (const set of setsOfSize(classes, size)) {
      if (predicate(set)) return size;
      tried++;
      if (tried >= TRIED_MAX) return size;
    }
  return ids.length + 1;
}

/** Every set of `size` nodes, up to exchanging equivalent nodes. */
function* setsOfSize(classes: readonly (readonly NodeId[])[], size: number): Generator<NodeId[]> {
  const [nodeClass, ...rest] = classes;
  if (nodeClass === undefined) {
    if (size === 0) yield [];
    return;
  }
  for (let n = Math.min(size, nodeClass.length); n >= 0; n--)
    for (const set of setsOfSize(rest, size - n)) yield [...nodeClass.slice(0, n), ...set];
}
