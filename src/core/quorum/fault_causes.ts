/** Which part of a policy makes a ruleset invalid, in words for the person who wrote it. */

import { lookUp } from "../look_up.js";
import type { Path, Rule, Selector } from "../ruleset/policy.js";
import { withSecondCopy } from "../ruleset/policy.js";
import type { Member } from "../ruleset/ruleset.js";
import { satisfied, selects } from "./policy.js";

export interface Cause {
  /** The keys that lead to the part, in the full form of the policy. */
  readonly path: Path;
  readonly reason: string;
  readonly nextStep: string;
}

export interface Led {
  readonly cohort: readonly Member[];
  readonly leader: Member;
}

/** The part that copies on all nodes together do not satisfy. */
export function whyNever(led: Led, rule: Rule, path: Path): Cause {
  const { cohort, leader } = led;
  if (typeof rule === "string") return { path, reason: "there are no nodes", nextStep: "add nodes" };
  const part = partOf(led, rule, cohort, false);
  if (part !== null) return whyNever(led, part.rule, [...path, ...part.path]);
  if (!("at_least" in rule)) return { path, reason: "nothing can satisfy it", nextStep: "ask for less" };
  const { at_least: least } = rule;
  const at = { path: [...path, "at_least"] };
  // One copy would be the leader's own.
  const lower = (most: number) => (most < 2 ? "" : `lower it to ${most} or less, or `);
  if ("weight" in rule) {
    const total = cohort.reduce((sum, { id }) => sum + (lookUp(rule.weight, id) ?? 0), 0);
    return {
      ...at,
      reason: `all nodes together weigh ${total}, not ${least}`,
      nextStep: `${lower(total)}raise weights`,
    };
  }
  if ("spread" in rule) {
    const [label, values] = [rule.spread, valuesOf(cohort, rule.spread)];
    const unlabelled = withoutLabel(cohort, label);
    const there = unlabelled?.reason ?? `the nodes are in ${values.length} (${values.join(", ")})`;
    const nextStep = unlabelled?.nextStep ?? `${lower(values.length)}give nodes another ${label}`;
    return { ...at, reason: `copies in ${least} ${label}s, but ${there}`, nextStep };
  }
  if (rule.of === undefined)
    return {
      ...at,
      reason: `copies on ${least} of ${cohort.length} nodes`,
      nextStep: `${lower(cohort.length)}add nodes`,
    };
  const { of } = rule;
  const meant = cohort.filter((member) => selects(of, member, leader));
  const label = labelOf(of);
  const unlabelled = label === null ? null : withoutLabel(cohort, label);
  return {
    ...at,
    reason: `copies on ${least} of ${meant.length} nodes ${selectorText(of, leader)}${unlabelled === null ? "" : `, and ${unlabelled.reason}`}`,
    nextStep:
      unlabelled?.nextStep ??
      `${meant.length === 1 ? `write ${withSecondCopy(of)}, or ` : lower(meant.length)}select other nodes`,
  };
}

/** The part that the leader's own copy satisfies. */
export function whyAlone(led: Led, rule: Rule, path: Path): Cause {
  const { cohort, leader } = led;
  if (typeof rule === "string")
    return { path, reason: `${leader.id} is the only node: a commit would be lost with it`, nextStep: "add nodes" };
  const part = partOf(led, rule, [leader], true);
  if (part !== null) return whyAlone(led, part.rule, [...path, ...part.path]);
  if (!("at_least" in rule)) return { path, reason: "it asks for nothing", nextStep: "ask for a copy on a follower" };
  const at = { path: [...path, "at_least"] };
  const { at_least: least } = rule;
  if (least < 1) return { ...at, reason: `${least} copies protect nothing`, nextStep: "use 2 or more" };
  if ("weight" in rule)
    return {
      ...at,
      reason: `${leader.id} weighs ${lookUp(rule.weight, leader.id) ?? 0} alone: a commit would be lost with it`,
      nextStep: "ask for more than any one node weighs",
    };
  if (!("spread" in rule) && rule.of !== undefined) {
    const { of } = rule;
    const meant = cohort.filter((member) => selects(of, member, leader));
    return {
      ...at,
      reason: `if ${leader.id} leads, its own copy is enough: a commit would be lost with it`,
      nextStep:
        meant.length === 1 ? `write ${withSecondCopy(of)}` : "use 2 or more, or select nodes other than the leader",
    };
  }
  const what = "spread" in rule ? rule.spread : "copy";
  return {
    ...at,
    reason: `1 ${what} is the leader's own, and a failover would need the dead leader`,
    nextStep: "use 2 or more",
  };
}

/** The first part of an `all` or `any` that these copies satisfy, or that they do not. */
function partOf({ cohort, leader }: Led, rule: Exclude<Rule, string>, holders: readonly Member[], satisfies: boolean) {
  const [key, parts] = "all" in rule ? ["all", rule.all] : "any" in rule ? ["any", rule.any] : [null, []];
  const held = new Set(holders.map(({ id }) => id));
  const i = parts.findIndex((policy) => satisfied({ policy, cohort }, leader.id, held) === satisfies);
  const part = parts[i];
  return part === undefined || key === null ? null : { rule: part, path: [key, i] };
}

/** The labels by which a rule tells places apart. */
export function placesAsked(rule: Rule): readonly string[] {
  if (typeof rule === "string" || "weight" in rule) return [];
  if ("spread" in rule) return [rule.spread];
  if ("at_least" in rule) {
    const [[key, label] = ["", ""]] = Object.entries(rule.of ?? {});
    return key === "same" || key === "other" ? [label] : [];
  }
  return ("all" in rule ? rule.all : rule.any).flatMap(placesAsked);
}

/** Which nodes lack a label that a policy asks for; null if each has it. */
export function withoutLabel(cohort: readonly Member[], label: string): Omit<Cause, "path"> | null {
  const lacking = cohort.filter(({ labels }) => lookUp(labels, label) === undefined).map(({ id }) => id);
  if (lacking.length === 0) return null;
  const who =
    lacking.length === cohort.length
      ? "no node has"
      : `${lacking.join(", ")} ${lacking.length === 1 ? "has" : "have"} no`;
  return {
    reason: `${who}${lacking.length === cohort.length ? " the" : ""} label ${label}`,
    nextStep: `give each node its own, as in \`labels: { ${label}: a }\``,
  };
}

function valuesOf(cohort: readonly Member[], label: string): string[] {
  const values = cohort.map(({ labels }) => lookUp(labels, label)).filter((value) => value !== undefined);
  return [...new Set(values)].sort();
}

/** The label that a selector looks at; null if it names nodes. */
function labelOf(selector: Selector): string | null {
  if (Array.isArray(selector)) return null;
  const [[key, value] = ["", ""]] = Object.entries(selector);
  return key === "same" || key === "other" ? value : key;
}

function selectorText(selector: Selector, { id }: Member): string {
  if (Array.isArray(selector)) return `(${selector.join(", ")})`;
  const [[key, value] = ["", ""]] = Object.entries(selector);
  if (key === "same") return `in the ${value} of ${id}`;
  return key === "other" ? `in another ${value} than ${id}` : `with ${key}: ${value}`;
}
