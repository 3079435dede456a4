/** Whether a recruitment is sufficient for an election (design/elections.md#sufficient-recruitments). */

import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { equivalenceClasses, findExtremalSets } from "./equivalence_classes.js";
import { satisfied } from "./policy.js";

/**
 * Revocation: no eligible leader outside `recruited` can form a quorum from the members outside it. Only those members
 * have not promised, so no earlier leader can commit.
 *
 * For example, if five eligible nodes require two copies, {n4, n5} does not revoke: n1 can still commit with n2.
 */
export function revokes(ruleset: Ruleset, recruited: ReadonlySet<NodeId>): boolean {
  const unrecruited = new Set<NodeId>();
  for (const { id } of ruleset.members) if (!recruited.has(id)) unrecruited.add(id);
  return !leaderClasses(ruleset).some((nodeClass) => {
    const leader = nodeClass.find((id) => unrecruited.has(id));
    return leader !== undefined && satisfied(ruleset, leader, unrecruited);
  });
}

const leaderClassCache = new WeakMap<Ruleset, readonly (readonly NodeId[])[]>();

/** The eligible members by equivalence class. It is enough to test one unrecruited member of each class. */
function leaderClasses(ruleset: Ruleset): readonly (readonly NodeId[])[] {
  const cached = leaderClassCache.get(ruleset);
  if (cached !== undefined) return cached;
  const eligible = ruleset.members.filter((m) => m.eligible).map((m) => m.id);
  const classes = equivalenceClasses([ruleset], eligible);
  leaderClassCache.set(ruleset, classes);
  return classes;
}

/** Candidacy: `recruited` contains the candidate and a quorum for it. */
export function meetsCandidacy(ruleset: Ruleset, recruited: ReadonlySet<NodeId>, candidate: NodeId): boolean {
  return recruited.has(candidate) && satisfied(ruleset, candidate, recruited);
}

/**
 * Whether a recruitment allows promoting `candidate`: revocation and candidacy hold under *each* ruleset in effect.
 * Checking only the newest is not enough (design/invariants.md#h1).
 */
export function suffices(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>, candidate: NodeId): boolean {
  return rulesets.every((ruleset) => revokes(ruleset, recruited) && meetsCandidacy(ruleset, recruited, candidate));
}

/** Whether a recruitment allows promoting any of its nodes. */
export function sufficesForAny(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>): boolean {
  if (!rulesets.every((ruleset) => revokes(ruleset, recruited))) return false;
  return [...recruited].some((candidate) => rulesets.every((ruleset) => meetsCandidacy(ruleset, recruited, candidate)));
}

/**
 * The smallest sets of members that, added to `recruited`, would allow an election. Reported to the operator. Empty if
 * there is no such set.
 */
export function missingFor(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>): NodeId[][] {
  const members = [...new Set(rulesets.flatMap((r) => r.members.map((m) => m.id)))].sort();
  const absent = members.filter((id) => !recruited.has(id));
  return findExtremalSets("smallest", equivalenceClasses(rulesets, absent), (addition) =>
    sufficesForAny(rulesets, new Set([...recruited, ...addition])),
  );
}

/**
 * Whether the refusal of these nodes prevents every election under this ruleset. By monotonicity it is enough to test
 * all other members together.
 */
export function blocks(ruleset: Ruleset, refusing: ReadonlySet<NodeId>): boolean {
  const others = new Set(ruleset.members.map((m) => m.id).filter((id) => !refusing.has(id)));
  return !sufficesForAny([ruleset], others);
}
