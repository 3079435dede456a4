/**
 * Nodes that the rulesets treat identically are interchangeable, and form an equivalence class. A search over all sets
 * of nodes therefore only needs to try each count of nodes per class, which keeps it fast for 25 members.
 */

import { lookUp } from "../lookup.js";
import type { Policy, Rule } from "../ruleset/policy.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";

/** Groups the nodes into classes that no ruleset distinguishes. Preserves the order within each class. */
export function equivalenceClasses(rulesets: readonly Ruleset[], ids: readonly NodeId[]): NodeId[][] {
  const classes = new Map<string, NodeId[]>();
  for (const id of ids) {
    const signature = JSON.stringify(rulesets.map((ruleset) => signatureOf(ruleset, id)));
    const nodeClass = classes.get(signature);
    if (nodeClass === undefined) classes.set(signature, [id]);
    else nodeClass.push(id);
  }
  return [...classes.values()];
}

/** All attributes of a node on which the ruleset depends. */
function signatureOf(ruleset: Ruleset, id: NodeId): unknown {
  const member = memberOf(ruleset, id);
  return member === undefined ? null : [member.eligible, policySignature(ruleset.policy, id, member.labels)];
}

type Labels = Readonly<Record<string, string>>;

function policySignature(policy: Policy, id: NodeId, labels: Labels): unknown {
  if (typeof policy === "string") return null;
  // A per-leader rule distinguishes that leader from all other nodes.
  if ("leaders" in policy)
    return Object.entries(policy.leaders).map(([leader, rule]) => [leader === id, policySignature(rule, id, labels)]);
  return ruleSignature(policy, id, labels);
}

function ruleSignature(rule: Exclude<Rule, string>, id: NodeId, labels: Labels): unknown {
  if ("all" in rule) return rule.all.map((part) => policySignature(part, id, labels));
  if ("any" in rule) return rule.any.map((part) => policySignature(part, id, labels));
  if ("weight" in rule) return lookUp(rule.weight, id) ?? 0;
  if ("spread" in rule) return lookUp(labels, rule.spread);
  if (rule.of === undefined) return null;
  if (Array.isArray(rule.of)) return rule.of.includes(id);
  return Object.entries(rule.of).map(([key, value]) => lookUp(labels, key === "same" || key === "other" ? value : key));
}

/** Maximum number of sets in a list for display. 25 nodes have millions of subsets. */
const SETS_MAX = 100;
/** Maximum number of per-class count combinations that are tried for such a list. */
const COMBINATIONS_MAX = 1024;

/**
 * Returns the smallest or largest sets of these nodes that satisfy `predicate`; empty if none does. The predicate must
 * treat the nodes of a class identically, and be monotone: true for all supersets when searching for the smallest sets,
 * and for all subsets when searching for the largest. If there are too many classes for an exhaustive search, returns a
 * single minimal or maximal set.
 */
export function findExtremalSets(
  which: "smallest" | "largest",
  classes: readonly (readonly NodeId[])[],
  predicate: (set: readonly NodeId[]) => boolean,
): NodeId[][] {
  if (countCombinations(classes) > COMBINATIONS_MAX) return findOneExtremalSet(which, classes.flat(), predicate);
  const bySize = new Map<number, number[][]>();
  for (const counts of countsUpTo(classes.map((nodeClass) => nodeClass.length))) {
    const size = counts.reduce((sum, n) => sum + n, 0);
    const sameSize = bySize.get(size);
    if (sameSize === undefined) bySize.set(size, [counts]);
    else sameSize.push(counts);
  }
  const sizes = [...bySize.keys()].sort((a, b) => (which === "smallest" ? a - b : b - a));
  for (const size of sizes) {
    const all = bySize.get(size) ?? [];
    const matching = all.filter((counts) =>
      predicate(classes.flatMap((nodeClass, i) => nodeClass.slice(0, counts[i]))),
    );
    if (matching.length === 0) continue;
    const sets: NodeId[][] = [];
    for (const counts of matching) if (sets.length < SETS_MAX) sets.push(...expandCounts(classes, counts));
    return sets.slice(0, SETS_MAX).sort(compareSets);
  }
  return [];
}

function findOneExtremalSet(
  which: "smallest" | "largest",
  ids: readonly NodeId[],
  predicate: (set: readonly NodeId[]) => boolean,
): NodeId[][] {
  let set = which === "smallest" ? ids : [];
  if (!predicate(set)) return [];
  for (const id of ids) {
    const next = which === "smallest" ? set.filter((other) => other !== id) : [...set, id];
    if (predicate(next)) set = next;
  }
  return [[...set].sort()];
}

/** Whether any subset of these nodes satisfies `predicate`. Also true if there are too many to try. */
export function anySubset(
  classes: readonly (readonly NodeId[])[],
  predicate: (set: readonly NodeId[]) => boolean,
): boolean {
  if (countCombinations(classes) > COMBINATIONS_MAX) return true;
  return countsUpTo(classes.map((nodeClass) => nodeClass.length)).some((counts) =>
    predicate(classes.flatMap((nodeClass, i) => nodeClass.slice(0, counts[i]))),
  );
}

/** The number of combinations of per-class counts. */
export function countCombinations(classes: readonly (readonly NodeId[])[]): number {
  return classes.reduce((ways, nodeClass) => ways * (nodeClass.length + 1), 1);
}

/** The sets with the given number of nodes from each class, limited to `SETS_MAX`. */
function expandCounts(classes: readonly (readonly NodeId[])[], counts: readonly number[]): NodeId[][] {
  let sets: NodeId[][] = [[]];
  for (const [i, nodeClass] of classes.entries()) {
    const some = subsetsOfSize(nodeClass, counts[i] ?? 0, SETS_MAX);
    // Each set is extended in `some.length` ways, so the first few sets fill the list.
    const before = sets.slice(0, Math.ceil(SETS_MAX / some.length));
    sets = before.flatMap((set) => some.map((more) => [...set, ...more])).slice(0, SETS_MAX);
  }
  return sets.map((set) => set.sort());
}

function compareSets(a: readonly NodeId[], b: readonly NodeId[]): number {
  const at = a.findIndex((id, i) => id !== b[i]);
  return at < 0 ? 0 : (a[at] ?? "") < (b[at] ?? "") ? -1 : 1;
}

/** All vectors of non-negative integers bounded element-wise by `most`, in lexicographic order. */
export function countsUpTo(most: readonly number[]): number[][] {
  return most.reduceRight<number[][]>(
    (rest, n) => Array.from({ length: n + 1 }, (_, i) => i).flatMap((i) => rest.map((tail) => [i, ...tail])),
    [[]],
  );
}

/** The subsets with exactly `size` elements, in the order of `items`. */
export function subsetsOfSize<T>(items: readonly T[], size: number, most = Number.POSITIVE_INFINITY): T[][] {
  if (size === 0) return [[]];
  const all: T[][] = [];
  for (const [i, first] of items.entries()) {
    if (all.length >= most || items.length - i < size) break;
    for (const rest of subsetsOfSize(items.slice(i + 1), size - 1, most - all.length)) all.push([first, ...rest]);
  }
  return all;
}
