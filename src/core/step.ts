/**
 * The output of `step(state, event)`, which returns the next state and its effects.
 *
 * The five state machines (acceptor, detector, coordinator, leader and standby manager) never call each other. They
 * share the state, and `step` runs them in a fixed order. `step` is pure: it reads no clock, never waits and executes
 * no effect. The main loop first writes `persist` to disk, and then executes `after`.
 */

import { answerPending, heedGivenUp, onFollow, onPromote, onRecruit } from "./acceptor/acceptor.js";
import { advanceCatchUp, answerCatchUp, dropCatchUp, onCatchUp } from "./acceptor/catch_up.js";
import { settleCopy } from "./acceptor/copied.js";
import { onPromiseRemembered, regainVote } from "./acceptor/restored.js";
import { onCatchUpResult } from "./coordinator/catching_up.js";
import { coordinate } from "./coordinator/coordinator.js";
import { onPromoteResult } from "./coordinator/promoting.js";
import { onRecruitResult } from "./coordinator/recruiting.js";
import { detect, noteLeader, wasHeldUp } from "./detector/detector.js";
import { hearPeer, losePeer, noteMembership, rememberCluster, rememberMoves } from "./detector/peers.js";
import { checkInvariants } from "./invariants/invariants.js";
import { keep } from "./keeper/keeper.js";
import { noteServed, noteStream, onReport } from "./keeper/reports.js";
import { onCancelOrder } from "./leader/change/cancel.js";
import { onChangeRules } from "./leader/change/cohort.js";
import { callFollowers, onFollowResult, sendFollow } from "./leader/follow_calls.js";
import {
  advanceLeader,
  establish,
  onCheckpointed,
  onObserved,
  onPromoted,
  onRecordsSeen,
  onRecordWritten,
  watchMembers,
} from "./leader/leader.js";
import { keepLease, keepLeaseWithoutChange, leaveIfLeftOut } from "./leader/lease.js";
import { leaveIfUnhealthy, onAnswered, onProbed, onUnanswered, watchProbes, watchProgress } from "./leader/progress.js";
import { onFollowersSet } from "./leader/slots.js";
import { withEntry } from "./look_up.js";
import type { Effect } from "./messages/effects.js";
import type { Event, Stamp } from "./messages/events.js";
import type { NodeStatus } from "./messages/nodes.js";
import type { PostgresReport } from "./messages/postgres.js";
import type { ProbeReport } from "./messages/probes.js";
import { observePace } from "./observe_pace.js";
import { onAdopt } from "./orders/adopt.js";
import { concludeLeaderTransfer, onFailover } from "./orders/failover.js";
import { hearPause, onSetPause } from "./orders/pause.js";
import { advanceRestart, onFlushed, onRestart } from "./orders/restart.js";
import { handOver, leaveFullDisk, onLook, onSwitchover } from "./orders/switchover.js";
import { compact, inForce } from "./ruleset/in_force.js";
import type { NodeId, RulesetRecord } from "./ruleset/ruleset.js";
import { onFound } from "./sidecar_restart/adopt.js";
import { onLeave, watchLeaving } from "./sidecar_restart/leave.js";
import type { Durable } from "./state/durable.js";
import type { State } from "./state/state.js";
import { StepContext } from "./state/step_context.js";
import { noteConfigured } from "./status/configured.js";
import { publishIfChanged } from "./status/publish.js";
import { exchangeLease } from "./term/lease_limits.js";
import { stepDown } from "./term/office.js";
import { isProvenMember } from "./view/membership.js";
import { currentPosition } from "./view/postgres.js";

export interface Output {
  /** Must be on disk before anything in `after` runs, and before the next event. */
  readonly persist: Durable | null;
  readonly after: readonly Effect[];
}

/** The order matters: each function sees the changes that the earlier ones made in this step. */
const CALLS: readonly ((ctx: StepContext) => void)[] = [
  // Update this node's vote and membership after the event.
  regainVote,
  settleCopy,
  noteMembership,
  // Check whether this leader may continue, and whether an election is needed. A ruleset change is rolled back before
  // the lease is checked, because the lease may still hold under the old ruleset alone.
  keepLeaseWithoutChange,
  keepLease,
  watchLeaving,
  watchProbes,
  leaveIfUnhealthy,
  watchProgress,
  establish,
  leaveIfLeftOut,
  noteLeader,
  detect,
  // Run elections. A leader that steps down for a switchover starts its successor's election in the same step.
  leaveFullDisk,
  handOver,
  coordinate,
  watchMembers,
  // Start operations. PostgreSQL runs one at a time, so the first function that needs one gets it.
  callFollowers,
  advanceLeader,
  dropCatchUp,
  advanceRestart,
  advanceCatchUp,
  keep,
  // Reply to pending calls. A position is final only if no operation was started above.
  answerCatchUp,
  answerPending,
  concludeLeaderTransfer,
  // Publish the status last, so that it reflects the whole step.
  observePace,
  noteConfigured,
  publishIfChanged,
];

export function step(before: State, event: Event, stamp: Stamp): { readonly state: State; readonly output: Output } {
  const ctx = new StepContext(before);
  const nowMs = Math.max(stamp.nowMs, before.volatile.nowMs);
  const last = before.volatile.heardMs;
  const heardMs = event.kind === "peer_status" ? withEntry(last, event.peer, nowMs) : last;
  ctx.set({ nowMs, jitter: stamp.jitter, heardMs });
  route(ctx, event);
  for (const call of CALLS) call(ctx);
  const { durable, after } = ctx;
  const state = ctx.state();
  checkInvariants(before, state);
  return { state, output: { persist: durable === before.durable ? null : durable, after } };
}

function route(ctx: StepContext, event: Event): void {
  switch (event.kind) {
    case "tick":
      if (event.lateMs !== undefined) wasHeldUp(ctx, event.lateMs);
      return;
    case "found":
      return onFound(ctx, event.postgres);
    case "peer_status":
      return heed(ctx, event.peer, event.status);
    case "peer_lost":
      return losePeer(ctx, event.peer, event.reason);
    case "recruit":
      if (event.request.seen !== null && isProvenMember(ctx.state(), event.from))
        onPromiseRemembered(ctx, event.from.node, event.request.seen);
      return onRecruit(ctx, event.call, event.from, event.request);
    case "promote":
      return onPromote(ctx, event.call, event.from, event.request);
    case "follow":
      return onFollow(ctx, event.call, event.from, event.request);
    case "catch_up":
      return onCatchUp(ctx, event.call, event.from, event.request);
    case "catch_up_result":
      return onCatchUpResult(ctx, event.peer, event.request, event.result);
    case "recruit_result":
      if (event.result.ok === true && isProvenMember(ctx.state(), { ...event.result.answer, node: event.peer }))
        for (const seen of event.result.answer.seen) onPromiseRemembered(ctx, event.peer, seen);
      return onRecruitResult(ctx, event.peer, event.request, event.result);
    case "promote_result":
      return onPromoteResult(ctx, event.peer, event.request, event.result);
    case "follow_result":
      return onFollowResult(ctx, event.peer, event.result);
    case "postgres":
      return onPostgres(ctx, event.report);
    case "switchover":
      return onSwitchover(ctx, event.call, event.request);
    case "failover":
      return onFailover(ctx, event.call, event.request);
    case "adopt":
      return onAdopt(ctx, event.call, event.request);
    case "restart":
      return onRestart(ctx, event.call, event.request);
    case "set_pause":
      return onSetPause(ctx, event.call, event.paused);
    case "change_rules":
      return onChangeRules(ctx, event.call, event.request);
    case "cancel_order":
      return onCancelOrder(ctx, event.call, event.request);
    case "poolers":
      return ctx.set({ poolers: event.poolers });
    case "shutdown":
      ctx.set({ stopping: true, following: null, pending: null });
      stepDown(ctx, "stopping", "the sidecar is shutting down");
      ctx.note("info", "stopping", "shutting down: fencing PostgreSQL", {});
      return;
    case "leave":
      return onLeave(ctx, event.backWithinMs);
  }
}

/** Processes a peer's status. A repeated status has no effect unless this node's state has changed. */
function heed(ctx: StepContext, peer: NodeId, status: NodeStatus): void {
  hearPeer(ctx, peer, status);
  // Accepted even from an unknown node: any report of existing data must prevent a second bootstrap.
  rememberCluster(ctx, status);
  if (isProvenMember(ctx.state(), status)) {
    hearPause(ctx, status);
    heedGivenUp(ctx, status);
    rememberMoves(ctx, status);
    for (const seen of status.seen) onPromiseRemembered(ctx, peer, seen);
  }
  exchangeLease(ctx, peer, status);
}

const ENDS_NO_OPERATION: ReadonlySet<string> = new Set<PostgresReport["kind"]>([
  ...(["clone_progress", "cloned", "rewind_progress", "checkpointed"] as const),
]);

/** A report completes its operation. A report from an older operation is stale and ignored. */
function onPostgres(ctx: StepContext, report: PostgresReport | ProbeReport): void {
  if (report.kind === "observed") {
    const { observation } = report;
    const stands = ctx.postgres.finalPosition !== null;
    const streaming = ctx.postgres.receiver !== null && observation.streaming;
    noteStream(ctx, streaming);
    if (observation.cannotWrite === true) noteServed(ctx);
    ctx.setPostgres({
      flushLsn: observation.flushLsn,
      replayLsn: observation.replayLsn,
      walFrom: observation.walFrom ?? null,
      postmasterPid: observation.postmasterPid,
      streaming: stands ? false : streaming,
      receiverBusy: streaming && observation.receiverBusy,
    });
    // Keep an estimate while WAL arrives, so that the status shows the approximate position if PostgreSQL crashes.
    if (!stands) ctx.setPostgres({ position: currentPosition(ctx.state()) });
    knowRulesets(ctx, observation.rulesets);
    noteRejoined(ctx);
    onAnswered(ctx);
    onObserved(ctx, observation);
    return onLook(ctx, observation);
  }
  if ("op" in report && !ENDS_NO_OPERATION.has(report.kind)) {
    const current = ctx.postgres.op;
    const own = current !== null && current.id === report.op;
    // `failures` counts consecutive failures, so a success resets it.
    if (own) ctx.setPostgres(report.kind === "failed" ? { op: null } : { op: null, failures: 0, fault: null });
    else if (!(report.kind === "failed" && ctx.postgres.clone?.op === report.op)) return;
  }
  switch (report.kind) {
    case "promoted":
      return onPromoted(ctx, report.history, report.systemIdentifier);
    case "record_written":
      return onRecordWritten(ctx, report.lsn);
    case "checkpointed":
      onFlushed(ctx, report.op);
      return onCheckpointed(ctx, report.op);
    case "records_seen":
      return onRecordsSeen(ctx, report.records);
    case "unanswered":
      return onUnanswered(ctx, report.ms);
    case "probed":
      return onProbed(ctx, report);
    case "followers_set":
      return onFollowersSet(ctx);
    case "passwords_changed":
      // Passwords are sent with `Follow`. Streaming followers need them too, or their next connection would be
      // rejected.
      return sendFollow(ctx, true);
    default:
      return onReport(ctx, report);
  }
}

/** Stores the rulesets that a follower has replayed. A leader does not need this, because it wrote them. */
function knowRulesets(ctx: StepContext, replayed: readonly RulesetRecord[] | null): void {
  if (replayed === null || ctx.volatile.leading !== null || ctx.postgres.finalPosition !== null) return;
  if (inForce(replayed) === undefined) return;
  ctx.setPostgres({ rulesets: compact(replayed) });
  // An adopted standby has received the first ruleset, which completes its adoption.
  if (ctx.durable.adopting != null) ctx.promise({ adopting: null });
}

/** Records how long this follower took from `Follow` to streaming, and by which method. */
function noteRejoined(ctx: StepContext): void {
  const { following, rejoin, postgres } = ctx.volatile;
  if (following === null || !postgres.streaming) return;
  if (rejoin !== null && rejoin.term === following.term && rejoin.percent === null) return;
  const method = rejoin?.term === following.term ? rejoin.method : "stream";
  ctx.set({
    rejoin: { term: following.term, method, ms: Math.round(ctx.nowMs - following.sinceMs), percent: null, work: null },
  });
  ctx.note("info", "streaming", `streaming from ${following.leader} in term ${following.term}`, {
    term: Number(following.term),
    method,
  });
}
