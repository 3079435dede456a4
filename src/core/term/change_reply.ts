/** Replies to requests for a ruleset change. */

import { withHint } from "../failure.js";
import type { AdminRefusal, ChangeResult } from "../messages/admin_requests.js";
import type { Leading } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";

/** @param call Null for an automatic change, which has no caller. */
export function replyToChange(ctx: StepContext, call: string | null, result: ChangeResult): void {
  if (call !== null) ctx.emit({ kind: "answer_change", call, result });
}

export function refuseChange(ctx: StepContext, call: string | null, refusal: AdminRefusal): void {
  ctx.logEvent("warn", "change_refused", withHint(`ruleset change refused: ${refusal.reason}`, refusal.nextStep), {
    code: refusal.code,
    missing: refusal.missing,
  });
  replyToChange(ctx, call, { kind: "refused", refusal });
}

/** Replies to the change in progress when the leader steps down. */
export function replyToChangeOnStepDown(ctx: StepContext, leading: Leading, why: string): void {
  const { change } = leading;
  if (change === null) return;
  if (change.stage === "waiting" || change.stage === "joining") {
    return refuseChange(ctx, change.call, {
      code: "not_leader",
      reason: `${ctx.self} stepped down as leader of term ${leading.term}: ${why}`,
      missing: [],
      nextStep: "send the request to the next leader",
    });
  }
  if (change.stage === "enforcing") return replyToChange(ctx, change.call, { kind: "done", number: change.number });
  const number = `(${change.number.term}, ${change.number.subterm})`;
  const progress =
    change.stage === "voided"
      ? `the rollback of the membership or policy change to ruleset ${number} was not durable yet`
      : `the membership or policy change to ruleset ${number} was in stage ${change.stage}`;
  const reason = `${ctx.self} stepped down while ${progress}: ${why}`;
  ctx.logEvent("warn", "change_left_undecided", reason, { term: Number(leading.term), stage: change.stage });
  replyToChange(ctx, change.call, {
    kind: "unknown",
    reason,
    nextStep:
      "the next leader will complete or roll back the change; check the ruleset in effect, and retry if it is " +
      "the old one",
  });
}
