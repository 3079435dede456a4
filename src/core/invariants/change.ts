import { assert } from "../assert.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { sameRuleset } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import { requiredSyncStandbyNames } from "../view/leadership.js";
import { awaitsProposal } from "../view/ruleset_record.js";

/**
 * Asserts the part of I7 that a leader can observe (design/invariants.md#i7): a ruleset is decided only under
 * itself and every ruleset in effect before it, and those stay in effect until then.
 */
export function checkChange(before: Leading | null, after: Leading, self: NodeId): void {
  // I8: until then, an earlier leader may hold a lease under the old rulesets (design/invariants.md#h13).
  const untouched = after.decidedMarker === "none" && after.change === null && !after.voidWritten;
  assert(
    after.stage === "established" || untouched,
    "I8: a ruleset was decided, voided or changed before the leader was established",
  );
  assert(
    !awaitsProposal(after) || (after.decidedMarker === "none" && !after.voidWritten),
    "I7: a ruleset was decided or voided before a quorum had the proposal of this term",
  );
  if (before === null || before.term !== after.term) return;
  const ended = before.effectiveRulesets.filter((r) => !includesRuleset(after.effectiveRulesets, r));
  if (ended.length > 0) checkJointConsensusEnd(before, after);
  const { change } = after;
  const previousChange = before.change;
  if (previousChange?.stage === "voiding")
    assert(change !== null, "I7: a change ended before its void record was durable");
  if (previousChange?.stage === "voided" && change?.stage !== "voided")
    assert(
      after.quorumLsn >= previousChange.voidLsn,
      "I7: a voided change was reported before its void record was durable under the old ruleset",
    );
  if (change === null || change.stage === "waiting" || change.stage === "voided") {
    assert(
      after.effectiveRulesets.length === 1 || after.decidedMarker !== "durable",
      "I7: several rulesets are in effect without a change in progress",
    );
    return;
  }
  if (change.stage === "enforcing") return;
  assert(
    includesRuleset(after.effectiveRulesets, change.before) && includesRuleset(after.effectiveRulesets, change.target),
    `I7: ruleset (${change.number.term}, ${change.number.subterm}) is in stage ${change.stage} without joint ` +
      "consensus",
  );
  const begun = previousChange !== null && previousChange.stage !== "waiting" ? previousChange : null;
  if (change.stage === "writing" && begun?.stage !== "writing") checkJointQuorumEnforced(after, self);
  if (change.stage === "marking" && begun?.stage !== "marking") {
    assert(
      !change.aborted,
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
function checkJointConsensusEnd(before: Leading, after: Leading): void {
  const { change } = before;
  if (before.decidedMarker !== "durable") {
    const marked = typeof before.decidedMarker === "bigint" && after.quorumLsn >= before.decidedMarker;
    assert(marked, "I7: old rulesets ended before a quorum had the decided marker of this term");
    return;
  }
  const joint = change !== null && change.stage !== "waiting" && change.stage !== "voided";
  assert(joint, "I7: a ruleset ended without a change in progress");
  assert(after.effectiveRulesets.length === 1, "I7: more than one ruleset is in effect after a change");
  if (after.change?.stage === "enforcing") {
    const { markedLsn } = after.change;
    assert(
      markedLsn !== null && after.quorumLsn >= markedLsn,
      "I7: the old ruleset ended before the decided marker was durable",
    );
    assert(
      includesRuleset(after.effectiveRulesets, change.target),
      "I7: the new ruleset is not in effect after a completed change",
    );
    return;
  }
  assert(
    change.stage === "joining" || change.stage === "voiding",
    `I7: a change was rolled back in stage ${change.stage}`,
  );
  assert(
    includesRuleset(after.effectiveRulesets, change.before),
    "I7: the old ruleset is not in effect after a rollback",
  );
}

/** Before a new ruleset is written, `synchronous_standby_names` must enforce both the old and the new ruleset. */
function checkJointQuorumEnforced(leading: Leading, self: NodeId): void {
  assert(
    leading.syncStandbyNames === requiredSyncStandbyNames(leading, self),
    "I7: synchronous_standby_names does not enforce the joint quorum",
  );
  const named = [...leading.syncStandbyNames.matchAll(/"([^"@]+)@\d+"/g)].map((m) => m[1] ?? "");
  assert(
    satisfiedAll(
      withLiveIncarnations(leading.effectiveRulesets, leading.liveIncarnations),
      self,
      new Set([self, ...named]),
    ),
    "I7: the standbys in synchronous_standby_names cannot satisfy the old and new rulesets",
  );
}

function includesRuleset(rulesets: readonly Ruleset[], wanted: Ruleset): boolean {
  return rulesets.some((r) => sameRuleset(r, wanted));
}
