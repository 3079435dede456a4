/** Replies to operator requests. Each reply also ends the request if it is still in progress. */

import { withHint } from "../failure.js";
import type {
  AdminRefusal,
  AdoptionPlan,
  HandoverResult,
  LeaderTerm,
  RestartResult,
} from "../messages/admin_requests.js";
import type { RestartOperation } from "../state/operations.js";
import type { StepContext } from "../state/step_context.js";

/** Replies to a switchover or failover. If a restart requested the switchover, the restart continues instead. */
export function replyToLeaderTransfer(ctx: StepContext, call: string | null, result: HandoverResult): void {
  if (ctx.volatile.leaderTransfer?.call === call) ctx.set({ leaderTransfer: null });
  if (call === null) return;
  if (ctx.volatile.restart?.call === call) return onRestartSwitchoverEnded(ctx, ctx.volatile.restart, result);
  ctx.emit({ kind: "answer_handover", call, result });
}

/** @param plan The plan to report for the dry run of an adoption. */
export function refuseLeaderTransfer(
  ctx: StepContext,
  call: string | null,
  refusal: AdminRefusal,
  plan: AdoptionPlan | null = null,
): void {
  ctx.logEvent("warn", "handover_refused", withHint(`leader change refused: ${refusal.reason}`, refusal.nextStep), {
    code: refusal.code,
    missing: refusal.missing,
  });
  if (plan === null || call === null) return replyToLeaderTransfer(ctx, call, { kind: "refused", refusal });
  ctx.emit({ kind: "answer_handover", call, result: { kind: "refused", refusal, plan } });
}

export function replyToRestart(ctx: StepContext, call: string, result: RestartResult): void {
  if (ctx.volatile.restart?.call === call) ctx.set({ restart: null });
  ctx.emit({ kind: "answer_restart", call, result });
}

export function completeRestart(
  ctx: StepContext,
  call: string,
  result: LeaderTerm & { readonly handedOver: boolean },
): void {
  ctx.logEvent("info", "restarted", `PostgreSQL restarted; ${result.leader} is the leader of term ${result.term}`, {
    term: Number(result.term),
    leader: result.leader,
  });
  replyToRestart(ctx, call, { kind: "done", ...result });
}

export function refuseRestart(ctx: StepContext, call: string, refusal: AdminRefusal): void {
  const { code, reason, missing, nextStep } = refusal;
  ctx.logEvent("warn", "restart_refused", withHint(`PostgreSQL restart refused: ${reason}`, nextStep), {
    code,
    missing,
  });
  replyToRestart(ctx, call, { kind: "refused", refusal });
}

/**
 * A leader switches over before its PostgreSQL is restarted, and a refused switchover refuses the restart. In all other
 * cases client access was closed and PostgreSQL restarts: as a follower, or as the leader of a higher term if no other
 * node was elected in time.
 */
export function onRestartSwitchoverEnded(ctx: StepContext, restart: RestartOperation, result: HandoverResult): void {
  if (result.kind === "refused") return refuseRestart(ctx, restart.call, result.refusal);
  ctx.set({ restart: { ...restart, stage: "returning" } });
}
