/**
 * Why a ruleset is invalid. Every eligible node must be able to reach a quorum. None may be a quorum alone, unless it is
 * the only member.
 */

import type { Path, Policy, Rule } from "../ruleset/policy.js";
import { allowsLeader, ruleFor } from "../ruleset/policy.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { satisfied } from "./policy.js";
import { describeLeaderOnlyQuorum, describeUnsatisfiable, type PolicyDiagnostic } from "./policy_diagnostics.js";

export interface RulesetViolation extends PolicyDiagnostic {
  readonly code: "invalid_ruleset" | "not_enforceable";
}

export function validateRuleset(ruleset: Ruleset): RulesetViolation | null {
  const { policy, members } = ruleset;
  const ids = members.map(({ id }) => id);
  const nonMembers = nodeReferences(policy).filter(({ id }) => !ids.includes(id));
  const [first] = nonMembers;
  if (first !== undefined)
    return {
      code: "invalid_ruleset",
      path: first.path,
      reason:
        "the policy refers to nodes that are not members: " +
        `${[...new Set(nonMembers.map(({ id }) => id))].sort().join(", ")}`,
      nextStep: `use only these nodes in the policy: ${ids.join(", ")}`,
    };
  const leaders = members.filter(({ id, eligible }) => eligible && allowsLeader(policy, id));
  if (leaders.length === 0)
    return {
      code: "invalid_ruleset",
      path: [],
      reason: "no member is eligible to be leader, so this configuration is not allowed",
      nextStep: `make at least one node${ruleset.manualFailover ? ` of home region ${ruleset.home}` : ""} eligible`,
    };
  const all = new Set(ids);
  for (const leader of leaders) {
    const { id } = leader;
    const rule = ruleFor(policy, id) ?? "all";
    const path = typeof policy === "object" && "leaders" in policy ? ["leaders", id] : [];
    if (!satisfied(ruleset, id, all))
      return { code: "invalid_ruleset", ...describeUnsatisfiable({ members, leader }, rule, path) };
    if (members.length > 1 && satisfied(ruleset, id, new Set([id])))
      return { code: "not_enforceable", ...describeLeaderOnlyQuorum({ members, leader }, rule, path) };
  }
  return null;
}

interface NodeReference {
  readonly id: NodeId;
  readonly path: Path;
}

/** The nodes that a policy refers to by name, with the path of each reference. */
export function nodeReferences(policy: Policy): readonly NodeReference[] {
  if (typeof policy === "string" || !("leaders" in policy)) return nodeReferencesInRule(policy, []);
  return Object.entries(policy.leaders).flatMap(([id, rule]) => [
    { id, path: ["leaders", id] },
    ...nodeReferencesInRule(rule, ["leaders", id]),
  ]);
}

function nodeReferencesInRule(rule: Rule, path: Path): readonly NodeReference[] {
  if (typeof rule === "string" || "spread" in rule) return [];
  if ("all" in rule) return rule.all.flatMap((part, i) => nodeReferencesInRule(part, [...path, "all", i]));
  if ("any" in rule) return rule.any.flatMap((part, i) => nodeReferencesInRule(part, [...path, "any", i]));
  if ("weight" in rule) return Object.keys(rule.weight).map((id) => ({ id, path: [...path, "weight", id] }));
  return Array.isArray(rule.of) ? rule.of.map((id: NodeId) => ({ id, path: [...path, "of"] })) : [];
}
