/** Derives from the ruleset history what `quorate readmit` has to undo. */
import { effectiveRecordsOf, effectiveRulesetsOf } from "../../../core/ruleset/effective_rulesets.js";
import { type Policy, policyText } from "../../../core/ruleset/policy.js";
import { memberOf, type NodeId, type Ruleset, type RulesetRecord } from "../../../core/ruleset/ruleset.js";

export interface RemovalHistory {
  /** The force-removed nodes that have not been members since. */
  readonly removed: NodeId[];
  /** The policy before the forced removals, unless a later request has set one. */
  readonly replacedPolicy: Policy | null;
}

/** @param records all records, oldest first. */
export function removalHistory(records: readonly RulesetRecord[]): RemovalHistory {
  const removed = new Set<NodeId>();
  let replacedPolicy: Policy | null = null;
  let binding: readonly RulesetRecord[] = [];
  let before: Ruleset | undefined;
  for (const record of records) {
    binding = [...binding, record];
    const rules = effectiveRulesetsOf(binding);
    if (rules === undefined) continue;
    const { decided, base } = rules;
    if (before !== undefined && before !== decided) {
      const previous = before;
      const isNew = ({ id, incarnation }: { id: NodeId; incarnation: string }) =>
        memberOf(previous, id)?.incarnation === incarnation;
      for (const { id } of base.forceRemoved?.filter(isNew) ?? []) removed.add(id);
      for (const { id } of decided.members) removed.delete(id);
      if (policyText(decided.policy) !== policyText(before.policy))
        replacedPolicy = base.forceRemoved === undefined ? null : (replacedPolicy ?? before.policy);
    }
    before = decided;
    binding = effectiveRecordsOf(binding);
  }
  return { removed: [...removed].sort(), replacedPolicy };
}
