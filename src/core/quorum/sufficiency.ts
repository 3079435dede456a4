/** Whether a recruitment is sufficient for an election (docs/development/protocol.md#sufficient-recruitments). */

import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { kindsOf, setsThatPass } from "./alike.js";
import { satisfied } from "./policy.js";

/**
 * Revocation: no eligible leader outside `recruited` can form a quorum from the members outside it. Only those members
 * have not promised, so no earlier leader can commit.
 *
 * For example, if five eligible nodes require two copies, {n4, n5} does not revoke: n1 can still commit with n2.
 */
export function revokes(ruleset: Ruleset, recruited: ReadonlySet<NodeId>): boolean {
  const leftOver = new Set<NodeId>();
  for (const { id } of ruleset.cohort) if (!recruited.has(id)) leftOver.add(id);
  return !leadersOf(ruleset).some((alike) => {
    const leader = alike.find((id) => leftOver.has(id));
    return leader !== undefined && satisfied(ruleset, leader, leftOver);
  });
}

const leadersKnown = new WeakMap<Ruleset, readonly (readonly NodeId[])[]>();

/** The eligible members by equivalence class. It is enough to test one unrecruited member of each class. */
function leadersOf(ruleset: Ruleset): readonly (readonly NodeId[])[] {
  const known = leadersKnown.get(ruleset);
  if (known !== undefined) return known;
  const eligible = ruleset.cohort.filter((m) => m.eligible).map((m) => m.id);
  const kinds = kindsOf([ruleset], eligible);
  leadersKnown.set(ruleset, kinds);
  return kinds;
}

/** Candidacy: `recruited` contains the candidate and a quorum for it. */
export function carries(ruleset: Ruleset, recruited: ReadonlySet<NodeId>, candidate: NodeId): boolean {
  return recruited.has(candidate) && satisfied(ruleset, candidate, recruited);
}

/**
 * Whether a recruitment allows promoting `candidate`: revocation and candidacy hold under *each* ruleset in effect.
 * Checking only the newest is not enough (docs/development/protocol.md#h1).
 */
export function suffices(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>, candidate: NodeId): boolean {
  return rulesets.every((ruleset) => revokes(ruleset, recruited) && carries(ruleset, recruited, candidate));
}

/** Whether a recruitment allows promoting any of its nodes. */
export function sufficesForAny(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>): boolean {
  if (!rulesets.every((ruleset) => revokes(ruleset, recruited))) return false;
  return [...recruited].some((candidate) => rulesets.every((ruleset) => carries(ruleset, recruited, candidate)));
}

/**
 * The smallest sets of members that, added to `recruited`, would allow an election. Reported to the operator. Empty if
 * there is no such set.
 */
export function missingFor(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>): NodeId[][] {
  const members = [...new Set(rulesets.flatMap((r) => r.cohort.map((m) => m.id)))].sort();
  const absent = members.filter((id) => !recruited.has(id));
  return setsThatPass("smallest", kindsOf(rulesets, absent), (addition) =>
    sufficesForAny(rulesets, new Set([...recruited, ...addition])),
  );
}

/**
 * Whether the refusal of these nodes prevents every election under this ruleset. By monotonicity it is enough to test
 * all other members together.
 */
export function blocks(ruleset: Ruleset, refusing: ReadonlySet<NodeId>): boolean {
  const others = new Set(ruleset.cohort.map((m) => m.id).filter((id) => !refusing.has(id)));
  return !sufficesForAny([ruleset], others);
}
