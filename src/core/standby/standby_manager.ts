/**
 * The standby manager brings the local PostgreSQL to the desired state: replication stopped for a recruitment, or
 * streaming from the current leader.
 *
 * It compares the desired state with the observed state and starts one operation at a time, regardless of what it did
 * earlier. While this node is the leader, `leader.ts` starts the operations instead.
 */

import { withHint } from "../failure.js";
import { lookUp } from "../lookup.js";
import type { PostgresAction } from "../messages/postgres.js";
import { buildInitialRuleset } from "../proposal/decide.js";
import { mustServeWal } from "../proposal/wal_source.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { formatSyncStandbyNames } from "../quorum/sync_standby_names.js";
import { whyKeep } from "../retention/rule.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { followerIdentities } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { FinalPosition } from "../state/postgres.js";
import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { recordDiscardedWal } from "../term/discarded_wal.js";
import { closeBeforeContestedWal, mayShowOwnWal } from "../term/durable_reads.js";
import { lacksLeadersSettings } from "../view/cluster_settings.js";
import { hasActiveLeader } from "../view/leaders.js";
import { isFresh } from "../view/peers.js";
import { mayBeWithinRestore, mayStream, previousDataToKeep } from "../view/restore.js";
import { requiredSlotRelocation, slotOwnerOf } from "../view/slot_owners.js";
import { isRemoved, rightsOf, standingOf } from "../view/standing.js";
import { restartReasonForRecruitment, restartReasonForTimelines } from "../view/wal_end.js";
import { isBeforeTruncation } from "../view/without_sql.js";
import { contains } from "../wal/history.js";
import type { Lsn } from "../wal/lsn.js";
import { comparePositions, formatPosition, isEmptyPosition, POSITION_EMPTY, TERM_NONE } from "../wal/position.js";
import { tryArchiveFirst } from "./archived_wal.js";
import { beginClone } from "./begin_clone.js";
import { isCloneDue, recordCloneFailure } from "./clone_retry.js";
import { mayReclone, swapDamaged } from "./damaged_wal.js";
import { advanceDeferral, beginRecovery, deferralOption } from "./deferred_recovery.js";
import { discardDivergedWal, hasWrongDelay, keepDelayedData } from "./delayed.js";
import { changesUpstream, connectToRelay, updateRelayState } from "./relay.js";
import { tryRewind } from "./rewind.js";
import { recoverStrandedWal } from "./stranded_wal.js";
import { changeListener, listenerOption } from "./tcp_listener.js";
import { reportUntruncated } from "./truncation.js";

/** Starts the next operation on the local PostgreSQL, unless this node is the leader. */
export function manageStandby(ctx: StepContext): void {
  recoverStrandedWal(ctx);
  const { volatile, postgres } = ctx;
  // A promoted server accepts SQL.
  if (postgres.sql !== "accepted" && volatile.leading !== null) ctx.setPostgres({ sql: "accepted" });
  if (volatile.leading !== null || postgres.op !== null) return;
  if (volatile.stopping) {
    if (postgres.process === "running" && volatile.backWithinMs === 0)
      ctx.operate({ kind: "fence" }, ctx.durable.promise.term);
    return;
  }
  if (restartsLate(ctx)) {
    ctx.operate({ kind: "fence" }, ctx.durable.promise.term);
    ctx.setPostgres({ restartAtMs: ctx.nowMs + ctx.config.timings.restartByMs });
    return;
  }
  // A successor that needed this node's vote may also need its acknowledgements.
  if (
    volatile.pending !== null &&
    volatile.leaderTransfer?.kind === "switchover" &&
    !hasPassed(ctx, postgres.restartAtMs)
  )
    ctx.setPostgres({ restartAtMs: 0 });
  if (!hasPassed(ctx, postgres.retryAtMs)) return;
  if (delaysRestart(ctx)) return;
  const { following } = volatile;
  // This server would reject clients for as long as it ran.
  if (postgres.data === "wrong_system_id" && postgres.rejectsSinceMs !== null)
    ctx.operate({ kind: "stop" }, ctx.durable.promise.term);
  if (postgres.data === "wrong_system_id" || postgres.data === "unmanaged") return;
  if (postgres.data === "rewind_incomplete") {
    if (following?.ready != null) cloneOrSwap(ctx, following);
    return;
  }
  if (postgres.data === "wal_damaged")
    return following !== null && mayReclone(ctx, following) ? cloneOrSwap(ctx, following) : stopReplication(ctx);
  if (postgres.data === "absent") {
    if (following?.ready != null && rightsOf(standingOf(ctx)).mayFollow) cloneOrSwap(ctx, following);
    return;
  }
  const deferred = advanceDeferral(ctx);
  if (deferred === null) manageReplication(ctx);
  else if (deferred === "serve") serveWal(ctx);
  else if (deferred === "follow" && following !== null) connectToLeader(ctx, following, null);
}

function manageReplication(ctx: StepContext): void {
  const { volatile, postgres } = ctx;
  const { following } = volatile;
  if (changeListener(ctx) || hasWrongDelay(ctx) || postgres.sql === "ready") {
    ctx.setPostgres({ finalPosition: null });
    return stopReplication(ctx);
  }
  const streamsFromOtherTerm = postgres.receiver !== null && postgres.receiver.term !== following?.term;
  const replays = waitsForOwnReplay(ctx);
  const refused = !replays && isUnservedByLeader(ctx);
  // One late `Follow` must not cost an observer the whole timeout again.
  if (refused && following !== null && isServed(ctx, following, ctx.config.timings.unservedMs / 2))
    ctx.setPostgres({ slotLostInTerm: following.term });
  const mustStopReplication =
    volatile.pending !== null ||
    following === null ||
    streamsFromOtherTerm ||
    refused ||
    postgres.process !== "running";
  if (postgres.finalPosition === null && (mustStopReplication || replays || postgres.receiver === null))
    return stopReplication(ctx);
  if (changesUpstream(ctx) || changesSlot(ctx)) return stopReplication(ctx);
  const restartReason = restartReasonForRecruitment(ctx);
  if (restartReason !== null) return restartFromLastRecord(ctx, restartReason);
  if (mustServeWal(ctx.state())) return serveWal(ctx);
  if (isRemoved(ctx) && postgres.clientAccess === "open") {
    ctx.operate({ kind: "set_client_access", open: false }, ctx.durable.promise.term);
    return;
  }
  if (following === null || volatile.pending !== null) return;
  if (following.ready === null) connectAhead(ctx, following);
  else if (postgres.finalPosition !== null) rejoinLeader(ctx, following);
  else finishRejoin(ctx, following);
}

/** The leader has recorded this node's relocation, or its sidecar was replaced by another version. */
function changesSlot(ctx: StepContext): boolean {
  const { receiver } = ctx.postgres;
  if (receiver === null || receiver.relay !== undefined || ctx.durable.moved === undefined) return false;
  return receiver.relocation !== requiredSlotRelocation(ctx.state());
}

/**
 * Restarts PostgreSQL from its last complete WAL record. A running server would request WAL from beyond that record.
 */
function restartFromLastRecord(ctx: StepContext, reason: string): void {
  const position = formatPosition(ctx.postgres.finalPosition?.position ?? POSITION_EMPTY);
  ctx.logEvent("info", "started_afresh", `restarting PostgreSQL from WAL position ${position}: ${reason}`, {
    position,
  });
  ctx.setPostgres({ restartFirst: true, finalPosition: null });
  stopReplication(ctx);
}

function serveWal(ctx: StepContext): void {
  ctx.setPostgres({ finalPosition: null });
  stopReplication(ctx, { servesWal: true });
}

function stopReplication(ctx: StepContext, serving: { servesWal?: true } = {}): void {
  const { hadData, adopting, promise, lostWal } = ctx.durable;
  const restartOption = ctx.postgres.restartFirst ? ({ restartFirst: true } as const) : {};
  // Before the first ruleset, only a complete replay shows whether the data counts at all. Likewise, it alone
  // finds a damaged record.
  const trustsFiles = hadData && adopting == null && lostWal === undefined;
  const early = trustsFiles && !ctx.postgres.restartFirst ? ({ acceptsUnreplayed: true } as const) : {};
  const noRelaySlots = !ctx.postgres.relay.mayHaveSlots;
  const options = { ...promotionSettings(ctx), ...listenerOption(ctx), ...restartOption, ...early, ...serving };
  ctx.operate({ kind: "revoke", noRelaySlots, ...options, ...deferralOption(ctx) }, promise.term);
  ctx.setPostgres({ receiver: null, streaming: false });
}

/**
 * Whether to delay the start of a former leader's PostgreSQL until its successor is established, to leave CPU time to
 * the successor. A `Recruit` ends the delay.
 */
function delaysRestart(ctx: StepContext): boolean {
  const { restartAtMs } = ctx.postgres;
  if (hasPassed(ctx, restartAtMs) || ctx.volatile.pending !== null) return false;
  const { restartDelayMs, restartByMs } = ctx.config.timings;
  return !hasPassed(ctx, restartAtMs - restartByMs + restartDelayMs) || !hasActiveLeader(ctx.state());
}

/**
 * Whether the PostgreSQL of this former leader is fenced now, and started later. After a switchover, that leaves CPU
 * time to the successor. After the loss of a lease, it shows meanwhile whether the node is cut off, which determines how
 * it must start.
 */
function restartsLate({ volatile, postgres, config }: StepContext): boolean {
  const { leaderTransfer, hasLostLease, pending } = volatile;
  const hasSwitchedOver = leaderTransfer?.kind === "switchover" && leaderTransfer.stage === "electing";
  const mayBeCutOff = hasLostLease && pending === null && config.timings.rejectMs > 0;
  return (hasSwitchedOver || mayBeCutOff) && postgres.process === "running" && !postgres.primaryGone;
}

/**
 * The settings that a promotion of this node would need. Applying them while replication stops shortens the promotion.
 */
function promotionSettings(
  ctx: StepContext,
): Pick<Extract<PostgresAction, { kind: "revoke" }>, "syncStandbyNames" | "followers"> {
  const nothing = { syncStandbyNames: null, followers: [] };
  const { pending } = ctx.volatile;
  if (pending === null || ctx.config.witness === true) return nothing;
  // An adopted server has no ruleset yet, and is promoted under the initial one.
  const first = ctx.durable.adopting == null ? [] : [buildInitialRuleset(ctx.config.initial)];
  const rules = effectiveRulesetsOf(ctx.postgres.rulesets)?.effectiveRulesets ?? first;
  if (rules.length === 0) return nothing;
  const compiled = enforcementFor(rules, ctx.self);
  if (!compiled.ok) return nothing;
  // At bootstrap, followers can log in only after the leader's first record.
  const followers =
    ctx.durable.adopting == null ? followerIdentities(rules, ctx.self).map((node) => slotOwnerOf(ctx, node)) : [];
  return { syncStandbyNames: formatSyncStandbyNames(compiled.rule, pending.term), followers };
}

/**
 * Whether a reachable leader has not served this follower for too long. The required WAL or the slot is then gone, and
 * only a clone helps, although the position is contained in the leader's history.
 */
function isUnservedByLeader(ctx: StepContext): boolean {
  return ctx.postgres.receiver?.relay === undefined && isDisconnectedFor(ctx, ctx.config.timings.unservedMs);
}

/**
 * Whether this follower lost its connection while it has replay lag. PostgreSQL reconnects only after replay, so the
 * interim receiver connects instead.
 */
function waitsForOwnReplay(ctx: StepContext): boolean {
  const { receiver, flushLsn, replayLsn } = ctx.postgres;
  if (ctx.postgres.sql !== "accepted") return false;
  if (receiver?.wasServed !== true || flushLsn === null || replayLsn === null || replayLsn >= flushLsn) return false;
  return isDisconnectedFor(ctx, ctx.config.timings.heartbeatMs);
}

/** Whether this follower has not streamed from a reachable leader for `ms`. */
function isDisconnectedFor(ctx: StepContext, ms: number): boolean {
  const { following } = ctx.volatile;
  const { receiver, streaming } = ctx.postgres;
  if (following === null || receiver === null || receiver.term !== following.term || streaming) return false;
  const leader = lookUp(ctx.volatile.peers, following.leader);
  const isLeaderReachable =
    isFresh(ctx.state(), leader) && leader.status.role === "leader" && leader.status.term === following.term;
  return isLeaderReachable && hasPassed(ctx, receiver.connectStartedMs, ms);
}

/**
 * Whether the leader serves this node. It serves all members of the rulesets in effect. Observers and removed nodes are
 * served only while they receive `Follow`; connecting or cloning without it would only add load to the leader.
 */
function isServed(ctx: StepContext, { calledMs }: Following, withinMs = ctx.config.timings.detectMs): boolean {
  return !ctx.volatile.notMember || !hasPassed(ctx, calledMs, withinMs);
}

/**
 * Starts streaming: immediately if the position is contained in the leader's history, otherwise after a rewind or
 * clone.
 */
function rejoinLeader(ctx: StepContext, following: Following): void {
  const { finalPosition } = ctx.postgres;
  if (finalPosition === null || following.ready === null) return;
  // The archive is read only beside a server that accepts SQL, and may make a clone unnecessary.
  const { sql, delay, slotLostInTerm } = ctx.postgres;
  if (sql === "recovering" && delay === "none" && slotLostInTerm === following.term) return;
  tryArchiveFirst(ctx, following);
  const unserved = ctx.postgres.slotLostInTerm === following.term;
  if (ctx.postgres.delay !== "none") {
    const { history } = following.ready;
    if (!contains(history, finalPosition.position)) return discardDivergedWal(ctx, following, history);
    if (!unserved) ctx.setPostgres({ delay: "active" });
    // The cause may be temporary, so keep trying.
    if (!unserved || !keepDelayedData(ctx, following, "unserved")) connectToLeader(ctx, following, null);
    return;
  }
  if (
    unserved ||
    isEmptyPosition(finalPosition.position) ||
    !mayStream(ctx, finalPosition.position, following.ready.history)
  ) {
    if (!contains(following.ready.history, finalPosition.position)) reportUntruncated(ctx);
    // A rewind determines the point of divergence from the replayed WAL.
    if (!unserved && finalPosition.replayLsn !== null) return;
    if (ctx.durable.adopting != null && !contains(following.ready.history, finalPosition.position))
      return reportDivergedAdoption(ctx, following.leader);
    // Data that counts as empty may belong to another system, so it cannot be rewound.
    if (!unserved && !isEmptyPosition(finalPosition.position) && tryRewind(ctx, following)) return;
    cloneOrSwap(ctx, following);
    return;
  }
  connectToLeader(ctx, following, following.ready.history.ancestors.at(-1)?.end ?? null);
}

/**
 * Connects while the leader is still being promoted, so that this node is streaming when the first record is written. A
 * position at or before the promotion position, on the same timeline, is contained in the future history. Until the
 * promotion, this node receives only WAL that the leader is promoted with.
 *
 * Example: the leader is promoted at 2:0/50. A follower at 2:0/40 connects now. One at 2:0/60 waits for the history.
 */
function connectAhead(ctx: StepContext, following: Following): void {
  const { finalPosition } = ctx.postgres;
  const { beginsAt } = following;
  if (finalPosition === null || beginsAt === null || needsInterimReceiver(finalPosition, following)) return;
  if (lacksWalreceiver(ctx)) return;
  const local = finalPosition.position;
  if (isEmptyPosition(local)) return;
  if (local.timeline === beginsAt.timeline && local.lsn <= beginsAt.lsn) connectToLeader(ctx, following, beginsAt.lsn);
}

/**
 * Whether a walreceiver could not stream now (design/elections.md#replay-lag). PostgreSQL starts none before
 * replay ends, and requests the rest of a partial record, which only a leader still on that timeline has.
 */
function needsInterimReceiver({ replayLsn, partialRecord, position }: FinalPosition, { term }: Following): boolean {
  return replayLsn !== null || (partialRecord && position.timeline !== term);
}

/** After a walreceiver has repaired a damaged record, replay could pass the leader's switch point in the old WAL. */
function lacksWalreceiver({ postgres, durable }: StepContext): boolean {
  return postgres.sql !== "accepted" || durable.lostWal !== undefined;
}

/** @param timelineStart The LSN at which the leader's timeline begins. */
function connectToLeader(ctx: StepContext, following: Following, timelineStart: Lsn | null): void {
  if (!isServed(ctx, following) || recoverFromUnavailableWal(ctx, following)) return;
  if (closeBeforeContestedWal(ctx, following)) return;
  const { leader, term } = following;
  const local = ctx.postgres.finalPosition;
  const endsAtTimelineStart =
    local?.partialRecord === false && local.position.timeline < term && local.position.lsn === timelineStart;
  const relocation = requiredSlotRelocation(ctx.state());
  const withArchive = ctx.postgres.archiveTerm === term;
  if (local !== null && (withArchive || lacksWalreceiver(ctx) || needsInterimReceiver(local, following))) {
    const follow = { kind: "follow", leader, term, begins: null, interimFrom: local.position } as const;
    ctx.operate(withArchive ? { ...follow, withArchive } : follow, term);
    // The report of durable reads must end before the receiver writes, which is before the next poll.
    updateRelayState(ctx, { isInterim: true });
    beginRecovery(ctx);
  } else if (local?.position.timeline === term && connectToRelay(ctx)) return;
  else ctx.operate({ kind: "follow", leader, term, begins: endsAtTimelineStart ? timelineStart : null }, term);
  ctx.setPostgres({
    finalPosition: null,
    receiver: {
      leader,
      term,
      ...(relocation === undefined ? {} : { relocation }),
      connectStartedMs: ctx.nowMs,
      streamsSinceMs: null,
    },
    streaming: false,
  });
}

/**
 * Whether PostgreSQL would endlessly request WAL that this leader does not have. If so, restarts it from its last
 * complete record, or clones if a restart did not help.
 */
function recoverFromUnavailableWal(ctx: StepContext, following: Following): boolean {
  const local = ctx.postgres.finalPosition;
  if (local === null) return false;
  const { ready, term } = following;
  // Before its promotion, the leader has no timeline that this node could have switched to.
  const timelines = ready === null ? [] : [term, ...ready.history.ancestors.map(({ timeline }) => timeline)];
  const reason = restartReasonForTimelines(ctx, timelines);
  if (reason === null) return false;
  if (!local.restarted) restartFromLastRecord(ctx, reason);
  else if (ready !== null) {
    ctx.setPostgres({ slotLostInTerm: term });
    if (ctx.postgres.delay === "none") cloneOrSwap(ctx, following);
  }
  return true;
}

/**
 * Adopted data that has diverged from the leader is never replaced, because no ruleset has given the leader's WAL
 * precedence over it.
 */
function reportDivergedAdoption(ctx: StepContext, leader: NodeId): void {
  const fault = withHint(
    `adopted data has diverged from leader ${leader} and is left unchanged`,
    "check which data is correct. To clone this node from the leader, move its data directory and state directory " +
      "aside",
  );
  if (ctx.postgres.fault === fault) return;
  ctx.setPostgres({ fault });
  ctx.logEvent("error", "adopted_apart", fault, { leader });
}

function cloneOrSwap(ctx: StepContext, following: Following): void {
  const { postgres } = ctx;
  if (postgres.clone === null || postgres.clone.term !== following.term) {
    if (isCloneDue(ctx, following) && isServed(ctx, following)) beginClone(ctx, following);
    return;
  }
  const { ready } = postgres.clone;
  if (ready === null || following.ready === null) return;
  const { rewindsFrom = POSITION_EMPTY } = ctx.durable;
  const old = postgres.data !== "present" ? rewindsFrom : (postgres.finalPosition?.position ?? null);
  // A clone replaces the data only if it is at or beyond the old position and contained in the leader's history
  // (design/invariants.md#h7).
  const isSafe =
    old !== null && comparePositions(ready.position, old) >= 0 && contains(following.ready.history, ready.position);
  if (
    !isSafe ||
    mayBeWithinRestore(ctx, ready.position, following.term) ||
    ready.systemIdentifier !== following.ready.systemIdentifier
  ) {
    ctx.logEvent(
      "warn",
      "clone_unfit",
      `discarding the clone at WAL position ${formatPosition(ready.position)}: it cannot safely replace the data ` +
        `at ${formatPosition(old ?? POSITION_EMPTY)}. The existing data directory is left unchanged.`,
      {},
    );
    ctx.background({ kind: "cancel_clone" });
    recordCloneFailure(ctx, postgres.clone);
    ctx.setPostgres({ clone: null, retryAtMs: ctx.nowMs + ctx.config.timings.retryMs });
    return;
  }
  if (postgres.data === "wal_damaged") return swapDamaged(ctx, following);
  // After a crash between the swap and its report, the state file must account for the new data.
  if (postgres.data === "absent") ctx.persist({ joining: following.term });
  const isInLeadersHistory = contains(following.ready.history, old);
  if (!isInLeadersHistory) recordDiscardedWal(ctx, ctx.durable.promotionStarted);
  const reasonToKeep = whyKeep({
    kind: "replaced_data",
    isInLeadersHistory,
    hasDiscardedCommits: ctx.durable.discardedCommits !== undefined,
    isWitnessBeforeRemoval: ctx.config.witness === true && old.timeline < (following.removalTerm ?? TERM_NONE),
  });
  const keep = reasonToKeep === null ? {} : ({ keepWal: true } as const);
  const swap = { kind: "swap", term: following.term, ...keep } as const;
  const keepPrevious = mayStream(ctx, old, following.ready.history) ? null : previousDataToKeep(ctx.state());
  ctx.operate(keepPrevious === null ? swap : { ...swap, keepPrevious }, following.term);
  ctx.setPostgres({ finalPosition: null });
}

/** Once this follower is streaming, opens client access and removes the data that a clone replaced. */
function finishRejoin(ctx: StepContext, following: Following): void {
  const { postgres } = ctx;
  if (postgres.receiver === null || !postgres.streaming) return;
  // A stream also starts if the required WAL is gone, and then ends immediately.
  const isSteady = hasPassed(ctx, postgres.receiver.streamsSinceMs ?? ctx.nowMs, ctx.config.timings.detectMs);
  if (postgres.archiveTerm !== TERM_NONE && isSteady) ctx.setPostgres({ archiveTerm: TERM_NONE });
  if (postgres.delay === "unserved" && isSteady) ctx.setPostgres({ delay: "active", slotLostInTerm: TERM_NONE });
  if (postgres.listener !== "on" || postgres.sql !== "accepted" || isBeforeTruncation(ctx)) return;
  if (postgres.clientAccess === "closed" && ctx.config.witness !== true && !lacksLeadersSettings(ctx)) {
    if (mayShowOwnWal(ctx, following)) ctx.operate({ kind: "set_client_access", open: true }, postgres.receiver.term);
    return;
  }
  if (postgres.previousDataKept) {
    ctx.background({ kind: "discard_old" });
    ctx.setPostgres({ previousDataKept: false });
  }
}
