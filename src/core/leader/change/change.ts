/**
 * The leader changes the rules while writes go on (docs/development/protocol.md#ruleset-changes).
 *
 * The order of the steps makes it safe. The names for the old and the new rules together are in force before the new
 * ruleset is written. The decided mark is written once that ruleset is durable under both, and the old rules end once
 * the mark is. `advanceChange` looks at the stage alone, and does the next thing. `state/change.ts` has the stages.
 */

import type { Lsn } from "../../log/lsn.js";
import { lookUp } from "../../look_up.js";
import type { OrderRefusal } from "../../messages/operators.js";
import { enforcementFor } from "../../quorum/enforcement.js";
import { compact, recordsInForce } from "../../ruleset/in_force.js";
import type { NodeId, Ruleset, RulesetRecord } from "../../ruleset/ruleset.js";
import { memberOf, sameRuleset } from "../../ruleset/ruleset.js";
import type { Change, Joint, RulesWanted, Voided, Waiting } from "../../state/change.js";
import type { Leading } from "../../state/leading.js";
import type { StepContext } from "../../state/step_context.js";
import { updateLeading } from "../../state/step_context.js";
import { answerChange, refuseChange } from "../../term/change_answer.js";
import { stepDown } from "../../term/office.js";
import { isQuorumConnected, namesWanted } from "../../view/office.js";
import { invitedWith } from "../followers.js";
import { isServed } from "../slots.js";
import { judge, officeToChange, readyFollowers } from "./readiness.js";

export function askForChange(ctx: StepContext, call: string, request: RulesWanted): void {
  if (ctx.volatile.leading?.change?.call === call) return;
  const office = officeToChange(ctx);
  if (!office.ok) return refuseChange(ctx, call, office.refusal);
  startChange(ctx, call, request);
}

export function startChange(ctx: StepContext, call: string | null, request: RulesWanted): void {
  const change: Waiting = {
    stage: "waiting",
    call,
    request,
    sinceMs: ctx.nowMs,
    untilMs: ctx.nowMs + request.waitMs,
    noted: "",
  };
  updateLeading(ctx, { change, invited: invitedWith(ctx.volatile.leading, request) });
  ctx.note("info", "change_asked", `a change of the rules is asked for: ${request.cause}`, { cause: request.cause });
}

/** Takes the next step of the change under way, unless Postgres is busy with an operation. */
export function advanceChange(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null || leading.change === null || ctx.postgres.op !== null) return;
  const { change } = leading;
  // The ruleset that this term began with has to be decided first.
  if (leading.mark !== "durable") return change.stage === "waiting" ? refuseLate(ctx, leading, change) : undefined;
  if (change.stage === "waiting") considerJoining(ctx, leading, change);
  else if (change.stage === "voided") answerVoided(ctx, leading, change);
  else advanceJoint(ctx, leading, change);
}

function refuseLate(ctx: StepContext, leading: Leading, change: Waiting): void {
  if (ctx.nowMs < change.untilMs) return;
  updateLeading(ctx, { change: null });
  refuseChange(ctx, change.call, {
    code: "change_under_way",
    reason: `the ruleset that term ${leading.term} began with is not decided yet`,
    missing: [],
    nextStep: "ask again in a moment, or ask to wait",
  });
}

function advanceJoint(ctx: StepContext, leading: Leading, change: Joint): void {
  // If another program has changed the names, the joint rules are not in force: the change waits until they are again.
  const enforced = leading.syncStandbyNames === namesWanted(leading, ctx.self);
  const { givenUp } = change;
  const late = givenUp || ctx.nowMs >= change.untilMs;
  switch (change.stage) {
    case "joining":
      if (enforced && !givenUp) return write(ctx, change, "writing");
      return late ? abandon(ctx, change) : undefined;
    case "writing":
      return late ? write(ctx, change, "voiding") : enforced ? write(ctx, change, "writing") : undefined;
    case "proposed":
      // There is no way back after the mark: it is written only while the nodes that it needs are connected.
      if (!givenUp && enforced && isDurable(leading, change.proposedLsn) && isQuorumConnected(ctx, leading))
        return write(ctx, change, "marking");
      return late ? write(ctx, change, "voiding") : undefined;
    case "marking":
      return enforced ? write(ctx, change, "marking") : undefined;
    case "marked":
      return enforced && isDurable(leading, change.markedLsn) ? leaveJointRules(ctx, change) : undefined;
    case "enforcing":
      return enforced && isServed(ctx, leading) ? finish(ctx, leading, change) : undefined;
    case "voiding":
      return write(ctx, change, "voiding");
  }
}

/**
 * Whether the WAL up to `lsn` is durable under every ruleset in force.
 *
 * For the mark the new rules alone would be as safe: the proposal is durable under both, and a recruitment that finds
 * it without its mark has to satisfy both. Asking the old rules as well costs only time, if their nodes die before they
 * have the mark: the leader then gives up its term, and a node that has the mark is elected by the new rules alone
 * (`marksInVain`).
 */
function isDurable(leading: Leading, lsn: Lsn | null): boolean {
  return lsn !== null && leading.quorumLsn >= lsn;
}

function considerJoining(ctx: StepContext, leading: Leading, change: Waiting): void {
  const judged = judge(ctx, leading, change.request);
  if (judged.kind === "may_begin" && sameRuleset(judged.target, leading.ruleset)) {
    updateLeading(ctx, { change: null });
    ctx.note("info", "change_needless", "the rules are already what was asked for", {});
    return answerChange(ctx, change.call, { kind: "done", number: leading.number });
  }
  if (judged.kind === "may_begin") return join(ctx, leading, change, judged.target);
  const { obstacle } = judged;
  if (!obstacle.passing || ctx.nowMs >= change.untilMs) {
    updateLeading(ctx, { change: null });
    return refuseChange(ctx, change.call, obstacle.refusal);
  }
  if (obstacle.refusal.reason === change.noted) return;
  updateLeading(ctx, { change: { ...change, noted: obstacle.refusal.reason } });
  ctx.note("info", "change_waits", `the change of the rules waits: ${obstacle.refusal.reason}`, {
    code: obstacle.refusal.code,
    missing: obstacle.refusal.missing,
  });
}

/** From here on a commit has to satisfy the old rules and the new ones. */
function join(ctx: StepContext, leading: Leading, was: Waiting, target: Ruleset): void {
  const { term } = leading;
  const change: Joint = {
    stage: "joining",
    call: was.call,
    request: was.request,
    sinceMs: was.sinceMs,
    before: leading.ruleset,
    target,
    number: { term, subterm: leading.subterm + 1 },
    proposedLsn: null,
    markedLsn: null,
    untilMs: ctx.nowMs + ctx.config.timings.changeMs,
    givenUp: false,
  };
  const rulesInForce = [leading.ruleset, target];
  const counted = readyFollowers(ctx, leading);
  updateLeading(ctx, { change, subterm: change.number.subterm, rulesInForce, counted });
  const compiled = enforcementFor(rulesInForce, ctx.self, leading.liveIncarnations, counted);
  const text = `a commit has to satisfy the old rules and those of (${term}, ${change.number.subterm})`;
  ctx.note("info", "change_joint", text, { term: Number(term), exact: compiled.ok && compiled.rule.exact });
  // The joint rules may need the names that are already in force: then the next stage begins at once.
  advanceChange(ctx);
}

function write(ctx: StepContext, change: Joint, stage: "writing" | "marking" | "voiding"): void {
  if (stage === "voiding" && change.stage !== "voiding") {
    ctx.note(
      "warn",
      "change_voiding",
      `ruleset (${change.number.term}, ${change.number.subterm}) is not durable under the old and the new rules in time: it is taken back`,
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
      recordsInForce: recordsInForce(ctx.postgres.rulesets),
      founding: false,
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

/** The record of this stage is in the local WAL up to `lsn`. */
export function onChangeRecord(ctx: StepContext, change: Change, lsn: Lsn): void {
  if (change.stage !== "writing" && change.stage !== "marking" && change.stage !== "voiding") return;
  ctx.setPostgres({ rulesets: compact([...ctx.postgres.rulesets, recordOf(ctx, change)]) });
  const number = `(${change.number.term}, ${change.number.subterm})`;
  const data = { term: Number(change.number.term), subterm: change.number.subterm };
  if (change.stage === "voiding") return takeBack(ctx, change, lsn);
  if (change.stage === "writing") {
    updateLeading(ctx, { change: { ...change, stage: "proposed", proposedLsn: lsn } });
    return ctx.note("info", "change_proposed", `ruleset ${number} is written, and not decided yet`, data);
  }
  updateLeading(ctx, { change: { ...change, stage: "marked", markedLsn: lsn } });
  ctx.note("info", "change_marked", `ruleset ${number} is durable under both: its mark is written`, data);
}

/** Ends a change of which no record was written: every log has the old rules alone. */
function abandon(ctx: StepContext, change: Joint): void {
  const reason = "the old and the new rules together could not be put in force in time: the old rules stay";
  updateLeading(ctx, { change: null, rulesInForce: [change.before] });
  noteTakenBack(ctx, change, "change_abandoned", reason);
  answerChange(ctx, change.call, {
    kind: "refused",
    refusal: takenBack(ctx, change, "joint_rules_not_in_force", reason),
  });
}

/** The void is in the leader's WAL, after the proposal if there is one: the old rules alone are in force again. */
function takeBack(ctx: StepContext, change: Joint, voidLsn: Lsn): void {
  const { call, request, sinceMs, number } = change;
  const reason = `ruleset (${number.term}, ${number.subterm}) was taken back and is void: the old rules stay`;
  const refusal = takenBack(ctx, change, "not_connected", reason);
  const voided: Voided = { stage: "voided", call, request, sinceMs, number, voidLsn, refusal };
  updateLeading(ctx, { change: voided, rulesInForce: [change.before] });
  noteTakenBack(ctx, change, "change_voided", `the void of ruleset (${number.term}, ${number.subterm}) is written`);
}

/** Answers the operator once the void is durable, in a step of its own: the invariants compare the steps. */
function answerVoided(ctx: StepContext, leading: Leading, change: Voided): void {
  if (ctx.before.leading?.change?.stage !== "voided" || !isDurable(leading, change.voidLsn)) return;
  updateLeading(ctx, { change: null });
  answerChange(ctx, change.call, { kind: "voided", refusal: change.refusal });
}

function noteTakenBack(ctx: StepContext, { number }: Joint, code: string, text: string): void {
  ctx.note("warn", code, text, { term: Number(number.term), subterm: number.subterm });
}

function takenBack(ctx: StepContext, change: Joint, code: OrderRefusal["code"], reason: string): OrderRefusal {
  const missing = change.target.cohort.map((m) => m.id).filter((id) => id !== ctx.self && !streams(ctx, id));
  const nextStep =
    missing.length > 0
      ? `bring ${missing.join(" and ")} back, then ask again`
      : "look at the log of the leader, then ask again";
  return { code, reason, missing, nextStep };
}

function streams(ctx: StepContext, id: NodeId): boolean {
  return lookUp(ctx.volatile.leading?.senders, id) !== undefined;
}

/** The mark is durable under the old rules and the new ones: only now the old rules end. */
function leaveJointRules(ctx: StepContext, change: Joint): void {
  const { number, target } = change;
  updateLeading(ctx, { change: { ...change, stage: "enforcing" }, rulesInForce: [target], ruleset: target, number });
  ctx.note("info", "decided", `ruleset (${number.term}, ${number.subterm}) is decided`, {
    term: Number(number.term),
    subterm: number.subterm,
  });
}

/** The new rules alone are in force: success is reported, and a leader that may not lead under them leaves office. */
function finish(ctx: StepContext, leading: Leading, change: Joint): void {
  updateLeading(ctx, { change: null });
  ctx.note("info", "change_done", `ruleset (${change.number.term}, ${change.number.subterm}) alone is in force`, {
    term: Number(change.number.term),
    subterm: change.number.subterm,
    took_ms: Math.round(ctx.nowMs - change.sinceMs),
  });
  answerChange(ctx, change.call, { kind: "done", number: change.number });
  if (memberOf(leading.ruleset, ctx.self)?.eligible !== true)
    stepDown(ctx, "not_eligible", "the rules in force do not let it lead any more");
}
