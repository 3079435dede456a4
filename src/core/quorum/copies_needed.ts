/**
 * Computes how many acks a ruleset requires without enumerating sets of nodes. 25 nodes have millions of subsets, and a
 * policy may distinguish all of them.
 */

import { lookUp } from "../look_up.js";
import { type Rule, ruleFor } from "../ruleset/policy.js";
import type { Member, NodeId, Ruleset } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";
import { selects } from "./policy.js";

/**
 * A lower and an upper bound. Both are exact for a simple rule. For a tree of rules they are conservative: the lower
 * bound may be too low and the upper too high, never the reverse. The number of nodes plus one means that no number is
 * sufficient.
 */
export interface CopiesNeeded {
  /** Fewer acks are never sufficient. */
  readonly least: number;
  /** This many acks are always sufficient, from any nodes. */
  readonly always: number;
}

/**
 * How many of the nodes in `more` must acknowledge, in addition to the leader and `held`, to satisfy every ruleset.
 * Consistent with `satisfiedAll`.
 */
export function copiesNeeded(
  rulesets: readonly Ruleset[],
  leader: NodeId,
  more: readonly NodeId[],
  held: readonly NodeId[] = [],
): CopiesNeeded {
  return allOf(
    rulesets.map((ruleset) => {
      const member = memberOf(ruleset, leader);
      if (member?.eligible) return neededBy(ruleset, member, more, held);
      // The ineligible leader's own ack does not count (docs/development/protocol.md#h5).
      return untilOneLeads(more, held, (id, rest, others) => {
        const other = memberOf(ruleset, id);
        return other?.eligible ? neededBy(ruleset, other, rest, others) : never(rest);
      });
    }),
  );
}

/**
 * How many of the nodes in `more` are needed, in addition to `held`, for any one of them to have a quorum under every
 * ruleset.
 */
export function copiesToLead(
  rulesets: readonly Ruleset[],
  more: readonly NodeId[],
  held: readonly NodeId[] = [],
): CopiesNeeded {
  return untilOneLeads(more, held, (id, rest, others) => copiesNeeded(rulesets, id, rest, others));
}

/** Computes the bounds for one leader, given that it and the nodes in `held` have acknowledged. */
type Asked = (leader: NodeId, more: readonly NodeId[], held: readonly NodeId[]) => CopiesNeeded;

function untilOneLeads(more: readonly NodeId[], held: readonly NodeId[], asked: Asked): CopiesNeeded {
  const there = anyOf([never(more), ...held.map((id) => asked(id, more, without(held, id)))]);
  const coming = more.map((id) => asked(id, without(more, id), held));
  // In a set in which no node has a quorum, each node has fewer other nodes than its `always` bound. That limits the
  // size of the set.
  const failing = coming.map(({ always }) => always).sort((a, b) => b - a);
  const largest = failing.filter((size, i) => size > i).length;
  return {
    least: Math.min(there.least, ...coming.map(({ least }) => least + 1)),
    always: Math.min(there.always, largest + 1),
  };
}

function neededBy(
  { policy, cohort }: Ruleset,
  leader: Member,
  more: readonly NodeId[],
  held: readonly NodeId[],
): CopiesNeeded {
  const rule = ruleFor(policy, leader.id);
  return rule === null ? never(more) : neededByRule(rule, { cohort, leader, more, held: [leader.id, ...held] });
}

interface Copies {
  readonly cohort: readonly Member[];
  readonly leader: Member;
  readonly more: readonly NodeId[];
  /** Includes the leader. */
  readonly held: readonly NodeId[];
}

function neededByRule(rule: Rule, copies: Copies): CopiesNeeded {
  const { cohort, leader } = copies;
  if (rule === "majority") return toWeigh(Math.floor(cohort.length / 2) + 1, copies, () => 1);
  if (rule === "all") return toWeigh(cohort.length, copies, () => 1);
  if ("all" in rule) return allOf(rule.all.map((part) => neededByRule(part, copies)));
  if ("any" in rule) return anyOf(rule.any.map((part) => neededByRule(part, copies)));
  if ("weight" in rule) return toWeigh(rule.at_least, copies, ({ id }) => lookUp(rule.weight, id) ?? 0);
  if ("spread" in rule) return toSpread(rule.at_least, copies, ({ labels }) => lookUp(labels, rule.spread));
  const { of } = rule;
  return toWeigh(rule.at_least, copies, (member) => (of === undefined || selects(of, member, leader) ? 1 : 0));
}

function toWeigh(least: number, { cohort, held, more }: Copies, weigh: (member: Member) => number): CopiesNeeded {
  const weights = new Map(cohort.map((member) => [member.id, weigh(member)]));
  const weight = (id: NodeId) => weights.get(id) ?? 0;
  const missing = least - held.reduce((sum, id) => sum + weight(id), 0);
  const light = more.map(weight).sort((a, b) => a - b);
  return { least: summandsUntil(missing, light.toReversed()), always: summandsUntil(missing, light) };
}

/** The length of the shortest prefix of `numbers` that reaches `sum`; the length plus one if none does. */
function summandsUntil(sum: number, numbers: readonly number[]): number {
  let missing = sum;
  for (const [i, number] of numbers.entries()) {
    if (missing <= 0) return i;
    missing -= number;
  }
  return missing <= 0 ? numbers.length : numbers.length + 1;
}

function toSpread(
  least: number,
  { cohort, held, more }: Copies,
  placeOf: (member: Member) => string | undefined,
): CopiesNeeded {
  const places = new Map(cohort.map((member) => [member.id, placeOf(member)]));
  const reached = new Set(held.map((id) => places.get(id)));
  reached.delete(undefined);
  const missing = least - reached.size;
  if (missing <= 0) return { least: 0, always: 0 };
  const sizes = new Map<string, number>();
  for (const id of more) {
    const place = places.get(id);
    if (place !== undefined && !reached.has(place)) sizes.set(place, (sizes.get(place) ?? 0) + 1);
  }
  if (sizes.size < missing) return never(more);
  const smallFirst = [...sizes.values()].sort((a, b) => a - b);
  // Worst case: acks come first from nodes that add no label value, and then from the largest groups.
  const last = smallFirst.slice(0, smallFirst.length - missing + 1);
  return { least: missing, always: more.length - last.reduce((sum, size) => sum + size, 0) + 1 };
}

function without(ids: readonly NodeId[], one: NodeId): NodeId[] {
  return ids.filter((id) => id !== one);
}

function never(more: readonly NodeId[]): CopiesNeeded {
  return { least: more.length + 1, always: more.length + 1 };
}

function allOf(parts: readonly CopiesNeeded[]): CopiesNeeded {
  return {
    least: Math.max(0, ...parts.map(({ least }) => least)),
    always: Math.max(0, ...parts.map(({ always }) => always)),
  };
}

function anyOf(parts: readonly CopiesNeeded[]): CopiesNeeded {
  return {
    least: Math.min(...parts.map(({ least }) => least)),
    always: Math.min(...parts.map(({ always }) => always)),
  };
}
