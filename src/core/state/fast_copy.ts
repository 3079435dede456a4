/**
 * Copies the three large parts of the state field by field.
 *
 * Every step makes several copies. For objects with more than about twenty fields, V8 takes a slow path for `{
 * ...object, ...change }`: 385 ns on Node 20, against 50 ns here. The fields are in creation order, which keeps
 * recordings unchanged. Omitting a field, even an optional one, is a compile error.
 */

import type { Leading } from "./leading.js";
import type { LocalPostgres } from "./postgres.js";
import type { Volatile } from "./state.js";

/** Requires every field, including optional ones. */
type Complete<T> = { [K in keyof Required<T>]: T[K] };

export function copyVolatile(v: Volatile, change: Partial<Volatile>): Volatile {
  const copy: Complete<Volatile> = {
    nowMs: v.nowMs,
    jitter: v.jitter,
    startedMs: v.startedMs,
    restarted: v.restarted,
    stopping: v.stopping,
    nextOp: v.nextOp,
    postgres: v.postgres,
    pending: v.pending,
    following: v.following,
    leading: v.leading,
    catchUp: v.catchUp,
    progress: v.progress,
    automaticActions: v.automaticActions,
    lease: v.lease,
    election: v.election,
    leaderTransfer: v.leaderTransfer,
    suspicion: v.suspicion,
    leaderSeenMs: v.leaderSeenMs,
    suspendDetectionUntilMs: v.suspendDetectionUntilMs,
    peers: v.peers,
    lastContactMs: v.lastContactMs,
    reconnected: v.reconnected,
    leaderHost: v.leaderHost,
    notMember: v.notMember,
    reportedRemoval: v.reportedRemoval,
    forkProblems: v.forkProblems,
    blocked: v.blocked,
    possibleSinceMs: v.possibleSinceMs,
    phases: v.phases,
    rejoin: v.rejoin,
    published: v.published,
    publishSoon: v.publishSoon,
    publishedMs: v.publishedMs,
    lastLoggedBlock: v.lastLoggedBlock,
    lastLoggedUnknownNode: v.lastLoggedUnknownNode,
    restart: v.restart,
    restore: v.restore,
    poolers: v.poolers,
    backWithinMs: v.backWithinMs,
    stepDownReason: v.stepDownReason,
    hasRequestedFence: v.hasRequestedFence,
    hasLostLease: v.hasLostLease,
  };
  return Object.assign(copy, change);
}

export function copyPostgres(p: LocalPostgres, change: Partial<LocalPostgres>): LocalPostgres {
  const copy: Complete<LocalPostgres> = {
    data: p.data,
    walDamage: p.walDamage,
    known: p.known,
    unmanaged: p.unmanaged,
    process: p.process,
    sql: p.sql,
    withoutHotStandby: p.withoutHotStandby,
    primaryGone: p.primaryGone,
    restartFirst: p.restartFirst,
    finalPosition: p.finalPosition,
    receiver: p.receiver,
    relay: p.relay,
    tail: p.tail,
    slotLostInTerm: p.slotLostInTerm,
    rewindTerm: p.rewindTerm,
    archiveTerm: p.archiveTerm,
    delay: p.delay,
    rejoinOptions: p.rejoinOptions,
    streaming: p.streaming,
    receiverBusy: p.receiverBusy,
    durableReads: p.durableReads,
    clientAccess: p.clientAccess,
    listener: p.listener,
    listenerRetries: p.listenerRetries,
    rejectsSinceMs: p.rejectsSinceMs,
    op: p.op,
    retryAtMs: p.retryAtMs,
    restartAtMs: p.restartAtMs,
    failures: p.failures,
    fault: p.fault,
    clone: p.clone,
    cloneWait: p.cloneWait,
    clonesFailed: p.clonesFailed,
    previousDataKept: p.previousDataKept,
    position: p.position,
    rulesets: p.rulesets,
    flushLsn: p.flushLsn,
    replayLsn: p.replayLsn,
    walFrom: p.walFrom,
    postmasterPid: p.postmasterPid,
    observing: p.observing,
    settings: p.settings,
    problems: p.problems,
    interlocks: p.interlocks,
    takeover: p.takeover,
    room: p.room,
    diskFullSinceMs: p.diskFullSinceMs,
    unreached: p.unreached,
    clientPaths: p.clientPaths,
    tlsOffer: p.tlsOffer,
    repository: p.repository,
    clusterSettings: p.clusterSettings,
    findings: p.findings,
  };
  return Object.assign(copy, change);
}

export function copyLeading(l: Leading, change: Partial<Leading>): Leading {
  const copy: Complete<Leading> = {
    term: l.term,
    request: l.request,
    stage: l.stage,
    history: l.history,
    systemIdentifier: l.systemIdentifier,
    effectiveRulesets: l.effectiveRulesets,
    syncStandbyNames: l.syncStandbyNames,
    counted: l.counted,
    ruleset: l.ruleset,
    number: l.number,
    subterm: l.subterm,
    change: l.change,
    liveIncarnations: l.liveIncarnations,
    invited: l.invited,
    served: l.served,
    serving: l.serving,
    sweepAtMs: l.sweepAtMs,
    replaceAtMs: l.replaceAtMs,
    voidWritten: l.voidWritten,
    firstRecord: l.firstRecord,
    lateProposal: l.lateProposal,
    recordFailure: l.recordFailure,
    decidedMarker: l.decidedMarker,
    senders: l.senders,
    relays: l.relays,
    recalled: l.recalled,
    flushLsn: l.flushLsn,
    quorumLsn: l.quorumLsn,
    followSentMs: l.followSentMs,
    startedMs: l.startedMs,
    promotedMs: l.promotedMs,
    establishedMs: l.establishedMs,
    suspension: l.suspension,
    checkpoint: l.checkpoint,
    refusedSinceMs: l.refusedSinceMs,
    followRefused: l.followRefused,
    catchUpTargets: l.catchUpTargets,
  };
  return Object.assign(copy, change);
}
