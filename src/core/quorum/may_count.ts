import { lookUp } from "../lookup.js";
import { type Rule, ruleFor } from "../ruleset/policy.js";
import { type Member, memberOf, type NodeId, type Ruleset } from "../ruleset/ruleset.js";
import { selects } from "./policy.js";

/**
 * Whether a node's copy may count toward a quorum under this leader. If false, adding the node to any set of copies
 * never changes the result of `satisfied`. It may be true for a node that a rule selects but no quorum needs.
 */
export function mayCount(ruleset: Ruleset, leaderId: NodeId, id: NodeId): boolean {
  const member = memberOf(ruleset, id);
  if (member === undefined) return false;
  const leader = memberOf(ruleset, leaderId);
  // Such a leader needs the quorum of any eligible member (design/invariants.md#h5).
  if (leader?.eligible !== true) return true;
  const rule = ruleFor(ruleset.policy, leaderId);
  return rule === null || isSelected(rule, member, leader);
}

function isSelected(rule: Rule, member: Member, leader: Member): boolean {
  if (typeof rule === "string") return true;
  if ("all" in rule) return rule.all.some((part) => isSelected(part, member, leader));
  if ("any" in rule) return rule.any.some((part) => isSelected(part, member, leader));
  if ("weight" in rule) return (lookUp(rule.weight, member.id) ?? 0) > 0;
  if ("spread" in rule) return lookUp(member.labels, rule.spread) !== undefined;
  return rule.of === undefined || selects(rule.of, member, leader);
}
