import { assert } from "../assert.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { sameRuleset } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import { namesWanted } from "../view/office.js";

/**
 * Asserts the part of I7 that a leader can observe (docs/development/protocol.md#i7): a ruleset is decided only under
 * itself and every ruleset in effect before it, and those stay in effect until then.
 */
export function checkChange(before: Leading | null, after: Leading, self: NodeId): void {
  // I8: until then, an earlier leader may hold a lease under the old rulesets (docs/development/protocol.md#h13).
  const untouched = after.mark === "none" && after.change === null && !after.voidWritten;
  assert(
    after.stage === "established" || untouched,
    "I8: a ruleset was decided, voided or changed before the leader was established",
  );
  if (before === null || before.term !== after.term) return;
  const lost = before.rulesInForce.filter((r) => !holds(after.rulesInForce, r));
  if (lost.length > 0) checkLeftJointRules(before, after);
  const { change } = after;
  const was = before.change;
  if (was?.stage === "voiding") assert(change !== null, "I7: a change ended before its void record was durable");
  if (was?.stage === "voided" && change?.stage !== "voided")
    assert(
      after.quorumLsn >= was.voidLsn,
      "I7: a voided change was reported before its void record was durable under the old ruleset",
    );
  if (change === null || change.stage === "waiting" || change.stage === "voided") {
    assert(
      after.rulesInForce.length === 1 || after.mark !== "durable",
      "I7: several rulesets are in effect without a change in progress",
    );
    return;
  }
  if (change.stage === "enforcing") return;
  assert(
    holds(after.rulesInForce, change.before) && holds(after.rulesInForce, change.target),
    `I7: ruleset (${change.number.term}, ${change.number.subterm}) is in stage ${change.stage} without joint ` +
      "consensus",
  );
  const begun = was !== null && was.stage !== "waiting" ? was : null;
  if (change.stage === "writing" && begun?.stage !== "writing") checkInForce(after, self);
  if (change.stage === "marking" && begun?.stage !== "marking") {
    assert(
      !change.givenUp,
      "I8: a cancelled change is being marked as decided, but the leader holds no lease under it",
    );
    assert(
      change.proposedLsn !== null && after.quorumLsn >= change.proposedLsn,
      "I7: a ruleset is being marked as decided before it is durable under the old and new rulesets",
    );
  }
  if (begun?.stage === "marking" || begun?.stage === "marked")
    assert(
      change.stage === "marking" || change.stage === "marked",
      `I7: a ruleset marked as decided entered stage ${change.stage}`,
    );
}

/**
 * Old rulesets end once the marker is durable under all rulesets in effect. A new one ends only if it was never marked.
 */
function checkLeftJointRules(before: Leading, after: Leading): void {
  const { change } = before;
  if (before.mark !== "durable") {
    const marked = typeof before.mark === "bigint" && after.quorumLsn >= before.mark;
    assert(marked, "I7: old rulesets ended before a quorum had the decided marker of this term");
    return;
  }
  const joint = change !== null && change.stage !== "waiting" && change.stage !== "voided";
  assert(joint, "I7: a ruleset ended without a change in progress");
  assert(after.rulesInForce.length === 1, "I7: more than one ruleset is in effect after a change");
  if (after.change?.stage === "enforcing") {
    const { markedLsn } = after.change;
    assert(
      markedLsn !== null && after.quorumLsn >= markedLsn,
      "I7: the old ruleset ended before the decided marker was durable",
    );
    assert(holds(after.rulesInForce, change.target), "I7: the new ruleset is not in effect after a completed change");
    return;
  }
  assert(
    change.stage === "joining" || change.stage === "voiding",
    `I7: a change was rolled back in stage ${change.stage}`,
  );
  assert(holds(after.rulesInForce, change.before), "I7: the old ruleset is not in effect after a rollback");
}

/** Before a new ruleset is written, `synchronous_standby_names` must enforce both the old and the new ruleset. */
function checkInForce(leading: Leading, self: NodeId): void {
  assert(
    leading.syncStandbyNames === namesWanted(leading, self),
    "I7: synchronous_standby_names does not enforce the joint quorum",
  );
  const named = [...leading.syncStandbyNames.matchAll(/"([^"@]+)@\d+"/g)].map((m) => m[1] ?? "");
  assert(
    satisfiedAll(withLiveIncarnations(leading.rulesInForce, leading.liveIncarnations), self, new Set([self, ...named])),
    "I7: the standbys in synchronous_standby_names cannot satisfy the old and new rulesets",
  );
}

function holds(rulesets: readonly Ruleset[], wanted: Ruleset): boolean {
  return rulesets.some((r) => sameRuleset(r, wanted));
}
