/**
 * How many copies are enough, without a look at single sets of nodes. 25 nodes have millions of sets, and rules may tell
 * all of them apart.
 */

import { lookUp } from "../look_up.js";
import { type Rule, ruleFor } from "../ruleset/policy.js";
import type { Member, NodeId, Ruleset } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";
import { selects } from "./policy.js";

/**
 * Two bounds. Each is exact for a rule of one kind. For a tree of rules the first may be lower than it could be, and the
 * second higher: never the other way round. One more than there are nodes: no number is enough.
 */
export interface CopiesNeeded {
  /** Fewer copies are never enough. */
  readonly least: number;
  /** So many copies are always enough, whichever nodes have them. */
  readonly always: number;
}

/**
 * How many of the nodes `more` must have a copy, beside the leader and the nodes `held`, until every ruleset is satisfied.
 * It asks the same as `satisfiedAll`.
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
      // Its own copy does not count (docs/development/protocol.md#h5).
      return untilOneLeads(more, held, (id, rest, others) => {
        const other = memberOf(ruleset, id);
        return other?.eligible ? neededBy(ruleset, other, rest, others) : never(rest);
      });
    }),
  );
}

/** How many of the nodes `more` it takes, beside the nodes `held`, until one of them all has a quorum under every ruleset. */
export function copiesToLead(
  rulesets: readonly Ruleset[],
  more: readonly NodeId[],
  held: readonly NodeId[] = [],
): CopiesNeeded {
  return untilOneLeads(more, held, (id, rest, others) => copiesNeeded(rulesets, id, rest, others));
}

/** For one leader, beside whose copy those of `held` are there. */
type Asked = (leader: NodeId, more: readonly NodeId[], held: readonly NodeId[]) => CopiesNeeded;

function untilOneLeads(more: readonly NodeId[], held: readonly NodeId[], asked: Asked): CopiesNeeded {
  const there = anyOf([never(more), ...held.map((id) => asked(id, more, without(held, id)))]);
  const coming = more.map((id) => asked(id, without(more, id), held));
  // No set without a leader is larger than any of its nodes allows, which counts itself.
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
  /** The leader is one of them. */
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

/** How many of these numbers, from the first on, add up to a sum; one more than there are if all do not. */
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
  // Every copy may first go where it does not help, and then fill the largest places.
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
