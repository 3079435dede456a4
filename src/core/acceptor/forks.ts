/**
 * Keeps a node whose WAL a forced promotion has left behind out of the surviving history
 * (design/regions.md#forks). Streaming would mix two histories, and a rewind or clone would destroy what may
 * be the only copy of acknowledged commits.
 */

import { withHint } from "../failure.js";
import { DIVERGENCE_KINDS, type Divergence, type Removal } from "../messages/forks.js";
import type { FollowRequest, NodeStatus, Sender } from "../messages/nodes.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { classifyWal, divergenceProblem, includesNode, lacksRemoval, removalIn } from "../view/forks.js";
import { mayLeadTerm } from "../view/membership.js";
import { currentPosition } from "../view/postgres.js";
import { systemIdMismatch } from "../view/self.js";
import { conflictingTimeline } from "../wal/history.js";
import { formatPosition, isEmptyPosition } from "../wal/position.js";
import { cancelClone, failPendingRecruits, onFollow, refuse } from "./acceptor.js";

/** Must precede `handleForceRemoval`, which ends the term that this node leads or follows. */
export function onReportedRemoval(ctx: StepContext, status: NodeStatus): void {
  if (systemIdMismatch(ctx, status) === null)
    receiveRemoval(ctx, removalIn(status.rulesets, status.branchPoint ?? null));
}

/** `Follow` repeats the removal, because it can arrive before the first status of its sender. */
export function onFollowAfterRemoval(ctx: StepContext, call: string, from: Sender, request: FollowRequest): void {
  const { removal } = request;
  if (removal === undefined || systemIdMismatch(ctx, from) !== null) return onFollow(ctx, call, from, request);
  // `onFollow` refuses any other sender.
  if (mayLeadTerm(ctx.state(), from, request.term)) receiveRemoval(ctx, removal);
  const isUnchecked = ctx.durable.forceRemoved !== true && needsCheck(ctx, removal);
  const isUnread = ctx.durable.hadData && ctx.postgres.data === "present" && isEmptyPosition(ctx.postgres.position);
  if (isUnchecked && isUnread) {
    const reason = `${ctx.self} has not compared its WAL with the forced promotion in term ${removal.term} yet`;
    return ctx.emit({ kind: "answer_follow", call, result: refuse(ctx, "not_ready", reason) });
  }
  onFollow(ctx, call, from, request);
  const { following } = ctx.volatile;
  // From here on, this node's timelines are those of the surviving history, however late it replays their rulesets.
  if (isUnchecked && following?.leader === request.leader && following.term === request.term)
    ctx.persist({ divergence: { kind: "contained", term: removal.term, branchPoint: removal.branchPoint } });
}

function needsCheck({ durable, postgres, self }: StepContext, { term, removed, remaining }: Removal): boolean {
  if (durable.forceRemoved !== true && durable.divergence !== undefined && durable.divergence.term >= term)
    return false;
  const rules = effectiveRulesetsOf(postgres.rulesets);
  return !includesNode(remaining, self, durable.incarnation) && lacksRemoval(rules, removed);
}

function receiveRemoval(ctx: StepContext, removal: Removal | null): void {
  if (removal === null || !needsCheck(ctx, removal)) return;
  const known = ctx.volatile.reportedRemoval;
  const addsBranchPoint = known?.term === removal.term && known.branchPoint === null && removal.branchPoint !== null;
  if (known === null || removal.term > known.term || addsBranchPoint) ctx.set({ reportedRemoval: removal });
  checkOwnWal(ctx);
}

/** Also runs after every event, because the position is unknown until PostgreSQL has started. */
export function checkOwnWal(ctx: StepContext): void {
  const divergence = divergenceFromRemoval(ctx) ?? divergenceFromLeader(ctx);
  if (divergence === null) return;
  const { durable } = ctx;
  const isRemoved = durable.forceRemoved === true;
  if (divergence.kind === "contained" && !isRemoved) return;
  const before = isRemoved ? durable.divergence : undefined;
  if (before !== undefined && !addsEvidence(divergence, before)) return;
  const position = currentPosition(ctx.state());
  ctx.persist({ divergence });
  const problem = divergenceProblem("this node", position, divergence);
  if (problem === null) return;
  const data = { code: divergence.kind, term: Number(divergence.term), position: formatPosition(position) };
  if (before?.kind !== divergence.kind) ctx.logEvent("error", "wal_kept", withHint(problem.text, problem.next), data);
  if (isRemoved) return;
  failPendingRecruits(ctx, "non_voter", problem.text);
  cancelClone(ctx);
  stepDown(ctx, "force_removed", problem.text);
  ctx.set({ following: null });
  ctx.persist({ forceRemoved: true });
  const text = "this node will not lead, vote or follow again, and its data is left unchanged";
  ctx.logEvent("error", "given_up", text, {});
}

function addsEvidence(now: Divergence, before: Divergence): boolean {
  const severity = DIVERGENCE_KINDS.indexOf(now.kind) - DIVERGENCE_KINDS.indexOf(before.kind);
  return severity > 0 || (severity === 0 && before.branchPoint === null && now.branchPoint !== null);
}

function divergenceFromRemoval(ctx: StepContext): Divergence | null {
  const { reportedRemoval: removal, leading, following, postgres } = ctx.volatile;
  if (removal === null || !needsCheck(ctx, removal)) return null;
  const { incarnation, promise } = ctx.durable;
  const isRemoved = (node: string | undefined) => removal.removed.some(({ id }) => id === node);
  const position = currentPosition(ctx.state());
  const followedRemoved = promise.term >= position.timeline && isRemoved(promise.attempt?.node);
  const wal = { node: ctx.self, incarnation, position, rulesets: postgres.rulesets };
  const kind = classifyWal(wal, removal, followedRemoved);
  const hasLeader =
    leading?.stage === "established" || (kind === "discarded" && postgres.streaming && isRemoved(following?.leader));
  const { term, branchPoint } = removal;
  if (kind !== "forked" && hasLeader) return { kind: "served", term, branchPoint };
  return kind === null ? null : { kind, term, branchPoint };
}

/** The history files differ in a timeline that both have. This needs no record of a removal. */
function divergenceFromLeader({ volatile: { following, postgres } }: StepContext): Divergence | null {
  const own = postgres.rejoinOptions?.history;
  if (own === undefined || following?.ready == null || postgres.finalPosition === null) return null;
  // Data without a ruleset counts as empty.
  if (own.timeline !== postgres.finalPosition.position.timeline) return null;
  const term = conflictingTimeline(own, following.ready.history);
  return term === null ? null : { kind: "forked", term, branchPoint: null };
}
