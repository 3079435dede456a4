/** Whether a recruitment is large enough for an election (docs/development/protocol.md#sufficient-recruitments). */

import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { kindsOf, setsThatPass } from "./alike.js";
import { satisfied } from "./policy.js";

/**
 * Revocation: no eligible leader outside `recruited` could form a quorum from nodes outside it.
 * The nodes outside are all members that have not promised, so no earlier leader can commit with them.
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

/** The members that may lead, by kind: of those that are left over, one can form a quorum if another of its kind can. */
function leadersOf(ruleset: Ruleset): readonly (readonly NodeId[])[] {
  const known = leadersKnown.get(ruleset);
  if (known !== undefined) return known;
  const eligible = ruleset.cohort.filter((m) => m.eligible).map((m) => m.id);
  const kinds = kindsOf([ruleset], eligible);
  leadersKnown.set(ruleset, kinds);
  return kinds;
}

/** Candidacy: `recruited` contains the very node to be promoted and a quorum for it. */
export function carries(ruleset: Ruleset, recruited: ReadonlySet<NodeId>, candidate: NodeId): boolean {
  return recruited.has(candidate) && satisfied(ruleset, candidate, recruited);
}

/**
 * Whether a recruitment lets `candidate` be promoted: revocation and candidacy under *each* ruleset in force. The
 * newest alone is not enough (docs/development/protocol.md#h1).
 */
export function suffices(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>, candidate: NodeId): boolean {
  return rulesets.every((ruleset) => revokes(ruleset, recruited) && carries(ruleset, recruited, candidate));
}

/** Whether a recruitment lets any of its nodes be promoted. */
export function sufficesForAny(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>): boolean {
  if (!rulesets.every((ruleset) => revokes(ruleset, recruited))) return false;
  return [...recruited].some((candidate) => rulesets.every((ruleset) => carries(ruleset, recruited, candidate)));
}

/**
 * Which nodes are missing for an election, to tell the operator: the smallest sets that, added to `recruited`, let some
 * node be promoted. Empty if no set of members would do.
 */
export function missingFor(rulesets: readonly Ruleset[], recruited: ReadonlySet<NodeId>): NodeId[][] {
  const members = [...new Set(rulesets.flatMap((r) => r.cohort.map((m) => m.id)))].sort();
  const absent = members.filter((id) => !recruited.has(id));
  return setsThatPass("smallest", kindsOf(rulesets, absent), (addition) =>
    sufficesForAny(rulesets, new Set([...recruited, ...addition])),
  );
}

/**
 * Whether no election under this ruleset can succeed while these nodes refuse. It asks for all other nodes together:
 * what the largest set cannot do, no part of it can.
 */
export function blocks(ruleset: Ruleset, refusing: ReadonlySet<NodeId>): boolean {
  const others = new Set(ruleset.cohort.map((m) => m.id).filter((id) => !refusing.has(id)));
  return !sufficesForAny([ruleset], others);
}
