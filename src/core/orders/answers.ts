/** Replies to operator requests. Each reply also ends the request if it is still in progress. */

import type { AdoptionPlan, HandoverResult, OrderRefusal, RestartResult } from "../messages/operators.js";
import type { RestartOrder } from "../state/orders.js";
import type { StepContext } from "../state/step_context.js";

/** Replies to a switchover or failover. If a restart requested the switchover, the restart continues instead. */
export function answerHandover(ctx: StepContext, call: string | null, result: HandoverResult): void {
  if (ctx.volatile.leaderTransfer?.call === call) ctx.set({ leaderTransfer: null });
  if (call === null) return;
  if (ctx.volatile.restart?.call === call) return onHandedOver(ctx, ctx.volatile.restart, result);
  ctx.emit({ kind: "answer_handover", call, result });
}

/** @param plan The plan to report for the dry run of an adoption. */
export function refuseHandover(
  ctx: StepContext,
  call: string | null,
  refusal: OrderRefusal,
  plan: AdoptionPlan | null = null,
): void {
  ctx.note("warn", "handover_refused", `leader change refused: ${refusal.reason}. Hint: ${refusal.nextStep}.`, {
    code: refusal.code,
    missing: refusal.missing,
  });
  if (plan === null || call === null) return answerHandover(ctx, call, { kind: "refused", refusal });
  ctx.emit({ kind: "answer_handover", call, result: { kind: "refused", refusal, plan } });
}

export function answerRestart(ctx: StepContext, call: string, result: RestartResult): void {
  if (ctx.volatile.restart?.call === call) ctx.set({ restart: null });
  ctx.emit({ kind: "answer_restart", call, result });
}

export function refuseRestart(ctx: StepContext, call: string, refusal: OrderRefusal): void {
  const { code, reason, missing, nextStep } = refusal;
  ctx.note("warn", "restart_refused", `PostgreSQL restart refused: ${reason}. Hint: ${nextStep}.`, { code, missing });
  answerRestart(ctx, call, { kind: "refused", refusal });
}

/**
 * A leader switches over before its PostgreSQL is restarted, and a refused switchover refuses the restart. In all other
 * cases client access was closed and PostgreSQL restarts: as a follower, or as the leader of a higher term if no other
 * node was elected in time.
 */
export function onHandedOver(ctx: StepContext, order: RestartOrder, result: HandoverResult): void {
  if (result.kind === "refused") return refuseRestart(ctx, order.call, result.refusal);
  ctx.set({ restart: { ...order, stage: "returning" } });
}
