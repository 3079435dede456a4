/**
 * Changes the ruleset by joint consensus while writes continue (design/membership.md#ruleset-changes). Safety
 * depends on the order of the steps. For a change from A = {n1, n2, n3} to B = {n1, n4, n5}, led by n1:
 *
 * 1. Set `synchronous_standby_names` so that every commit satisfies both A and B.
 * 2. Write the proposal of B, and wait until it is durable under both: on n2 and n4, for example.
 * 3. Write the decided marker. From here on, the change cannot be rolled back.
 * 4. When the marker is durable under both, enforce only B.
 *
 * `advanceChange` selects the next step from the stage alone. The stages are defined in `state/change.ts`.
 */

import { lookUp } from "../../lookup.js";
import type { AdminRefusal } from "../../messages/admin_requests.js";
import { enforcementFor } from "../../quorum/enforcement.js";
import { compact, effectiveRecordsOf } from "../../ruleset/effective_rulesets.js";
import type { NodeId, Ruleset, RulesetRecord } from "../../ruleset/ruleset.js";
import { memberOf, sameRuleset } from "../../ruleset/ruleset.js";
import type { Change, Joint, RequestedRuleset, Voided, Waiting } from "../../state/change.js";
import type { Leading } from "../../state/leading.js";
import type { StepContext } from "../../state/step_context.js";
import { updateLeading } from "../../state/step_context.js";
import { refuseChange, replyToChange } from "../../term/change_reply.js";
import { stepDown } from "../../term/leadership.js";
import { isQuorumConnected, requiredSyncStandbyNames } from "../../view/leadership.js";
import { recallMs, relayedFollowers } from "../../view/relays.js";
import type { Lsn } from "../../wal/lsn.js";
import { invitedWith } from "../followers.js";
import { areSlotsCurrent } from "../slots.js";
import { checkLeadershipForChange, evaluateChange, readyFollowers } from "./readiness.js";

export function requestChange(ctx: StepContext, call: string, request: RequestedRuleset): void {
  if (ctx.volatile.leading?.change?.call === call) return;
  const leadership = checkLeadershipForChange(ctx);
  if (!leadership.ok) return refuseChange(ctx, call, leadership.refusal);
  startChange(ctx, call, request);
}

export function startChange(ctx: StepContext, call: string | null, request: RequestedRuleset): void {
  const change: Waiting = {
    stage: "waiting",
    call,
    request,
    sinceMs: ctx.nowMs,
    untilMs: ctx.nowMs + request.waitMs,
    waitReason: "",
  };
  updateLeading(ctx, { change, invited: invitedWith(ctx.volatile.leading, request) });
  ctx.logEvent("info", "change_asked", `ruleset change (membership or durability policy) requested: ${request.cause}`, {
    cause: request.cause,
  });
}

/** Takes the next step of the current change, unless a PostgreSQL operation is in progress. */
export function advanceChange(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null || leading.change === null || ctx.postgres.op !== null) return;
  const { change } = leading;
  // The term's first ruleset must be decided first.
  if (leading.decidedMarker !== "durable")
    return change.stage === "waiting" ? refuseAfterDeadline(ctx, leading, change) : undefined;
  if (change.stage === "waiting") tryEnterJointConsensus(ctx, leading, change);
  else if (change.stage === "voided") replyWhenVoidIsDurable(ctx, leading, change);
  else advanceJoint(ctx, leading, change);
}

function refuseAfterDeadline(ctx: StepContext, leading: Leading, change: Waiting): void {
  if (ctx.nowMs < change.untilMs) return;
  updateLeading(ctx, { change: null });
  refuseChange(ctx, change.call, {
    code: "change_under_way",
    reason: `the leader of term ${leading.term} is still committing its membership and durability policy`,
    missing: [],
    nextStep: "retry shortly, or let the request wait",
  });
}

function advanceJoint(ctx: StepContext, leading: Leading, change: Joint): void {
  // If `synchronous_standby_names` was changed externally, the change waits until the joint quorum is enforced again.
  const enforced = leading.syncStandbyNames === requiredSyncStandbyNames(leading, ctx.self);
  const { aborted } = change;
  const mustRollBack = aborted || ctx.nowMs >= change.untilMs;
  switch (change.stage) {
    case "joining":
      if (enforced && !aborted) return writeChangeRecord(ctx, change, "writing");
      return mustRollBack ? abandon(ctx, change) : undefined;
    case "writing":
      return mustRollBack
        ? writeChangeRecord(ctx, change, "voiding")
        : enforced
          ? writeChangeRecord(ctx, change, "writing")
          : undefined;
    case "proposed":
      // The marker is irreversible, so it is written only while the nodes that must flush it are connected.
      if (!aborted && enforced && isDurable(leading, change.proposedLsn) && isQuorumConnected(ctx, leading))
        return writeChangeRecord(ctx, change, "marking");
      return mustRollBack ? writeChangeRecord(ctx, change, "voiding") : undefined;
    case "marking":
      return enforced ? writeChangeRecord(ctx, change, "marking") : undefined;
    case "marked":
      return enforced && isDurable(leading, change.markedLsn) ? leaveJointConsensus(ctx, change) : undefined;
    case "enforcing":
      return enforced && areSlotsCurrent(ctx, leading) ? finish(ctx, leading, change) : undefined;
    case "voiding":
      return writeChangeRecord(ctx, change, "voiding");
  }
}

/**
 * Whether the WAL up to `lsn` is durable under every ruleset in effect.
 *
 * For the marker, the new ruleset alone would be equally safe: the proposal is durable under both, and a recruitment
 * that finds it without the marker must satisfy both. Also requiring the old ruleset only costs time if its nodes fail
 * before they have the marker. The leader then starts an election, which the nodes that have the marker decide under
 * the new ruleset alone (`markerCannotBecomeDurable`).
 */
function isDurable(leading: Leading, lsn: Lsn | null): boolean {
  return lsn !== null && leading.quorumLsn >= lsn;
}

function tryEnterJointConsensus(ctx: StepContext, leading: Leading, change: Waiting): void {
  const evaluation = evaluateChange(ctx, leading, change.request);
  if (evaluation.kind === "may_begin" && sameRuleset(evaluation.target, leading.ruleset)) {
    updateLeading(ctx, { change: null });
    ctx.logEvent(
      "info",
      "change_needless",
      "ruleset change not needed: the requested ruleset is already in effect",
      {},
    );
    return replyToChange(ctx, change.call, { kind: "done", number: leading.number });
  }
  if (evaluation.kind === "may_begin") return enterJointConsensus(ctx, leading, change, evaluation.target);
  const { blocker } = evaluation;
  // Even a request that does not wait gives the nodes that it has recalled from a relay the time to connect.
  const awaitsRecalled = leading.recalled.some(({ node }) => blocker.refusal.missing.includes(node));
  const untilMs = awaitsRecalled ? Math.max(change.untilMs, change.sinceMs + recallMs(ctx)) : change.untilMs;
  if (!blocker.isTransient || ctx.nowMs >= untilMs) {
    updateLeading(ctx, { change: null });
    return refuseChange(ctx, change.call, blocker.refusal);
  }
  if (blocker.refusal.reason === change.waitReason) return;
  updateLeading(ctx, { change: { ...change, waitReason: blocker.refusal.reason } });
  ctx.logEvent("info", "change_waits", `ruleset change is waiting: ${blocker.refusal.reason}`, {
    code: blocker.refusal.code,
    missing: blocker.refusal.missing,
  });
}

/** Enters joint consensus: from here on, a commit must satisfy both the old and the new ruleset. */
function enterJointConsensus(ctx: StepContext, leading: Leading, waiting: Waiting, target: Ruleset): void {
  const { term } = leading;
  const change: Joint = {
    stage: "joining",
    call: waiting.call,
    request: waiting.request,
    sinceMs: waiting.sinceMs,
    before: leading.ruleset,
    target,
    number: { term, subterm: leading.subterm + 1 },
    proposedLsn: null,
    markedLsn: null,
    untilMs: ctx.nowMs + ctx.config.timings.changeMs,
    aborted: false,
  };
  const effectiveRulesets = [leading.ruleset, target];
  const counted = readyFollowers(ctx, leading);
  updateLeading(ctx, { change, subterm: change.number.subterm, effectiveRulesets, counted });
  const compiled = enforcementFor(effectiveRulesets, ctx.self, leading.liveIncarnations, counted);
  const text =
    `ruleset change started: commits must satisfy both the old ruleset and ruleset (${term}, ` +
    `${change.number.subterm})`;
  ctx.logEvent("info", "change_joint", text, { term: Number(term), exact: compiled.ok && compiled.rule.exact });
  // If `synchronous_standby_names` already enforces the joint quorum, the next stage starts immediately.
  advanceChange(ctx);
}

function writeChangeRecord(ctx: StepContext, change: Joint, stage: "writing" | "marking" | "voiding"): void {
  if (stage === "voiding" && change.stage !== "voiding") {
    ctx.logEvent(
      "warn",
      "change_voiding",
      `rolling back ruleset (${change.number.term}, ${change.number.subterm}): the change was cancelled, or ` +
        "did not become durable under the old and new rulesets in time",
      { term: Number(change.number.term), subterm: change.number.subterm },
    );
  }
  const next: Joint = { ...change, stage };
  updateLeading(ctx, { change: next });
  const { term } = change.number;
  ctx.operate(
    {
      kind: "write_record",
      term,
      record: recordOf(ctx, next),
      effectiveRecords: effectiveRecordsOf(ctx.postgres.rulesets),
      bootstrapping: false,
      cause: change.request.cause,
    },
    term,
  );
}

function recordOf(ctx: StepContext, change: Joint): RulesetRecord {
  const { number } = change;
  const writtenBy = ctx.self;
  if (change.stage === "writing") return { number, state: "proposed", ruleset: change.target, writtenBy };
  return { number, state: change.stage === "marking" ? "decided" : "void", ruleset: null, writtenBy };
}

/** The record of the current stage is in the local WAL, ending at `lsn`. */
export function onChangeRecord(ctx: StepContext, change: Change, lsn: Lsn): void {
  if (change.stage !== "writing" && change.stage !== "marking" && change.stage !== "voiding") return;
  ctx.setPostgres({ rulesets: compact([...ctx.postgres.rulesets, recordOf(ctx, change)]) });
  const number = `(${change.number.term}, ${change.number.subterm})`;
  const data = { term: Number(change.number.term), subterm: change.number.subterm };
  if (change.stage === "voiding") return onVoidWritten(ctx, change, lsn);
  if (change.stage === "writing") {
    updateLeading(ctx, { change: { ...change, stage: "proposed", proposedLsn: lsn } });
    return ctx.logEvent(
      "info",
      "change_proposed",
      `ruleset ${number} is proposed, but not decided yet: waiting for a quorum to flush the new membership and policy`,
      data,
    );
  }
  updateLeading(ctx, { change: { ...change, stage: "marked", markedLsn: lsn } });
  ctx.logEvent(
    "info",
    "change_marked",
    `ruleset ${number} is durable under the old and new rulesets; wrote its decided marker, ` +
      "which commits the membership or policy change once a quorum has flushed it",
    data,
  );
}

/** Ends a change for which no record was written, so that no node's WAL has the new ruleset. */
function abandon(ctx: StepContext, change: Joint): void {
  const reason = "could not enforce the old and new rulesets together in time; the old ruleset remains in effect";
  updateLeading(ctx, { change: null, effectiveRulesets: [change.before] });
  logRollback(ctx, change, "change_abandoned", reason);
  replyToChange(ctx, change.call, {
    kind: "refused",
    refusal: rollbackRefusal(ctx, change, "joint_rules_not_in_force", reason),
  });
}

/**
 * The void record is in the leader's WAL, after the proposal if there is one. Only the old ruleset is in effect again.
 */
function onVoidWritten(ctx: StepContext, change: Joint, voidLsn: Lsn): void {
  const { call, request, sinceMs, number } = change;
  const reason = `ruleset (${number.term}, ${number.subterm}) was rolled back; the old ruleset remains in effect`;
  const refusal = rollbackRefusal(ctx, change, "not_connected", reason);
  const voided: Voided = { stage: "voided", call, request, sinceMs, number, voidLsn, refusal };
  updateLeading(ctx, { change: voided, effectiveRulesets: [change.before] });
  logRollback(ctx, change, "change_voided", `wrote the void record for ruleset (${number.term}, ${number.subterm})`);
}

/**
 * Replies to the operator once the void record is durable. This needs its own step, because the invariants compare
 * steps.
 */
function replyWhenVoidIsDurable(ctx: StepContext, leading: Leading, change: Voided): void {
  if (ctx.before.leading?.change?.stage !== "voided" || !isDurable(leading, change.voidLsn)) return;
  updateLeading(ctx, { change: null });
  replyToChange(ctx, change.call, { kind: "voided", refusal: change.refusal });
}

function logRollback(ctx: StepContext, { number }: Joint, code: string, text: string): void {
  ctx.logEvent("warn", code, text, { term: Number(number.term), subterm: number.subterm });
}

function rollbackRefusal(ctx: StepContext, change: Joint, code: AdminRefusal["code"], reason: string): AdminRefusal {
  const missing = change.target.members.map((m) => m.id).filter((id) => id !== ctx.self && !isStreaming(ctx, id));
  const nextStep =
    missing.length > 0
      ? `bring ${missing.join(" and ")} back online, then retry`
      : "check the leader's log, then retry";
  return { code, reason, missing, nextStep };
}

function isStreaming(ctx: StepContext, id: NodeId): boolean {
  return lookUp(ctx.volatile.leading?.senders, id) !== undefined || relayedFollowers(ctx.state()).includes(id);
}

/** The marker is durable under both rulesets, so the old one can end. */
function leaveJointConsensus(ctx: StepContext, change: Joint): void {
  const { number, target } = change;
  updateLeading(ctx, {
    change: { ...change, stage: "enforcing" },
    effectiveRulesets: [target],
    ruleset: target,
    number,
  });
  ctx.logEvent(
    "info",
    "decided",
    `ruleset (${number.term}, ${number.subterm}) is decided: the new membership and durability policy are committed`,
    {
      term: Number(number.term),
      subterm: number.subterm,
    },
  );
}

/** Reports success once only the new ruleset is enforced. A leader that is now ineligible steps down. */
function finish(ctx: StepContext, leading: Leading, change: Joint): void {
  updateLeading(ctx, { change: null });
  ctx.logEvent(
    "info",
    "change_done",
    `ruleset change complete: only ruleset (${change.number.term}, ${change.number.subterm}) is in effect`,
    {
      term: Number(change.number.term),
      subterm: change.number.subterm,
      took_ms: Math.round(ctx.nowMs - change.sinceMs),
    },
  );
  replyToChange(ctx, change.call, { kind: "done", number: change.number });
  if (memberOf(leading.ruleset, ctx.self)?.eligible !== true)
    stepDown(ctx, "not_eligible", "this node is not eligible to lead under the new ruleset");
}
