/**
 * The candidate's side of a catch-up (design/elections.md#candidate-selection). Before its promotion, the
 * candidate streams the WAL that it is missing from a node that has the newest position. Both nodes have promised the
 * term to the same attempt and stopped replication.
 *
 * Example: witness n3 is at 2:0/60 and candidate n2 at 2:0/50. n2 streams from n3 up to exactly 2:0/60, stops
 * replication again, and replies.
 */

import { PENDING_CALLS_MAX } from "../limits.js";
import type { CatchUpRequest, RefusalCode, Sender } from "../messages/nodes.js";
import { sameAttempt } from "../messages/nodes.js";
import type { StepContext } from "../state/step_context.js";
import { closeBeforeCatchUp } from "../term/durable_reads.js";
import { finalPositionOf } from "../view/postgres.js";
import { mayCrossRestore } from "../view/restore.js";
import { mayElect, systemIdMismatch } from "../view/self.js";
import { restartReasonForRecruitment } from "../view/wal_end.js";
import { comparePositions, formatPosition } from "../wal/position.js";
import { refuse } from "./acceptor.js";

export function onCatchUp(ctx: StepContext, call: string, from: Sender, request: CatchUpRequest): void {
  const refused = checkCatchUpRequest(ctx, from, request);
  if (refused !== null) return refuseCalls(ctx, [call], refused.code, refused.reason);
  const { catchUp } = ctx.volatile;
  const isRepeated =
    catchUp?.request.source === request.source && comparePositions(catchUp.request.position, request.position) === 0;
  if (catchUp !== null && isRepeated) {
    // The oldest calls may have timed out. If only they learned of a failure, the next one would repeat the catch-up.
    const calls = [...catchUp.calls, call];
    refuseCalls(ctx, calls.slice(0, -PENDING_CALLS_MAX), "not_ready", `${ctx.self} is still catching up`);
    ctx.set({ catchUp: { ...catchUp, calls: calls.slice(-PENDING_CALLS_MAX) } });
    return;
  }
  refuseCalls(
    ctx,
    catchUp?.calls ?? [],
    "cannot_catch_up",
    `${ctx.self} received a newer request to catch up from ${request.source}`,
  );
  ctx.set({ catchUp: { request, calls: [call], op: null } });
}

function checkCatchUpRequest(
  ctx: StepContext,
  from: Sender,
  request: CatchUpRequest,
): { code: RefusalCode; reason: string } | null {
  const { promise, promotionStarted } = ctx.durable;
  const { following, postgres } = ctx.volatile;
  if (ctx.volatile.stopping) return { code: "stopping", reason: `${ctx.self} is shutting down` };
  const other = systemIdMismatch(ctx, from);
  if (other !== null) return { code: "foreign_cluster", reason: other };
  const promised = promise.term === request.term && sameAttempt(promise.attempt, request.attempt);
  if (!promised || from.node !== request.attempt.node) {
    const reason =
      `${ctx.self} has not promised term ${request.term} to this election attempt (its promise is for term ` +
      `${promise.term})`;
    return { code: "not_promised", reason };
  }
  if (promotionStarted >= request.term)
    return {
      code: "promotion_already_started",
      reason: `${ctx.self} already started a promotion in term ${request.term}`,
    };
  if (following !== null)
    return {
      code: "already_follows",
      reason: `${ctx.self} is following ${following.leader} in term ${following.term}`,
    };
  if (!mayElect(ctx)) return { code: "non_voter", reason: `${ctx.self} cannot vote` };
  if (postgres.data !== "present")
    return { code: "cannot_catch_up", reason: `${ctx.self} has no data and must be cloned` };
  return null;
}

/** Abandons the catch-up if this node has promised a higher term, follows a leader, leads or is shutting down. */
export function abandonStaleCatchUp(ctx: StepContext): void {
  const { catchUp, following, leading, stopping } = ctx.volatile;
  if (catchUp === null) return;
  const { promise } = ctx.durable;
  const { request, calls } = catchUp;
  const isPromised = promise.term === request.term && sameAttempt(promise.attempt, request.attempt);
  if (isPromised && following === null && leading === null && !stopping) return;
  ctx.set({ catchUp: null });
  refuseCalls(ctx, calls, "stale_term", `${ctx.self} has since promised or joined term ${promise.term}`);
}

/** Starts the catch-up once replication has stopped before the target position, and cancels an abandoned one. */
export function advanceCatchUp(ctx: StepContext): void {
  const { catchUp, postgres } = ctx.volatile;
  if (postgres.op?.what === "catch_up" && postgres.op.id !== catchUp?.op) {
    ctx.background({ kind: "cancel_catch_up" });
    ctx.setPostgres({ op: { ...postgres.op, what: "catch_up_cancelled" } });
    return;
  }
  if (catchUp === null || catchUp.op !== null || postgres.op !== null || postgres.finalPosition === null) return;
  if (postgres.finalPosition.replayLsn !== null) return;
  const { source, position, term } = catchUp.request;
  if (comparePositions(postgres.finalPosition.position, position) >= 0) return;
  if (mayCrossRestore(ctx, postgres.finalPosition.position, position)) {
    ctx.set({ catchUp: null });
    return refuseCalls(ctx, catchUp.calls, "cannot_catch_up", `the data of ${ctx.self} predates a restore`);
  }
  // The standby manager must restart PostgreSQL first.
  if (restartReasonForRecruitment(ctx) !== null) return;
  if (closeBeforeCatchUp(ctx)) return;
  const op = ctx.operate({ kind: "catch_up", source, term, position }, term);
  ctx.set({ catchUp: { ...catchUp, op } });
  ctx.setPostgres({ finalPosition: null });
  ctx.logEvent(
    "info",
    "catching_up",
    `catching up: streaming WAL from ${source} up to ${formatPosition(position)}, so that this node can be promoted`,
    {
      term: Number(term),
      source,
    },
  );
}

/** Replies once replication has stopped. The catch-up succeeds only at exactly the requested position. */
export function replyToCatchUp(ctx: StepContext): void {
  const { catchUp, postgres } = ctx.volatile;
  if (catchUp === null || postgres.op !== null) return;
  const { request, calls, op } = catchUp;
  const local = finalPositionOf(ctx);
  if (local === null) {
    // Before the operation, the standby manager is still stopping replication. After it, a missing position means
    // failure.
    if (op === null) return;
    ctx.set({ catchUp: null });
    return refuseCalls(ctx, calls, "cannot_catch_up", postgres.fault ?? `${ctx.self} could not catch up`);
  }
  ctx.set({ catchUp: null });
  if (comparePositions(local.position, request.position) !== 0) {
    const mismatch = `${ctx.self} is at WAL position ${formatPosition(local.position)}, expected ${formatPosition(request.position)}`;
    return refuseCalls(ctx, calls, "position_moved", mismatch);
  }
  for (const call of calls) ctx.emit({ kind: "answer_catch_up", call, result: { ok: true } });
  ctx.logEvent(
    "info",
    "caught_up",
    `leader election: caught up with ${request.source} at WAL position ${formatPosition(local.position)}`,
    {
      term: Number(request.term),
      source: request.source,
    },
  );
}

function refuseCalls(ctx: StepContext, calls: readonly string[], code: RefusalCode, reason: string): void {
  for (const call of calls) ctx.emit({ kind: "answer_catch_up", call, result: refuse(ctx, code, reason) });
}
