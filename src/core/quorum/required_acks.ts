/**
 * Computes how many acks a ruleset requires without enumerating sets of nodes. 25 nodes have millions of subsets, and a
 * policy may distinguish all of them.
 */

import { lookUp } from "../lookup.js";
import { type Rule, ruleFor } from "../ruleset/policy.js";
import type { Member, NodeId, Ruleset } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";
import { selects } from "./policy.js";

/**
 * A lower and an upper bound. Both are exact for a simple rule. For a tree of rules they are conservative: the lower
 * bound may be too low and the upper too high, never the reverse. The number of nodes plus one means that no number is
 * sufficient.
 */
export interface AckBounds {
  /** Fewer acks are never sufficient. */
  readonly least: number;
  /** This many acks are always sufficient, from any nodes. */
  readonly always: number;
}

/**
 * How many of the nodes in `remaining` must acknowledge, in addition to the leader and `acked`, to satisfy every
 * ruleset. Consistent with `satisfiedAll`.
 */
export function requiredAcks(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  remaining: readonly NodeId[],
  acked: readonly NodeId[] = [],
): AckBounds {
  return allOf(
    rulesets.map((ruleset) => {
      const member = memberOf(ruleset, leader);
      if (member?.eligible) return rulesetBounds(ruleset, member, remaining, acked);
      // The ineligible leader's own ack does not count (design/invariants.md#h5).
      return boundsForAnyLeader(remaining, acked, (id, rest, others) => {
        const other = memberOf(ruleset, id);
        return other?.eligible ? rulesetBounds(ruleset, other, rest, others) : unsatisfiable(rest);
      });
    }),
  );
}

/**
 * How many of the nodes in `remaining` are needed, in addition to `acked`, for any one of them to have a quorum under
 * every ruleset.
 */
export function requiredAcksForAnyLeader(
  rulesets: readonly Ruleset[],
  remaining: readonly NodeId[],
  acked: readonly NodeId[] = [],
): AckBounds {
  return boundsForAnyLeader(remaining, acked, (id, rest, others) => requiredAcks(rulesets, id, rest, others));
}

/** Computes the bounds for one leader, given that it and the nodes in `acked` have acknowledged. */
type BoundsForLeader = (leader: NodeId, remaining: readonly NodeId[], acked: readonly NodeId[]) => AckBounds;

function boundsForAnyLeader(
  remaining: readonly NodeId[],
  acked: readonly NodeId[],
  boundsFor: BoundsForLeader,
): AckBounds {
  const ackedLeader = anyOf([
    unsatisfiable(remaining),
    ...acked.map((id) => boundsFor(id, remaining, without(acked, id))),
  ]);
  const remainingLeaders = remaining.map((id) => boundsFor(id, without(remaining, id), acked));
  // In a set in which no node has a quorum, each node has fewer other nodes than its `always` bound. That limits the
  // size of the set.
  const failing = remainingLeaders.map(({ always }) => always).sort((a, b) => b - a);
  const largest = failing.filter((size, i) => size > i).length;
  return {
    least: Math.min(ackedLeader.least, ...remainingLeaders.map(({ least }) => least + 1)),
    always: Math.min(ackedLeader.always, largest + 1),
  };
}

function rulesetBounds(
  { policy, members }: Ruleset,
  leader: Member,
  remaining: readonly NodeId[],
  acked: readonly NodeId[],
): AckBounds {
  const rule = ruleFor(policy, leader.id);
  return rule === null
    ? unsatisfiable(remaining)
    : ruleBounds(rule, { members, leader, remaining, acked: [leader.id, ...acked] });
}

interface AckContext {
  readonly members: readonly Member[];
  readonly leader: Member;
  readonly remaining: readonly NodeId[];
  /** Includes the leader. */
  readonly acked: readonly NodeId[];
}

function ruleBounds(rule: Rule, context: AckContext): AckBounds {
  const { members, leader } = context;
  if (rule === "majority") return weightBounds(Math.floor(members.length / 2) + 1, context, () => 1);
  if (rule === "all") return weightBounds(members.length, context, () => 1);
  if ("all" in rule) return allOf(rule.all.map((part) => ruleBounds(part, context)));
  if ("any" in rule) return anyOf(rule.any.map((part) => ruleBounds(part, context)));
  if ("weight" in rule) return weightBounds(rule.at_least, context, ({ id }) => lookUp(rule.weight, id) ?? 0);
  if ("spread" in rule) return spreadBounds(rule.at_least, context, ({ labels }) => lookUp(labels, rule.spread));
  const { of } = rule;
  return weightBounds(rule.at_least, context, (member) => (of === undefined || selects(of, member, leader) ? 1 : 0));
}

function weightBounds(
  least: number,
  { members, acked, remaining }: AckContext,
  weigh: (member: Member) => number,
): AckBounds {
  const weights = new Map(members.map((member) => [member.id, weigh(member)]));
  const weight = (id: NodeId) => weights.get(id) ?? 0;
  const missing = least - acked.reduce((sum, id) => sum + weight(id), 0);
  const ascending = remaining.map(weight).sort((a, b) => a - b);
  return { least: prefixLengthForSum(missing, ascending.toReversed()), always: prefixLengthForSum(missing, ascending) };
}

/** The length of the shortest prefix of `numbers` that reaches `sum`; the length plus one if none does. */
function prefixLengthForSum(sum: number, numbers: readonly number[]): number {
  let missing = sum;
  for (const [i, number] of numbers.entries()) {
    if (missing <= 0) return i;
    missing -= number;
  }
  return missing <= 0 ? numbers.length : numbers.length + 1;
}

function spreadBounds(
  least: number,
  { members, acked, remaining }: AckContext,
  labelValueOf: (member: Member) => string | undefined,
): AckBounds {
  const labelValues = new Map(members.map((member) => [member.id, labelValueOf(member)]));
  const reached = new Set(acked.map((id) => labelValues.get(id)));
  reached.delete(undefined);
  const missing = least - reached.size;
  if (missing <= 0) return { least: 0, always: 0 };
  const sizes = new Map<string, number>();
  for (const id of remaining) {
    const labelValue = labelValues.get(id);
    if (labelValue !== undefined && !reached.has(labelValue)) sizes.set(labelValue, (sizes.get(labelValue) ?? 0) + 1);
  }
  if (sizes.size < missing) return unsatisfiable(remaining);
  const smallFirst = [...sizes.values()].sort((a, b) => a - b);
  // Worst case: acks come first from nodes that add no label value, and then from the largest groups.
  const last = smallFirst.slice(0, smallFirst.length - missing + 1);
  return { least: missing, always: remaining.length - last.reduce((sum, size) => sum + size, 0) + 1 };
}

function without(ids: readonly NodeId[], excluded: NodeId): NodeId[] {
  return ids.filter((id) => id !== excluded);
}

function unsatisfiable(remaining: readonly NodeId[]): AckBounds {
  return { least: remaining.length + 1, always: remaining.length + 1 };
}

function allOf(parts: readonly AckBounds[]): AckBounds {
  return {
    least: Math.max(0, ...parts.map(({ least }) => least)),
    always: Math.max(0, ...parts.map(({ always }) => always)),
  };
}

function anyOf(parts: readonly AckBounds[]): AckBounds {
  return {
    least: Math.min(...parts.map(({ least }) => least)),
    always: Math.min(...parts.map(({ always }) => always)),
  };
}
