/**
 * The operator's request to replace the cluster's state: its preconditions, the election that follows it, and its
 * result (design/bootstrap.md#restores). `coordinator/restoring.ts` performs the stages in between.
 */

import { withHint } from "../failure.js";
import { TERM_REAL_MAX } from "../limits.js";
import { lookUp } from "../lookup.js";
import { type AdminRefusal, operatorCause } from "../messages/admin_requests.js";
import type { CommitRestoreRequest, CommitRestoreResult, PromoteCopyReport } from "../messages/restore.js";
import { predictReplies } from "../proposal/pre_vote.js";
import { decideRestore } from "../proposal/restore.js";
import { hasPassed } from "../state/clock.js";
import type { RestoreOperation } from "../state/operations.js";
import type { Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { activeAdminRequests } from "../view/active_requests.js";
import { blockedByMissingGuard } from "../view/commit_guard.js";
import { hasActiveLeader, isExcessiveTerm, knownLeader, nextTerm } from "../view/leaders.js";
import { blockedByRestore, restoringPeer } from "../view/restore.js";
import { POSITION_EMPTY, TERM_NONE, type Term } from "../wal/position.js";

export function onCommitRestore(ctx: StepContext, call: string, request: CommitRestoreRequest): void {
  if (ctx.volatile.restore?.call === call) return;
  const next = nextTerm(ctx);
  const term = request.minTerm > next ? request.minTerm : next;
  const refusal = checkRequest(ctx, request, term) ?? checkNodes(ctx, request, term);
  if (refusal !== null) {
    if (!request.dryRun)
      ctx.logEvent("warn", "restore_refused", withHint(`restore refused: ${refusal.reason}`, refusal.nextStep), {
        code: refusal.code,
        missing: refusal.missing,
      });
    return reply(ctx, call, { kind: "refused", refusal });
  }
  if (request.dryRun) return reply(ctx, call, { kind: "planned" });
  const nothingDone = { op: null, promoted: null, swapStarted: false, failure: null };
  ctx.set({ restore: { stage: "recruiting", call, request, term, sinceMs: ctx.nowMs, ...nothingDone } });
  ctx.logEvent("warn", "restore_requested", restoreCause(request), { term: Number(term) });
}

/** The refusal of another request while this node or a member performs a restore; null if none does. */
export function restoreInProgress(ctx: StepContext): AdminRefusal | null {
  const node = ctx.volatile.restore !== null ? ctx.self : restoringPeer(ctx.state());
  return node === null ? null : blockedByRestore(node);
}

function checkRequest(ctx: StepContext, request: CommitRestoreRequest, term: Term): AdminRefusal | null {
  const refusal = (code: AdminRefusal["code"], reason: string, nextStep: string) => ({
    code,
    reason,
    missing: [],
    nextStep,
  });
  const { stopping, notMember, election, leaderTransfer } = ctx.volatile;
  if (stopping) return refusal("stopping", `${ctx.self} is shutting down`, "retry when its sidecar is running");
  // Empty nodes are no members if a node with the old data has survived, which the refusal should name.
  const survivor = notMember && request.bootstrap ? checkNodes(ctx, request, term) : null;
  if (notMember) return survivor ?? refusal("not_member", `${ctx.self} is not a member`, "use a member of the cluster");
  const running = restoreInProgress(ctx);
  if (running !== null) return running;
  if (request.lastRestoreTerm !== (ctx.durable.restoreTerm ?? TERM_NONE))
    return refusal(
      "restore_outdated",
      "another restore was attempted after this request was prepared",
      "check quorate history, and repeat the command if it is still needed",
    );
  const [other] = activeAdminRequests(ctx.state());
  if (other !== undefined || leaderTransfer !== null || election.stage !== "idle")
    return refusal(
      other?.kind === "change" ? "change_under_way" : "handover_under_way",
      `${ctx.self} is busy: ${other?.description ?? "a leader change is in progress"}`,
      "wait for it to finish, then retry",
    );
  if (term >= TERM_REAL_MAX || (!request.bootstrap && isExcessiveTerm(ctx, term)))
    return refusal(
      "not_possible",
      `the archive has timeline ${term - 1n}, which is far above the cluster's term`,
      "check whether another cluster writes to the same repository",
    );
  return null;
}

/** Evaluates the statuses as if they were replies, which disturbs no node. */
function checkNodes(ctx: StepContext, request: CommitRestoreRequest, term: Term): AdminRefusal | null {
  const state = ctx.state();
  const statusOf = (id: string) => lookUp(ctx.volatile.peers, id)?.status;
  // A witness is never ahead of its leader, although its status may be more recent.
  const isFollowingWitness = (id: string) => hasActiveLeader(state) && statusOf(id)?.witness !== undefined;
  const replies = predictReplies(state, suspicionFor(ctx, request)).map((predicted) => ({
    ...predicted,
    position: isFollowingWitness(predicted.id) ? POSITION_EMPTY : predicted.position,
  }));
  const facts = { self: ctx.self, term, initial: ctx.config.initial, bootstrap: request.bootstrap };
  const decision = decideRestore(replies, facts);
  if (!decision.ok) return decision.refusal;
  const missingGuard = request.bootstrap ? blockedByMissingGuard(state) : null;
  return missingGuard === null ? null : { ...missingGuard, code: "not_possible" };
}

export function restoreCause({ source, cause }: CommitRestoreRequest): string {
  return operatorCause(source.kind === "previous" ? "undo of a restore" : "restore", cause);
}

export function suspicionFor(ctx: StepContext, request: CommitRestoreRequest): Suspicion {
  return { term: TERM_NONE, leader: null, firstHand: true, cause: restoreCause(request), sinceMs: ctx.nowMs };
}

/** Moves the restore to another stage, which has its own time limit. */
export function enterStage(ctx: StepContext, restore: RestoreOperation, change: Partial<RestoreOperation>): void {
  ctx.set({ restore: { ...restore, ...change, sinceMs: ctx.nowMs } });
}

/** Stops pursuing the restore. The leader may have been fenced, so an election follows, which any node may win. */
export function abandonRestore(ctx: StepContext, restore: RestoreOperation, failure: string): void {
  if (restore.stage === "promoting") ctx.background({ kind: "cancel_promote_copy" });
  enterStage(ctx, restore, { stage: "electing", failure });
  ctx.logEvent("error", "restore_abandoned", `abandoning the restore: ${failure}`, { term: Number(restore.term) });
}

export function onPromoteCopyReport(ctx: StepContext, report: PromoteCopyReport): void {
  const { restore } = ctx.volatile;
  if (restore?.stage !== "promoting" || restore.op !== report.op) return;
  if (report.kind === "copy_promotion_failed")
    return abandonRestore(ctx, restore, `could not promote the data: ${report.reason}`);
  enterStage(ctx, restore, report.kind === "copy_promoted" ? { promoted: report } : {});
}

/** The cause of the election that follows a restore, also while elections are paused; null if none is due. */
export function electionAfterRestore(ctx: StepContext): Suspicion | null {
  const { restore, leading, following, suspicion } = ctx.volatile;
  if (restore?.stage !== "electing" || (restore.request.bootstrap && !restore.swapStarted)) return null;
  // The term in progress is left to the failure detector, which allows for the time that clones take.
  if ((leading?.term ?? TERM_NONE) >= restore.term) return null;
  if ((following?.term ?? TERM_NONE) >= restore.term && suspicion === null) return null;
  const cause = restore.failure === null ? restoreCause(restore.request) : `restore abandoned: ${restore.failure}`;
  return { term: restore.term - 1n, leader: null, firstHand: true, cause, sinceMs: restore.sinceMs };
}

/** Replies once an established leader's history shows the outcome, or on timeout. */
export function concludeRestore(ctx: StepContext): void {
  const { restore, stopping } = ctx.volatile;
  if (restore?.stage !== "electing") return;
  const { call, term, failure, swapStarted, request } = restore;
  const established = establishedLeader(ctx, term);
  if (swapStarted && established?.history.ancestors.some(({ timeline }) => timeline === term)) {
    const { leader, history } = established;
    const text = `restore complete: ${leader} leads term ${history.timeline} with the data of timeline ${term}`;
    ctx.logEvent("warn", "restore_established", text, { term: Number(term), leader });
    return reply(ctx, call, { kind: "done", leader, term: history.timeline, restoreTerm: term });
  }
  const isOver = stopping || hasPassed(ctx, restore.sinceMs, request.deadlineMs);
  if (established !== null || (!swapStarted && (isOver || request.bootstrap))) {
    const reason = failure ?? `${established?.leader} was elected with the data from before this request`;
    return reply(ctx, call, { kind: "failed", reason });
  }
  if (!isOver) return;
  const reason = stopping ? `${ctx.self} is shutting down` : (failure ?? "no leader is established yet");
  reply(ctx, call, { kind: "unknown", reason, nextStep: "check quorate status and quorate history" });
}

function establishedLeader(ctx: StepContext, minTerm: Term) {
  const { leading, following } = ctx.volatile;
  const known = knownLeader(ctx.state());
  if (known === null || known.term < minTerm || !hasActiveLeader(ctx.state())) return null;
  const history = leading?.stage === "established" ? leading.history : following?.ready?.history;
  return history?.timeline === known.term ? { leader: known.leader, history } : null;
}

function reply(ctx: StepContext, call: string, result: CommitRestoreResult): void {
  if (ctx.volatile.restore?.call === call) ctx.set({ restore: null });
  ctx.emit({ kind: "answer_restore", call, result });
}
