/**
 * Keeps a former primary stopped until it has a later timeline history, or until an election needs it
 * (design/rejoining.md#deferred-recovery). Crash recovery would write its last records to the data files,
 * after which only a rewind or a clone could discard them.
 */

import type { NodeStatus } from "../messages/nodes.js";
import type { ServerReport } from "../messages/postgres.js";
import type { TailObstacle } from "../messages/wal_tail.js";
import { deferralLimitMs, mayBeReplaced, shouldServeTail } from "../proposal/recovery_need.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { hasPassed } from "../state/clock.js";
import type { StepContext } from "../state/step_context.js";
import type { Deferral } from "../state/wal_tail.js";
import { applyDelayMsOf } from "../view/apply_delay.js";
import { reachableMembers } from "../view/membership.js";
import { mayStream } from "../view/restore.js";
import { hasVote } from "../view/self.js";
import { isBeforeTruncation, recoveryDeferred, WITHOUT_SQL } from "../view/without_sql.js";
import { contains, type History } from "../wal/history.js";
import { LSN_ZERO } from "../wal/lsn.js";
import { comparePositions, formatPosition, type Position, TERM_NONE } from "../wal/position.js";
import { advanceTruncation, endDeferral, updateTail } from "./truncation.js";

const DISABLED: TailObstacle = { code: "disabled", detail: "rejoin.truncate is off" };
const REPLAYED: TailObstacle = { code: "replayed", detail: "PostgreSQL has replayed that WAL" };
const NOT_A_VOTER: TailObstacle = { code: "not_a_voter", detail: "this node was removed, copied or has lost WAL" };
const NEEDED: TailObstacle = {
  code: "needed_for_election",
  detail: "PostgreSQL has replayed that WAL, because an election could have needed this node",
};

/** Runs in every step, also while this node leads or an operation is running. */
export function trackTail(ctx: StepContext): void {
  if (ctx.config.truncatesWal === undefined) return;
  const { leading, postgres } = ctx.volatile;
  const { replayed } = postgres.tail;
  if (leading !== null && replayed !== null) updateTail(ctx, { replayed: null });
  if (postgres.streaming && replayed?.code !== REPLAYED.code) updateTail(ctx, { replayed: REPLAYED });
  const { truncatedAt } = ctx.durable;
  const flushedTimeline = postgres.known.flushed?.timeline ?? TERM_NONE;
  if (truncatedAt !== undefined && flushedTimeline > truncatedAt.timeline && !isBeforeTruncation(ctx))
    ctx.persist({ truncatedAt: undefined });
}

/** Called when replication is stopped, which starts PostgreSQL unless its recovery is deferred. */
export function deferralOption(ctx: StepContext): { defersRecovery?: true; flushed?: Position | null } {
  if (ctx.config.truncatesWal === undefined || ctx.postgres.tail.replayed !== null) return {};
  const obstacle = whyNotDefer(ctx);
  if (obstacle === null) return { defersRecovery: true, flushed: ctx.postgres.known.flushed };
  updateTail(ctx, { replayed: obstacle, deferral: null });
  return {};
}

function whyNotDefer(ctx: StepContext): TailObstacle | null {
  const { hadData, adopting, promotionStarted } = ctx.durable;
  const state = ctx.state();
  if (ctx.config.truncatesWal !== true) return DISABLED;
  if (!hadData || adopting != null || promotionStarted === TERM_NONE || applyDelayMsOf(state) > 0) return REPLAYED;
  // The data files of a node that has lost WAL may have changes that no remaining record names.
  if (!hasVote(state) || ctx.durable.lostWal !== undefined) return NOT_A_VOTER;
  const isRestoring = ctx.volatile.pending?.term === (ctx.durable.restoreTerm ?? TERM_NONE);
  return mayBeReplaced(state) && !isRestoring ? null : NEEDED;
}

/** Called with each final position. */
export function recordDeferral(ctx: StepContext, report: Extract<ServerReport, { kind: "revoked" | "caught_up" }>) {
  const { deferral: before, replayed } = ctx.postgres.tail;
  if (ctx.config.truncatesWal === undefined) return;
  if (report.deferredRecovery === undefined)
    return updateTail(ctx, { deferral: null, replayed: replayed ?? report.tailObstacle ?? REPLAYED });
  const isRecoveryLong = report.deferredRecovery === "long";
  const servesWal = report.walFrom !== report.position.lsn;
  const { oldestLsn = LSN_ZERO } = report;
  updateTail(ctx, { deferral: { isRecoveryLong, servesWal, oldestLsn, neededSinceMs: null, checked: null } });
  ctx.setPostgres({ process: "stopped", flushLsn: report.position.lsn, replayLsn: null, postmasterPid: null });
  if (before === null)
    ctx.logEvent("info", "recovery_deferred", recoveryDeferred(ctx.self).text, {
      position: formatPosition(report.position),
    });
}

/** Returns what the standby manager does next; null if recovery is not deferred, or no longer. */
export function advanceDeferral(ctx: StepContext): "wait" | "serve" | "follow" | null {
  const { tail, finalPosition, position } = ctx.postgres;
  const { deferral } = tail;
  if (deferral === null || finalPosition === null) return null;
  const obstacle = whyNotDefer(ctx);
  const leaders = ctx.volatile.following?.ready?.history;
  const history = leaders ?? laterHistory(ctx);
  if (obstacle !== null) endDeferral(ctx, obstacle);
  else if (history === undefined && shouldServeTail(ctx.state())) return "serve";
  else if (history === undefined) awaitHistory(ctx, deferral);
  else if (!contains(history, position)) advanceTruncation(ctx, deferral, history);
  else if (leaders !== undefined && mayStream(ctx, position, leaders)) return "follow";
  else endDeferral(ctx, REPLAYED);
  return ctx.postgres.tail.deferral === null ? null : "wait";
}

/** `follow` starts PostgreSQL, and the interim receiver acknowledges commits during its recovery. */
export function beginRecovery(ctx: StepContext): void {
  if (ctx.postgres.tail.deferral === null) return;
  updateTail(ctx, { deferral: null, replayed: REPLAYED });
  ctx.setPostgres({ process: "running", listener: "on" });
  ctx.logEvent("info", "crash_recovery", WITHOUT_SQL.recovering.text, {});
}

function awaitHistory(ctx: StepContext, deferral: Deferral): void {
  if (ctx.volatile.restart?.force === true) return endDeferral(ctx, REPLAYED);
  if (ctx.volatile.notMember && ctx.volatile.following === null) return endDeferral(ctx, NOT_A_VOTER);
  const limitMs = deferralLimitMs(ctx.state());
  const neededSinceMs = limitMs === null ? null : (deferral.neededSinceMs ?? ctx.nowMs);
  if (neededSinceMs !== null && hasPassed(ctx, neededSinceMs, limitMs ?? 0)) endDeferral(ctx, NEEDED);
  else if (neededSinceMs !== deferral.neededSinceMs) updateTail(ctx, { deferral: { ...deferral, neededSinceMs } });
}

/**
 * The history of the member with the newest WAL, such as a witness whose leader is lost. The leader that this node
 * follows takes precedence, even before its history has arrived.
 */
function laterHistory(ctx: StepContext): History | undefined {
  if (ctx.volatile.following !== null) return undefined;
  const [newest] = reachableMembers(ctx.state()).sort((a, b) => comparePositions(b.position, a.position));
  return newest !== undefined && provesElection(ctx, newest, ctx.postgres.position) ? newest.history : undefined;
}

/**
 * A timeline alone does not prove that it began after all acknowledged commits, since a forced removal creates one too.
 * A ruleset of a later term does: if it force-removed this node, the same status has ended this node's vote.
 */
export function provesElection(ctx: StepContext, status: NodeStatus, { timeline }: Position): boolean {
  const { rulesets, systemIdentifier, restoreTerm = TERM_NONE } = status;
  const rulesetTerm = effectiveRulesetsOf(rulesets)?.newestNumber.term ?? TERM_NONE;
  return rulesetTerm > timeline && restoreTerm < timeline && systemIdentifier === ctx.durable.systemIdentifier;
}
