import type { InForce } from "../ruleset/in_force.js";
import { inForce } from "../ruleset/in_force.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { compareNumbers, memberOf, sameRuleset } from "../ruleset/ruleset.js";
import type { Answer } from "../state/election.js";

/**
 * The rules without the undecided rulesets of the newest log, if the recruitment proves these void
 * (docs/development/protocol.md#voiding-a-change). It does if it contains the writer of each, and each writer's own log has its proposal
 * without a mark. A leader leaves the old rules only after its mark, which is in its own log first. So no writer has
 * left them, and once recruited none will. Null if nothing is undecided, if a writer is missing, or if one has marked
 * its ruleset.
 */
export function ifVoid(rules: InForce, recruited: readonly Answer[]): InForce | null {
  const undecided = rules.pending.filter((p) => !sameRuleset(p.ruleset, rules.decided));
  if (undecided.length === 0) return null;
  const unmarked = undecided.every(({ number, writtenBy }) => {
    const writer = recruited.find((a) => a.id === writtenBy && isNamed(rules.rulesInForce, a));
    // The mark may be in WAL that the writer has not replayed yet.
    if (writer?.replayLsn !== undefined) return false;
    const own = inForce(writer?.rulesets ?? []);
    return own?.pending.some((p) => compareNumbers(p.number, number) === 0) === true;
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
    rulesInForce: [decided],
    all: [decided, decided],
    givenUpBy: rules.givenUpBy,
  };
}

/** The writers of undecided rulesets that have not answered: with their logs these rulesets could be proved void. */
export function writersMissing(rules: InForce, recruited: readonly Answer[]): NodeId[] {
  const writers = rules.pending.filter((p) => !sameRuleset(p.ruleset, rules.decided)).map((p) => p.writtenBy);
  return [...new Set(writers)]
    .filter((id) => !recruited.some((a) => a.id === id && isNamed(rules.rulesInForce, a)))
    .sort();
}

/** The writer itself, not a wiped node under its name. */
function isNamed(rulesets: readonly Ruleset[], answer: Answer): boolean {
  return rulesets.some((ruleset) => memberOf(ruleset, answer.id)?.incarnation === answer.incarnation);
}
