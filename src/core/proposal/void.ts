import type { EffectiveRulesets } from "../ruleset/effective_rulesets.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { compareNumbers, memberOf, sameRuleset } from "../ruleset/ruleset.js";
import type { NodeReply } from "../state/election.js";
import { TERM_NONE } from "../wal/position.js";

/**
 * The rulesets without the undecided ones in the newest WAL, if the recruitment proves those void
 * (design/membership.md#voiding-a-change). It does so if it contains the writer of each, and each writer's WAL
 * has the proposal without a decided marker. A leader leaves the old ruleset only after writing the marker, which
 * reaches its own WAL first. So no writer has left the old ruleset, and once recruited none will. Null if nothing is
 * undecided, a writer is missing, or a writer has the marker or may have discarded it.
 *
 * Example: n1 proposes a change from {n1, n2, n3} to {n3, n4, n5}, and then n4 and n5 fail. n2 and n3 cannot rule out
 * that n1 marked the change as decided. If n1 replies too and has no marker, the old ruleset alone decides the
 * election.
 */
export function rulesetsAfterVoiding(
  rules: EffectiveRulesets,
  recruited: readonly NodeReply[],
): EffectiveRulesets | null {
  const undecided = rules.pending.filter((p) => !sameRuleset(p.ruleset, rules.decided));
  if (undecided.length === 0) return null;
  const unmarked = undecided.every(({ number, writtenBy }) => {
    const writer = recruited.find((a) => a.id === writtenBy && isListedIncarnation(rules.effectiveRulesets, a));
    // The marker may be in WAL that the writer has not replayed yet.
    if (writer?.replayLsn !== undefined) return false;
    if (number.term <= (writer?.discardedTerm ?? TERM_NONE)) return false;
    const writerRulesets = effectiveRulesetsOf(writer?.rulesets ?? []);
    return writerRulesets?.pending.some((p) => compareNumbers(p.number, number) === 0) === true;
  });
  if (!unmarked) return null;
  const { base, decided, decidedNumber } = rules;
  return {
    base,
    decided,
    decidedNumber,
    newest: decided,
    newestNumber: decidedNumber,
    newestDecided: true,
    pending: [],
    effectiveRulesets: [decided],
    all: [decided, decided],
    forceRemovedBy: rules.forceRemovedBy,
  };
}

/** The writers of undecided rulesets that have not replied. Their replies could prove those rulesets void. */
export function writersMissing(rules: EffectiveRulesets, recruited: readonly NodeReply[]): NodeId[] {
  const writers = rules.pending.filter((p) => !sameRuleset(p.ruleset, rules.decided)).map((p) => p.writtenBy);
  return [...new Set(writers)]
    .filter((id) => !recruited.some((a) => a.id === id && isListedIncarnation(rules.effectiveRulesets, a)))
    .sort();
}

/** Whether the reply is from the incarnation in a ruleset, rather than from a wiped node with the same name. */
function isListedIncarnation(rulesets: readonly Ruleset[], answer: NodeReply): boolean {
  return rulesets.some((ruleset) => memberOf(ruleset, answer.id)?.incarnation === answer.incarnation);
}
