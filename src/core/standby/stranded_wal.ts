/**
 * Builds a clone without a leader, from a backup, the WAL archive and a witness
 * (design/elections.md#stranded-wal).
 *
 * Example: n1 has replayed 2:0/60. n2 began timeline 3 at 2:0/50, committed up to 3:0/90 with witness n3, and was
 * destroyed. n1 restores a backup beside its data, brings it to 3:0/90, swaps it in, and can then be elected.
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import { initialCopyProgress } from "../messages/postgres_facts.js";
import { whyKeep } from "../retention/rule.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { memberOf } from "../ruleset/ruleset.js";
import type { Clone } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";
import { recordDiscardedWal } from "../term/discarded_wal.js";
import { stopFollowing } from "../term/leadership.js";
import { reachableMembers } from "../view/membership.js";
import { isFresh } from "../view/peers.js";
import { previousDataToKeep } from "../view/restore.js";
import { standingOf } from "../view/standing.js";
import { contains, type History } from "../wal/history.js";
import { comparePositions, formatPosition, type Position, TERM_NONE } from "../wal/position.js";
import { failuresUnder, isCloneDue, recordCloneFailure } from "./clone_retry.js";
import { provesElection } from "./deferred_recovery.js";

/** Runs in every step. The node keeps voting with its old position until the swap. */
export function recoverStrandedWal(ctx: StepContext): void {
  const { clone, op } = ctx.postgres;
  const { leading, following, stopping, catchUp } = ctx.volatile;
  if (ctx.config.witness === true) return offerWal(ctx);
  if (ctx.config.hasBackups !== true || stopping || op?.what === "swap") return;
  const isIdle = op === null && leading === null && catchUp === null;
  if (clone?.witnessHistory === undefined) {
    if (clone === null && isIdle) considerRestore(ctx);
  } else if (leading !== null || following !== null) cancel(ctx);
  else if (isIdle && isPositionFinal(ctx)) swapIfReady(ctx, clone, clone.witnessHistory);
}

/** A witness serves WAL only after it has stopped replication, and no election asks it to for a node that cannot lead. */
function offerWal(ctx: StepContext): void {
  const { following, peers, blocked } = ctx.volatile;
  if (following === null || blocked?.code !== "needs_catch_up" || ctx.postgres.streaming) return;
  const leader = lookUp(peers, following.leader);
  const hasBackups = leader?.status?.archivedLsn !== undefined;
  const isWanted = reachableMembers(ctx.state()).some(({ rewindsFrom }) => rewindsFrom !== undefined);
  if (hasBackups && isWanted && !isFresh(ctx.state(), leader)) stopFollowing(ctx);
}

function considerRestore(ctx: StepContext): void {
  const { following, peers, blocked } = ctx.volatile;
  // Such a node holds no pre-vote of its own.
  const isPositionOnly = ctx.durable.rewindsFrom !== undefined;
  if (ctx.durable.pause.paused || (blocked?.code !== "needs_catch_up" && !isPositionOnly)) return;
  if (following !== null && isFresh(ctx.state(), lookUp(peers, following.leader))) return;
  const [witness] = reachableMembers(ctx.state())
    .filter((status) => status.voter && status.witness !== undefined)
    .sort((a, b) => comparePositions(b.position, a.position));
  if (witness?.history === undefined || (isPositionOnly && witness.blocked?.code !== "needs_catch_up")) return;
  const { node: leader, history } = witness;
  const term = history.timeline;
  if (!needsRestore(ctx, witness, history) || !isCloneDue(ctx, { leader, term })) return;
  if (following !== null) stopFollowing(ctx);
  if (!isPositionFinal(ctx)) return;
  const op = ctx.background({ kind: "clone", leader, term, fromWitness: true });
  const clone = { op, leader, source: leader, term, startedMs: ctx.nowMs, percent: 0, ready: null };
  ctx.setPostgres({ clone: { ...clone, witnessHistory: history }, cloneWait: null });
  const reason = `there is no leader, and this node cannot stream the newest WAL from witness ${leader}`;
  const attempt = failuresUnder(ctx, leader).length + 1;
  const work = { source: leader, attempt, reason, ...initialCopyProgress("waiting") };
  ctx.set({ rejoin: { term, method: "clone", ms: 0, percent: 0, work } });
  const data = { term: Number(term), source: leader, code: "stranded_wal" };
  ctx.logEvent("warn", "cloning", `restoring a backup beside the data directory: ${reason}`, data);
}

function needsRestore(ctx: StepContext, witness: NodeStatus, history: History): boolean {
  const own = votedPosition(ctx);
  const newest = effectiveRulesetsOf(witness.rulesets)?.newest;
  const member = newest && memberOf(newest, ctx.self);
  if (member?.eligible !== true || member.incarnation !== ctx.durable.incarnation) return false;
  if (!mayReplace(ctx, history, witness.position)) return false;
  if (own.timeline < history.timeline && !provesElection(ctx, witness, own)) return false;
  return ctx.postgres.data !== "present" || !contains(history, own) || own.lsn < (witness.witness?.from ?? own.lsn);
}

/** The conditions of a truncation that do not concern the files, and design/invariants.md#h7. */
function mayReplace(ctx: StepContext, history: History, position: Position): boolean {
  const { hadData, adopting, discardedCommits, restoreTerm = TERM_NONE } = ctx.durable;
  const { data, known } = ctx.postgres;
  const own = votedPosition(ctx);
  const expected = data === "rewind_incomplete" ? "position_only" : "voter";
  if (standingOf(ctx) !== expected || !hadData || adopting != null) return false;
  const isPreviousData = restoreTerm >= own.timeline || previousDataToKeep(ctx.state()) !== null;
  const committed = discardedCommits ?? known.committed;
  if (whyKeep({ kind: "wal_tail", history, committed, isPreviousData }) !== null) return false;
  return position.timeline === history.timeline && comparePositions(position, own) > 0;
}

function votedPosition({ durable, postgres }: StepContext): Position {
  return durable.rewindsFrom ?? postgres.position;
}

/** While recovery is deferred, a truncation may still make the restore unnecessary. */
function isPositionFinal({ postgres }: StepContext): boolean {
  return postgres.data !== "present" || (postgres.finalPosition !== null && postgres.tail.deferral === null);
}

function swapIfReady(ctx: StepContext, clone: Clone, history: History): void {
  const { ready, term } = clone;
  if (ready === null) return;
  if (ready.systemIdentifier !== ctx.durable.systemIdentifier || !mayReplace(ctx, history, ready.position)) {
    const text =
      `discarding the restored backup at WAL position ${formatPosition(ready.position)}: it cannot safely replace ` +
      `the data at ${formatPosition(votedPosition(ctx))}. The existing data directory is left unchanged.`;
    ctx.logEvent("warn", "clone_unfit", text, {});
    recordCloneFailure(ctx, clone);
    return cancel(ctx);
  }
  if (!contains(history, votedPosition(ctx))) recordDiscardedWal(ctx, ctx.durable.promotionStarted);
  ctx.operate({ kind: "swap", term, keepStale: true }, ctx.durable.promise.term);
  ctx.setPostgres({ finalPosition: null });
  ctx.set({ rejoin: null });
}

function cancel(ctx: StepContext): void {
  ctx.background({ kind: "cancel_clone" });
  ctx.setPostgres({ clone: null });
  ctx.set({ rejoin: null });
}
