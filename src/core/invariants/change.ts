import { assert } from "../assert.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { sameRuleset } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import { namesWanted } from "../view/office.js";

/**
 * Asserts I7 as far as a leader can see it (docs/development/protocol.md#i7): a ruleset is decided only under itself and every
 * ruleset in force before it, and the older rulesets stay in force until then.
 */
export function checkChange(before: Leading | null, after: Leading, self: NodeId): void {
  // I8: before that, an older leader may still hold a lease under the rules that it knows (docs/development/protocol.md#h13).
  const untouched = after.mark === "none" && after.change === null && !after.voidWritten;
  assert(
    after.stage === "established" || untouched,
    "I8: rules are marked, voided or changed before their leader is established",
  );
  if (before === null || before.term !== after.term) return;
  const lost = before.rulesInForce.filter((r) => !holds(after.rulesInForce, r));
  if (lost.length > 0) checkLeftJointRules(before, after);
  const { change } = after;
  const was = before.change;
  if (was?.stage === "voiding") assert(change !== null, "I7: a void was forgotten before it was durable");
  if (was?.stage === "voided" && change?.stage !== "voided")
    assert(after.quorumLsn >= was.voidLsn, "I7: a void was answered before it was durable under the old rules");
  if (change === null || change.stage === "waiting" || change.stage === "voided") {
    assert(after.rulesInForce.length === 1 || after.mark !== "durable", "I7: joint rules without a change");
    return;
  }
  if (change.stage === "enforcing") return;
  assert(
    holds(after.rulesInForce, change.before) && holds(after.rulesInForce, change.target),
    `I7: ruleset (${change.number.term}, ${change.number.subterm}) is ${change.stage} without the joint rule`,
  );
  const begun = was !== null && was.stage !== "waiting" ? was : null;
  if (change.stage === "writing" && begun?.stage !== "writing") checkInForce(after, self);
  if (change.stage === "marking" && begun?.stage !== "marking") {
    assert(!change.givenUp, "I8: a change that was given up is marked: its leader holds no lease under it");
    assert(
      change.proposedLsn !== null && after.quorumLsn >= change.proposedLsn,
      "I7: a ruleset is marked decided before it is durable under the old and the new rules",
    );
  }
  if (begun?.stage === "marking" || begun?.stage === "marked")
    assert(change.stage === "marking" || change.stage === "marked", `I7: a marked ruleset became ${change.stage}`);
}

/** Older rules end once a mark is durable under all rules in force. New rules end only if they were never marked. */
function checkLeftJointRules(before: Leading, after: Leading): void {
  const { change } = before;
  if (before.mark !== "durable") {
    const marked = typeof before.mark === "bigint" && after.quorumLsn >= before.mark;
    assert(marked, "I7: older rules ended before a quorum had the decided mark of this term");
    return;
  }
  const joint = change !== null && change.stage !== "waiting" && change.stage !== "voided";
  assert(joint, "I7: a ruleset ended without a change of the rules");
  assert(after.rulesInForce.length === 1, "I7: more than one ruleset is left after a change of the rules");
  if (after.change?.stage === "enforcing") {
    const { markedLsn } = after.change;
    assert(markedLsn !== null && after.quorumLsn >= markedLsn, "I7: the old rules ended before the mark was durable");
    assert(holds(after.rulesInForce, change.target), "I7: not the new rules alone");
    return;
  }
  assert(change.stage === "joining" || change.stage === "voiding", `I7: a change was taken back while ${change.stage}`);
  assert(holds(after.rulesInForce, change.before), "I7: not the old rules alone");
}

/** Before a new ruleset is written, the names in force must ask for the old and the new rules together. */
function checkInForce(leading: Leading, self: NodeId): void {
  assert(leading.syncStandbyNames === namesWanted(leading, self), "I7: the joint rule is not in force");
  const named = [...leading.syncStandbyNames.matchAll(/"([^"@]+)@\d+"/g)].map((m) => m[1] ?? "");
  assert(
    satisfiedAll(withLiveIncarnations(leading.rulesInForce, leading.liveIncarnations), self, new Set([self, ...named])),
    "I7: the names in force could never satisfy the old and the new rules",
  );
}

function holds(rulesets: readonly Ruleset[], wanted: Ruleset): boolean {
  return rulesets.some((r) => sameRuleset(r, wanted));
}
