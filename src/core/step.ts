/**
 * The output of `step(state, event)`, which returns the next state and its effects.
 *
 * The five state machines (acceptor, detector, coordinator, leader and standby manager) never call each other. They
 * share the state, and `step` runs them in a fixed order. `step` is pure: it reads no clock, never waits and executes
 * no effect. The main loop first writes `persist` to disk, and then executes `after`.
 */

import {
  handleForceRemoval,
  onPromote,
  onRecruit,
  promiseUpgradeTimeline,
  replyToPendingRecruits,
} from "./acceptor/acceptor.js";
import { abandonStaleCatchUp, advanceCatchUp, onCatchUp, replyToCatchUp } from "./acceptor/catch_up.js";
import { checkOwnWal, onFollowAfterRemoval, onReportedRemoval } from "./acceptor/forks.js";
import { trackRestart } from "./acceptor/region_evidence.js";
import { completeRelocation } from "./acceptor/relocation.js";
import { onPeerReportedPromise, regainVote } from "./acceptor/reverted_snapshot.js";
import { expireBackoffs, receiveActionRecords, resetBackoffs } from "./automation/backoff.js";
import { onCatchUpResult } from "./coordinator/catching_up.js";
import { coordinate } from "./coordinator/coordinator.js";
import { onPromoteResult } from "./coordinator/promoting.js";
import { onRecruitResult } from "./coordinator/recruiting.js";
import { advanceRestore } from "./coordinator/restoring.js";
import { onLeaderHostProbed, trackOwnContact } from "./detector/contact.js";
import { detectFailure, onLocalStall, trackLeader } from "./detector/detector.js";
import { trackForkedPeers } from "./detector/forks.js";
import {
  markPeerDisconnected,
  recordClusterExists,
  recordPeerStatus,
  recordRelocations,
  trackMembership,
} from "./detector/peers.js";
import { onWorkObserved, trackOwnAdvance, trackPeerAdvance, trackWork } from "./detector/work.js";
import { checkInvariants } from "./invariants/invariants.js";
import { onCancelRequest } from "./leader/change/cancel.js";
import { onChangeRuleset } from "./leader/change/membership.js";
import { onCheckpointed } from "./leader/checkpoint.js";
import { replaceUnusablePrimary } from "./leader/client_path.js";
import { onFollowResult, repeatFollowCalls, sendFollow } from "./leader/follow_calls.js";
import {
  advanceLeader,
  establish,
  onObserved,
  onPromoted,
  onRecordsObserved,
  onRecordWritten,
  watchMembers,
} from "./leader/leader.js";
import { rollBackChangeToKeepLease, stepDownIfRemoved } from "./leader/lease.js";
import { expireOverload, onStarved } from "./leader/overload.js";
import {
  discountOwnStall,
  onPollAnswered,
  onPollUnanswered,
  onProbed,
  stepDownIfUnhealthy,
  trackMissedRenewals,
  watchProbes,
  watchProgress,
} from "./leader/progress.js";
import { deferProposal, onRecordFailed } from "./leader/record_failure.js";
import { assignRelays } from "./leader/relays.js";
import { onFollowersSet } from "./leader/slots.js";
import { onSuccessorReported, watchLease } from "./leader/suspension.js";
import { withEntry } from "./lookup.js";
import type { Effect } from "./messages/effects.js";
import type { Event, Stamp } from "./messages/events.js";
import type { NodeStatus } from "./messages/nodes.js";
import type { PostgresReport } from "./messages/postgres.js";
import type { ProbeReport } from "./messages/probes.js";
import { onAdopt } from "./operations/adopt.js";
import { concludeLeaderTransfer, onFailover } from "./operations/failover.js";
import { onSetPause, onStopRequested, receivePause } from "./operations/pause.js";
import { onPrimaryRestarted } from "./operations/primary_restart.js";
import { advanceRestart, onRestart, onRestartCheckpointed } from "./operations/restart.js";
import { concludeRestore, onCommitRestore, onPromoteCopyReport } from "./operations/restore.js";
import { advanceSwitchover, onSwitchover, onSwitchoverPoll, switchOverIfDiskFull } from "./operations/switchover.js";
import { onSwitchoverCheckpointed } from "./operations/switchover_checkpoint.js";
import { updatePolling } from "./polling.js";
import { recordDataHistory } from "./retention/facts.js";
import { compact, effectiveRulesetsOf } from "./ruleset/effective_rulesets.js";
import type { NodeId, RulesetRecord } from "./ruleset/ruleset.js";
import { onDetach, watchDetach } from "./sidecar_restart/detach.js";
import { onRunningServer } from "./sidecar_restart/reattach.js";
import { trackTail } from "./standby/deferred_recovery.js";
import { trackKnownPositions } from "./standby/lost_wal.js";
import { onCopySwapped, swapPromotedCopy } from "./standby/promoted_copy.js";
import { observeRelay, serveRelayed, trackRelay } from "./standby/relay.js";
import { awaitReturningLeader, onReport, resetUnservedTimeout, trackStreaming } from "./standby/reports.js";
import { manageStandby } from "./standby/standby_manager.js";
import { compareTakeover, onAssessed, onGuardTested } from "./standby/takeover.js";
import { startListenerForNewData, trackRejection } from "./standby/tcp_listener.js";
import type { Durable } from "./state/durable.js";
import type { State } from "./state/state.js";
import { StepContext } from "./state/step_context.js";
import { logConfigDrift } from "./status/config_drift.js";
import { publishIfChanged } from "./status/publish.js";
import { trackDurableReads } from "./term/durable_reads.js";
import { stepDown } from "./term/leadership.js";
import { exchangeLease } from "./term/lease_deadlines.js";
import { dropHonored, onFailsafeProof } from "./term/replication_lease.js";
import { observeReceipt, trackReceiver } from "./term/wal_receipt.js";
import { isProvenMember } from "./view/membership.js";
import { currentPosition } from "./view/postgres.js";
import { flushedRulesets } from "./view/without_sql.js";

export interface Output {
  /** Must be on disk before anything in `after` runs, and before the next event. */
  readonly persist: Durable | null;
  readonly after: readonly Effect[];
}

/** The order matters: each function sees the changes that the earlier ones made in this step. */
function runPhases(ctx: StepContext, event: Event): void {
  // Update this node's vote and membership after the event.
  regainVote(ctx);
  completeRelocation(ctx);
  trackMembership(ctx);
  checkOwnWal(ctx);
  trackKnownPositions(ctx);
  recordDataHistory(ctx);
  trackOwnAdvance(ctx);
  // Check whether this leader may continue, and whether an election is needed. A ruleset change is rolled back before
  // the lease is checked, because the lease may still hold under the old ruleset alone.
  rollBackChangeToKeepLease(ctx);
  watchLease(ctx);
  watchDetach(ctx);
  watchProbes(ctx);
  stepDownIfUnhealthy(ctx);
  watchProgress(ctx, event.kind === "postgres" && event.report.kind === "observed");
  deferProposal(ctx);
  establish(ctx);
  stepDownIfRemoved(ctx);
  replaceUnusablePrimary(ctx);
  trackRejection(ctx);
  trackLeader(ctx);
  trackRestart(ctx);
  detectFailure(ctx);
  // Recall relayed nodes before a switchover or ruleset change checks whether they are connected.
  assignRelays(ctx);
  // Run elections. A leader that steps down for a switchover starts its successor's election in the same step.
  switchOverIfDiskFull(ctx);
  advanceSwitchover(ctx);
  advanceRestore(ctx);
  swapPromotedCopy(ctx);
  coordinate(ctx);
  watchMembers(ctx);
  // Start operations. PostgreSQL runs one at a time, so the first function that needs one gets it.
  repeatFollowCalls(ctx);
  advanceLeader(ctx);
  abandonStaleCatchUp(ctx);
  advanceRestart(ctx);
  advanceCatchUp(ctx);
  trackRelay(ctx);
  trackTail(ctx);
  manageStandby(ctx);
  startListenerForNewData(ctx);
  serveRelayed(ctx);
  trackReceiver(ctx);
  // Reply to pending calls. A position is final only if no operation was started above.
  replyToCatchUp(ctx);
  replyToPendingRecruits(ctx);
  concludeLeaderTransfer(ctx);
  concludeRestore(ctx);
  // Publish the status last, so that it reflects the whole step.
  trackWork(ctx);
  expireBackoffs(ctx);
  trackDurableReads(ctx);
  updatePolling(ctx);
  logConfigDrift(ctx);
  trackForkedPeers(ctx);
  publishIfChanged(ctx);
}

export function step(before: State, event: Event, stamp: Stamp): { readonly state: State; readonly output: Output } {
  const ctx = new StepContext(before);
  const nowMs = Math.max(stamp.nowMs, before.volatile.nowMs);
  const last = before.volatile.lastContactMs;
  const lastContactMs = event.kind === "peer_status" ? withEntry(last, event.peer, nowMs) : last;
  ctx.set({ nowMs, jitter: stamp.jitter, lastContactMs });
  promiseUpgradeTimeline(ctx);
  trackOwnContact(ctx, before, event);
  trackMissedRenewals(ctx);
  discountOwnStall(ctx);
  expireOverload(ctx);
  if (resetsBackoffs(event)) resetBackoffs(ctx);
  dispatch(ctx, event);
  runPhases(ctx, event);
  const { durable, after } = ctx;
  const state = ctx.state();
  checkInvariants(before, state);
  return { state, output: { persist: durable === before.durable ? null : durable, after } };
}

function resetsBackoffs(event: Event): boolean {
  const { kind } = event;
  return kind === "switchover" || kind === "failover" || kind === "restart" || (kind === "set_pause" && !event.paused);
}

function dispatch(ctx: StepContext, event: Event): void {
  switch (event.kind) {
    case "tick":
      if (event.lateMs !== undefined) onLocalStall(ctx, event.lateMs);
      return;
    case "running_server":
      onRunningServer(ctx, event.postgres);
      return event.proof && onFailsafeProof(ctx, event.proof);
    case "failsafe_proof":
      return onFailsafeProof(ctx, event.proof);
    case "peer_status":
      return onPeerStatus(ctx, event.peer, event.status);
    case "peer_lost":
      if (event.unsupportedVersion !== undefined) dropHonored(ctx, event.peer);
      return markPeerDisconnected(ctx, event.peer, event.reason, event.unsupportedVersion);
    case "leader_host_probed":
      return onLeaderHostProbed(ctx, event.leader, event.accepted);
    case "successor_reported":
      return onSuccessorReported(ctx, event.by);
    case "recruit":
      if (event.request.seen !== null && isProvenMember(ctx.state(), event.from))
        onPeerReportedPromise(ctx, event.from.node, event.request.seen);
      return onRecruit(ctx, event.call, event.from, event.request);
    case "promote":
      return onPromote(ctx, event.call, event.from, event.request);
    case "follow":
      return onFollowAfterRemoval(ctx, event.call, event.from, event.request);
    case "catch_up":
      return onCatchUp(ctx, event.call, event.from, event.request);
    case "catch_up_result":
      return onCatchUpResult(ctx, event.peer, event.request, event.result);
    case "recruit_result":
      if (event.result.ok === true && isProvenMember(ctx.state(), { ...event.result.answer, node: event.peer }))
        for (const seen of event.result.answer.seen) onPeerReportedPromise(ctx, event.peer, seen);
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
    case "commit_restore":
      return onCommitRestore(ctx, event.call, event.request);
    case "restart":
      return onRestart(ctx, event.call, event.request);
    case "set_pause":
      return onSetPause(ctx, event.call, event.paused);
    case "change_ruleset":
      return onChangeRuleset(ctx, event.call, event.request);
    case "cancel_request":
      return onCancelRequest(ctx, event.call, event.request);
    case "poolers":
      return ctx.set({ poolers: event.poolers });
    case "stop_requested":
      return onStopRequested(ctx);
    case "shutdown":
      ctx.set({ stopping: true, following: null, pending: null });
      if (event.isUpgrade === true) return stepDown(ctx, "stopping", "all nodes stop for a major upgrade");
      stepDown(ctx, "stopping", "the sidecar is shutting down");
      ctx.logEvent("info", "stopping", "sidecar is shutting down: fencing PostgreSQL", {});
      return;
    case "detach":
      return onDetach(ctx, event.backWithinMs);
  }
}

/** Processes a peer's status. A repeated status has no effect unless this node's state has changed. */
function onPeerStatus(ctx: StepContext, peer: NodeId, status: NodeStatus): void {
  awaitReturningLeader(ctx, peer, status);
  trackPeerAdvance(ctx, peer, status);
  recordPeerStatus(ctx, peer, status);
  // Accepted even from an unknown node: any report of existing data must prevent a second bootstrap.
  recordClusterExists(ctx, status);
  if (isProvenMember(ctx.state(), status)) {
    receivePause(ctx, status);
    receiveActionRecords(ctx, status);
    onReportedRemoval(ctx, status);
    handleForceRemoval(ctx, status);
    recordRelocations(ctx, status);
    for (const seen of status.seen) onPeerReportedPromise(ctx, peer, seen);
  }
  exchangeLease(ctx, peer, status);
  compareTakeover(ctx);
}

const BACKGROUND_REPORTS: ReadonlySet<string> = new Set<PostgresReport["kind"]>([
  ...(["clone_progress", "cloned", "rewind_progress", "checkpointed", "work_observed"] as const),
  ...(["copy_progress", "copy_promoted", "copy_promotion_failed"] as const),
]);

/** A report completes its operation. A report from an older operation is stale and ignored. */
function onPostgres(ctx: StepContext, report: PostgresReport | ProbeReport): void {
  if (report.kind === "observed") {
    const { observation } = report;
    const replicationStopped = ctx.postgres.finalPosition !== null;
    const streaming = ctx.postgres.receiver !== null && observation.streaming;
    trackStreaming(ctx, streaming);
    observeRelay(ctx, observation);
    if (observation.cannotWrite === true || observation.fetchesWal === true) resetUnservedTimeout(ctx);
    ctx.setPostgres({
      flushLsn: observation.flushLsn,
      replayLsn: observation.replayLsn,
      walFrom: observation.walFrom ?? null,
      postmasterPid: observation.postmasterPid,
      streaming: replicationStopped ? false : streaming,
      receiverBusy: streaming && observation.receiverBusy,
    });
    // Keep an estimate while WAL arrives, so that the status shows the approximate position if PostgreSQL crashes.
    if (!replicationStopped) ctx.setPostgres({ position: currentPosition(ctx.state()) });
    updateReplayedRulesets(ctx, observation.rulesets ?? flushedRulesets(ctx));
    recordRejoin(ctx);
    observeReceipt(ctx, observation);
    compareTakeover(ctx);
    onPollAnswered(ctx);
    onObserved(ctx, observation);
    return onSwitchoverPoll(ctx, observation);
  }
  if ("op" in report && !BACKGROUND_REPORTS.has(report.kind)) {
    const current = ctx.postgres.op;
    const isCurrent = current !== null && current.id === report.op;
    // `failures` counts consecutive failures, so a success resets it.
    if (isCurrent) ctx.setPostgres(report.kind === "failed" ? { op: null } : { op: null, failures: 0, fault: null });
    else if (!(report.kind === "failed" && ctx.postgres.clone?.op === report.op)) return;
  }
  switch (report.kind) {
    case "promoted":
      return onPromoted(ctx, report.history, report.systemIdentifier);
    case "record_written":
      return onRecordWritten(ctx, report.lsn);
    case "failed":
      return onRecordFailed(ctx, report) ? undefined : onReport(ctx, report);
    case "checkpointed":
      onRestartCheckpointed(ctx, report.op);
      onSwitchoverCheckpointed(ctx, report.op);
      return onCheckpointed(ctx, report.op);
    case "primary_restarted":
      onPrimaryRestarted(ctx, report);
      return onReport(ctx, report);
    case "copy_progress":
    case "copy_promoted":
    case "copy_promotion_failed":
      return onPromoteCopyReport(ctx, report);
    case "copy_swapped":
      return onCopySwapped(ctx);
    case "records_observed":
      return onRecordsObserved(ctx, report.records);
    case "unanswered":
      return onPollUnanswered(ctx, report.ms);
    case "poll_blocked":
      return onPollAnswered(ctx);
    case "work_observed":
      return onWorkObserved(ctx, report.op, report.stalled);
    case "takeover_assessed":
      return onAssessed(ctx, report.assessment);
    case "commit_guard_tested":
      return onGuardTested(ctx, report.isUsable);
    case "starved":
      return onStarved(ctx, report);
    case "probed":
      return onProbed(ctx, report);
    case "followers_set":
      return onFollowersSet(ctx);
    case "passwords_changed":
      // Passwords are sent with `Follow`. Streaming followers need them too, or their next connection would be
      // rejected.
      return sendFollow(ctx, true);
    default:
      onReport(ctx, report);
      return compareTakeover(ctx);
  }
}

/** Stores the rulesets that a follower has replayed. A leader does not need this, because it wrote them. */
function updateReplayedRulesets(ctx: StepContext, replayed: readonly RulesetRecord[] | null): void {
  if (replayed === null || ctx.volatile.leading !== null || ctx.postgres.finalPosition !== null) return;
  if (effectiveRulesetsOf(replayed) === undefined) return;
  ctx.setPostgres({ rulesets: compact(replayed) });
  // An adopted standby has received the first ruleset, which completes its adoption.
  if (ctx.durable.adopting != null) ctx.persist({ adopting: null });
}

/** Records how long this follower took from `Follow` to streaming, and by which method. */
function recordRejoin(ctx: StepContext): void {
  const { following, rejoin, postgres } = ctx.volatile;
  if (following === null || !postgres.streaming) return;
  if (rejoin !== null && rejoin.term === following.term && rejoin.percent === null) return;
  const method = rejoin?.term === following.term ? rejoin.method : "stream";
  ctx.set({
    rejoin: { term: following.term, method, ms: Math.round(ctx.nowMs - following.sinceMs), percent: null, work: null },
  });
  ctx.logEvent("info", "streaming", `streaming from ${following.leader} in term ${following.term}`, {
    term: Number(following.term),
    method,
  });
}
