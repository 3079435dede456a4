/**
 * Nodes that the rulesets treat identically are interchangeable, and form an equivalence class. A search over all sets
 * of nodes therefore only needs to try each count of nodes per class, which keeps it fast for 25 members.
 */

import { lookUp } from "../look_up.js";
import type { Policy, Rule } from "../ruleset/policy.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";

/** Groups the nodes into classes that no ruleset distinguishes. Preserves the order within each class. */
export function kindsOf(rulesets: readonly Ruleset[], ids: readonly NodeId[]): NodeId[][] {
  const kinds = new Map<string, NodeId[]>();
  for (const id of ids) {
    const look = JSON.stringify(rulesets.map((ruleset) => lookOf(ruleset, id)));
    const kind = kinds.get(look);
    if (kind === undefined) kinds.set(look, [id]);
    else kind.push(id);
  }
  return [...kinds.values()];
}

/** All attributes of a node on which the ruleset depends. */
function lookOf(ruleset: Ruleset, id: NodeId): unknown {
  const member = memberOf(ruleset, id);
  return member === undefined ? null : [member.eligible, seenBy(ruleset.policy, id, member.labels)];
}

type Labels = Readonly<Record<string, string>>;

function seenBy(policy: Policy, id: NodeId, labels: Labels): unknown {
  if (typeof policy === "string") return null;
  // A per-leader rule distinguishes that leader from all other nodes.
  if ("leaders" in policy)
    return Object.entries(policy.leaders).map(([leader, rule]) => [leader === id, seenBy(rule, id, labels)]);
  return seenByRule(policy, id, labels);
}

function seenByRule(rule: Exclude<Rule, string>, id: NodeId, labels: Labels): unknown {
  if ("all" in rule) return rule.all.map((part) => seenBy(part, id, labels));
  if ("any" in rule) return rule.any.map((part) => seenBy(part, id, labels));
  if ("weight" in rule) return lookUp(rule.weight, id) ?? 0;
  if ("spread" in rule) return lookUp(labels, rule.spread);
  if (rule.of === undefined) return null;
  if (Array.isArray(rule.of)) return rule.of.includes(id);
  return Object.entries(rule.of).map(([key, value]) => lookUp(labels, key === "same" || key === "other" ? value : key));
}

/** Maximum number of sets in a list for display. 25 nodes have millions of subsets. */
const SETS_MAX = 100;
/** Maximum number of per-class count combinations that are tried for such a list. */
const TRIED_MAX = 1024;

/**
 * Returns the smallest or largest sets of these nodes that satisfy `passes`; empty if none does. The predicate must
 * treat the nodes of a class identically, and be monotone: true for all supersets when searching for the smallest sets,
 * and for all subsets when searching for the largest. If there are too many classes for an exhaustive search, returns a
 * single minimal or maximal set.
 */
export function setsThatPass(
  which: "smallest" | "largest",
  kinds: readonly (readonly NodeId[])[],
  passes: (set: readonly NodeId[]) => boolean,
): NodeId[][] {
  if (waysToTake(kinds) > TRIED_MAX) return oneThatPasses(which, kinds.flat(), passes);
  const bySize = new Map<number, number[][]>();
  for (const counts of countsUpTo(kinds.map((kind) => kind.length))) {
    const size = counts.reduce((sum, n) => sum + n, 0);
    const alike = bySize.get(size);
    if (alike === undefined) bySize.set(size, [counts]);
    else alike.push(counts);
  }
  const sizes = [...bySize.keys()].sort((a, b) => (which === "smallest" ? a - b : b - a));
  for (const size of sizes) {
    const all = bySize.get(size) ?? [];
    const found = all.filter((counts) => passes(kinds.flatMap((kind, i) => kind.slice(0, counts[i]))));
    if (found.length === 0) continue;
    const sets: NodeId[][] = [];
    for (const counts of found) if (sets.length < SETS_MAX) sets.push(...everySetOf(kinds, counts));
    return sets.slice(0, SETS_MAX).sort(inOrder);
  }
  return [];
}

function oneThatPasses(
  which: "smallest" | "largest",
  ids: readonly NodeId[],
  passes: (set: readonly NodeId[]) => boolean,
): NodeId[][] {
  let set = which === "smallest" ? ids : [];
  if (!passes(set)) return [];
  for (const id of ids) {
    const next = which === "smallest" ? set.filter((other) => other !== id) : [...set, id];
    if (passes(next)) set = next;
  }
  return [[...set].sort()];
}

/** Whether any subset of these nodes satisfies `passes`. Also true if there are too many to try. */
export function someSet(kinds: readonly (readonly NodeId[])[], passes: (set: readonly NodeId[]) => boolean): boolean {
  if (waysToTake(kinds) > TRIED_MAX) return true;
  return countsUpTo(kinds.map((kind) => kind.length)).some((counts) =>
    passes(kinds.flatMap((kind, i) => kind.slice(0, counts[i]))),
  );
}

/** The number of combinations of per-class counts. */
export function waysToTake(kinds: readonly (readonly NodeId[])[]): number {
  return kinds.reduce((ways, kind) => ways * (kind.length + 1), 1);
}

/** The sets with the given number of nodes from each class, limited to `SETS_MAX`. */
function everySetOf(kinds: readonly (readonly NodeId[])[], counts: readonly number[]): NodeId[][] {
  let sets: NodeId[][] = [[]];
  for (const [i, kind] of kinds.entries()) {
    const some = subsetsOfSize(kind, counts[i] ?? 0, SETS_MAX);
    // Each set is extended in `some.length` ways, so the first few sets fill the list.
    const before = sets.slice(0, Math.ceil(SETS_MAX / some.length));
    sets = before.flatMap((set) => some.map((more) => [...set, ...more])).slice(0, SETS_MAX);
  }
  return sets.map((set) => set.sort());
}

function inOrder(a: readonly NodeId[], b: readonly NodeId[]): number {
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
