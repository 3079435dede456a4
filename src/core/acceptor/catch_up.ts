/**
 * The candidate's side of catching up (docs/development/protocol.md#candidate-selection): the newest log is on a node that may not lead, so this
 * candidate first streams the WAL that it lacks from there. Both nodes have promised the term to the same attempt, and
 * both stand still. The candidate moves to exactly the position asked for, stands still again, and answers.
 */

import { PENDING_CALLS_MAX } from "../limits.js";
import { comparePositions, formatPosition } from "../log/position.js";
import type { CatchUpRequest, RefusalCode, Sender } from "../messages/nodes.js";
import { sameAttempt } from "../messages/nodes.js";
import type { StepContext } from "../state/step_context.js";
import { whyNotRecruited } from "../view/end_of_log.js";
import { finalPositionOf } from "../view/postgres.js";
import { hasVote, otherSystemId } from "../view/self.js";
import { refuse } from "./acceptor.js";

export function onCatchUp(ctx: StepContext, call: string, from: Sender, request: CatchUpRequest): void {
  const refused = refusal(ctx, from, request);
  if (refused !== null) return reply(ctx, [call], refused.code, refused.reason);
  const { catchUp } = ctx.volatile;
  const same =
    catchUp?.request.source === request.source && comparePositions(catchUp.request.position, request.position) === 0;
  if (catchUp !== null && same) {
    if (catchUp.calls.length >= PENDING_CALLS_MAX)
      return reply(ctx, [call], "not_ready", `${ctx.self} already has ${catchUp.calls.length} calls waiting`);
    ctx.set({ catchUp: { ...catchUp, calls: [...catchUp.calls, call] } });
    return;
  }
  reply(
    ctx,
    catchUp?.calls ?? [],
    "cannot_catch_up",
    `${ctx.self} was asked to catch up from ${request.source} instead`,
  );
  ctx.set({ catchUp: { request, calls: [call], op: null } });
}

function refusal(
  ctx: StepContext,
  from: Sender,
  request: CatchUpRequest,
): { code: RefusalCode; reason: string } | null {
  const { promise, promotionStarted } = ctx.durable;
  const { following, postgres } = ctx.volatile;
  if (ctx.volatile.stopping) return { code: "stopping", reason: `${ctx.self} is being stopped` };
  const other = otherSystemId(ctx, from);
  if (other !== null) return { code: "foreign_cluster", reason: other };
  const promised = promise.term === request.term && sameAttempt(promise.attempt, request.attempt);
  if (!promised || from.node !== request.attempt.node) {
    const reason = `${ctx.self} has promised term ${promise.term}, not term ${request.term} to this attempt`;
    return { code: "not_promised", reason };
  }
  if (promotionStarted >= request.term)
    return { code: "promotion_already_started", reason: `${ctx.self} began a promotion under term ${request.term}` };
  if (following !== null)
    return { code: "already_follows", reason: `${ctx.self} follows ${following.leader} under term ${following.term}` };
  if (!hasVote(ctx)) return { code: "non_voter", reason: `${ctx.self} has no vote` };
  if (postgres.data !== "present")
    return { code: "cannot_catch_up", reason: `${ctx.self} has no data: only a clone would help` };
  return null;
}

/** Ends the catch-up if its attempt has lost: this node promised a higher term, has a leader, leads, or stops. */
export function dropCatchUp(ctx: StepContext): void {
  const { catchUp, following, leading, stopping } = ctx.volatile;
  if (catchUp === null) return;
  const { promise } = ctx.durable;
  const { request, calls } = catchUp;
  const holds = promise.term === request.term && sameAttempt(promise.attempt, request.attempt);
  if (holds && following === null && leading === null && !stopping) return;
  ctx.set({ catchUp: null });
  reply(ctx, calls, "stale_term", `${ctx.self} has promised term ${promise.term} meanwhile, or takes part in it`);
}

/** Starts the catch-up once this node stands still below the position, and cancels one that was dropped. */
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
  // The keeper starts Postgres again first.
  if (whyNotRecruited(ctx) !== null) return;
  const op = ctx.operate({ kind: "catch_up", source, term, position }, term);
  ctx.set({ catchUp: { ...catchUp, op } });
  ctx.setPostgres({ finalPosition: null });
  ctx.note("info", "catching_up", `takes the log from ${source} up to ${formatPosition(position)}`, {
    term: Number(term),
    source,
  });
}

/** Answers once this node stands still: yes at exactly the position asked for, no anywhere else. */
export function answerCatchUp(ctx: StepContext): void {
  const { catchUp, postgres } = ctx.volatile;
  if (catchUp === null || postgres.op !== null) return;
  const { request, calls, op } = catchUp;
  const held = finalPositionOf(ctx);
  if (held === null) {
    // Without an operation yet, the keeper is still stopping replication. After an operation, the catch-up has failed.
    if (op === null) return;
    ctx.set({ catchUp: null });
    return reply(ctx, calls, "cannot_catch_up", postgres.fault ?? `${ctx.self} could not catch up`);
  }
  ctx.set({ catchUp: null });
  if (comparePositions(held.position, request.position) !== 0) {
    const stands = `${ctx.self} stands at ${formatPosition(held.position)}, not at ${formatPosition(request.position)}`;
    return reply(ctx, calls, "position_moved", stands);
  }
  for (const call of calls) ctx.emit({ kind: "answer_catch_up", call, result: { ok: true } });
  ctx.note("info", "caught_up", `holds the log of ${request.source} up to ${formatPosition(held.position)}`, {
    term: Number(request.term),
    source: request.source,
  });
}

function reply(ctx: StepContext, calls: readonly string[], code: RefusalCode, reason: string): void {
  for (const call of calls) ctx.emit({ kind: "answer_catch_up", call, result: refuse(ctx, code, reason) });
}
