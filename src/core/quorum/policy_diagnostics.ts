/** The part of a policy that makes a ruleset invalid, with an error message and a hint. */

import { lookUp } from "../lookup.js";
import type { Path, Rule, Selector } from "../ruleset/policy.js";
import { withSecondCopy } from "../ruleset/policy.js";
import type { Member } from "../ruleset/ruleset.js";
import { satisfied, selects } from "./policy.js";

export interface PolicyDiagnostic {
  /** The path to that part in the expanded policy. */
  readonly path: Path;
  readonly reason: string;
  readonly nextStep: string;
}

export interface LeaderContext {
  readonly members: readonly Member[];
  readonly leader: Member;
}

/** Describes the part of the rule that even all nodes together cannot satisfy. */
export function describeUnsatisfiable(context: LeaderContext, rule: Rule, path: Path): PolicyDiagnostic {
  const { members, leader } = context;
  if (typeof rule === "string") return { path, reason: "there are no nodes", nextStep: "add nodes" };
  const part = findPart(context, rule, members, false);
  if (part !== null) return describeUnsatisfiable(context, part.rule, [...path, ...part.path]);
  if (!("at_least" in rule)) return { path, reason: "the rule cannot be satisfied", nextStep: "require fewer copies" };
  const { at_least: least } = rule;
  const at = { path: [...path, "at_least"] };
  // Never suggest 1, which the leader alone would satisfy.
  const lowerHint = (most: number) => (most < 2 ? "" : `lower the number to ${most} or less, or `);
  if ("weight" in rule) {
    const total = members.reduce((sum, { id }) => sum + (lookUp(rule.weight, id) ?? 0), 0);
    return {
      ...at,
      reason: `the policy requires a weight of ${least}, but the total weight of all nodes is ${total}`,
      nextStep: `${lowerHint(total)}increase the weights`,
    };
  }
  if ("spread" in rule) {
    const [label, values] = [rule.spread, valuesOf(members, rule.spread)];
    const unlabelled = describeMissingLabel(members, label);
    const detail = unlabelled?.reason ?? `the nodes are in only ${values.length} (${values.join(", ")})`;
    const nextStep = unlabelled?.nextStep ?? `${lowerHint(values.length)}assign nodes to another ${label}`;
    return { ...at, reason: `the policy requires copies in ${least} ${label}s, but ${detail}`, nextStep };
  }
  if (rule.of === undefined)
    return {
      ...at,
      reason: `the policy requires copies on ${least} of ${members.length} nodes`,
      nextStep: `${members.length === 1 ? "use the policy majority, or " : lowerHint(members.length)}add nodes`,
    };
  const { of } = rule;
  const selected = members.filter((member) => selects(of, member, leader));
  const label = labelOf(of);
  const unlabelled = label === null ? null : describeMissingLabel(members, label);
  return {
    ...at,
    reason:
      `the policy requires copies on ${least} of ${selected.length} nodes ` +
      `${formatSelector(of, leader)}${unlabelled === null ? "" : `, and ${unlabelled.reason}`}`,
    nextStep:
      unlabelled?.nextStep ??
      `${selected.length === 1 ? `use ${withSecondCopy(of)}, or ` : lowerHint(selected.length)}select other nodes`,
  };
}

/** Describes the part of the rule that the leader alone satisfies. */
export function describeLeaderOnlyQuorum(context: LeaderContext, rule: Rule, path: Path): PolicyDiagnostic {
  const { members, leader } = context;
  if (typeof rule === "string")
    return { path, reason: `${leader.id} is the only node, so its failure would lose commits`, nextStep: "add nodes" };
  const part = findPart(context, rule, [leader], true);
  if (part !== null) return describeLeaderOnlyQuorum(context, part.rule, [...path, ...part.path]);
  if (!("at_least" in rule))
    return { path, reason: "the rule requires no copies", nextStep: "require a copy on a follower" };
  const at = { path: [...path, "at_least"] };
  const { at_least: least } = rule;
  if (least < 1) return { ...at, reason: `${least} copies provide no durability`, nextStep: "use 2 or more" };
  if ("weight" in rule)
    return {
      ...at,
      reason:
        `the policy is not allowed: ${leader.id} alone satisfies the policy with its weight of ` +
        `${lookUp(rule.weight, leader.id) ?? 0}, so its failure would lose commits`,
      nextStep: "set at_least higher than the weight of any single node",
    };
  if (!("spread" in rule) && rule.of !== undefined) {
    const { of } = rule;
    const selected = members.filter((member) => selects(of, member, leader));
    return {
      ...at,
      reason:
        `the policy is not allowed: as leader, ${leader.id} alone satisfies the policy, ` +
        "so its failure would lose commits",
      nextStep:
        selected.length === 1 ? `use ${withSecondCopy(of)}` : "use 2 or more, or select nodes other than the leader",
    };
  }
  const unit = "spread" in rule ? rule.spread : "copy";
  return {
    ...at,
    reason: `the leader alone counts as 1 ${unit}, so a failover would require the failed leader`,
    nextStep: "use 2 or more",
  };
}

/** The first part of an `all` or `any` rule whose result for these holders equals `satisfies`. */
function findPart(
  { members, leader }: LeaderContext,
  rule: Exclude<Rule, string>,
  holders: readonly Member[],
  satisfies: boolean,
) {
  const [key, parts] = "all" in rule ? ["all", rule.all] : "any" in rule ? ["any", rule.any] : [null, []];
  const held = new Set(holders.map(({ id }) => id));
  const i = parts.findIndex((policy) => satisfied({ policy, members }, leader.id, held) === satisfies);
  const part = parts[i];
  return part === undefined || key === null ? null : { rule: part, path: [key, i] };
}

/** The labels by which a rule distinguishes failure domains. */
export function failureDomainLabels(rule: Rule): readonly string[] {
  if (typeof rule === "string" || "weight" in rule) return [];
  if ("spread" in rule) return [rule.spread];
  if ("at_least" in rule) {
    const [[key, label] = ["", ""]] = Object.entries(rule.of ?? {});
    return key === "same" || key === "other" ? [label] : [];
  }
  return ("all" in rule ? rule.all : rule.any).flatMap(failureDomainLabels);
}

/** Reports the nodes that lack a label required by the policy; null if all have it. */
export function describeMissingLabel(members: readonly Member[], label: string): Omit<PolicyDiagnostic, "path"> | null {
  const lacking = members.filter(({ labels }) => lookUp(labels, label) === undefined).map(({ id }) => id);
  if (lacking.length === 0) return null;
  const subject =
    lacking.length === members.length
      ? "no node has"
      : `${lacking.join(", ")} ${lacking.length === 1 ? "has" : "have"} no`;
  return {
    reason: `${subject}${lacking.length === members.length ? " the" : ""} label ${label}`,
    nextStep: `set the label on every node, as in \`labels: { ${label}: a }\``,
  };
}

function valuesOf(members: readonly Member[], label: string): string[] {
  const values = members.map(({ labels }) => lookUp(labels, label)).filter((value) => value !== undefined);
  return [...new Set(values)].sort();
}

/** The label that a selector uses; null if it lists nodes. */
function labelOf(selector: Selector): string | null {
  if (Array.isArray(selector)) return null;
  const [[key, value] = ["", ""]] = Object.entries(selector);
  return key === "same" || key === "other" ? value : key;
}

function formatSelector(selector: Selector, { id }: Member): string {
  if (Array.isArray(selector)) return `(${selector.join(", ")})`;
  const [[key, value] = ["", ""]] = Object.entries(selector);
  if (key === "same") return `in the same ${value} as ${id}`;
  return key === "other" ? `in a different ${value} than ${id}` : `with ${key}: ${value}`;
}
