/** Applies reports about the local PostgreSQL to the state on which the standby manager acts. */

import { recordAction } from "../automation/backoff.js";
import { withHint } from "../failure.js";
import { joinMessages } from "../hints.js";
import { LEADER_FAILURES_MAX } from "../limits.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { ServerReport } from "../messages/postgres.js";
import type { ClientPaths } from "../messages/probes.js";
import { compact, effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId } from "../ruleset/node_names.js";
import { hasPassed, lastContactMsOf } from "../state/clock.js";
import { NOT_STREAMING, STOPPED } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown, stepDownAfterFailures } from "../term/leadership.js";
import { closeReceipt } from "../term/wal_receipt.js";
import { retryDelayMs } from "../timings.js";
import { knownLeader } from "../view/leaders.js";
import { previousDataToKeep } from "../view/restore.js";
import { WITHOUT_SQL, whyBlocked } from "../view/without_sql.js";
import { POSITION_EMPTY, TERM_NONE } from "../wal/position.js";
import { describeCloneRetry, recordCloneFailure } from "./clone_retry.js";
import { clearWalDamage, recordWalDamage } from "./damaged_wal.js";
import { recordDeferral } from "./deferred_recovery.js";
import { checkFlushedWal } from "./lost_wal.js";
import { pauseRelaying, updateRelayState } from "./relay.js";
import { dataAfterFailure, endPositionOnlyVote, onRewound } from "./rewind.js";
import { endDeferral, onTailChecked, onTailTruncated } from "./truncation.js";

/** Stopping replication drops all relay slots. */
const NOT_RELAYING = Object.freeze({ served: [], mayHaveSlots: false });

/** `step` has already dropped stale reports, except clone and progress reports, which are checked here. */
export function onReport(ctx: StepContext, report: ServerReport): void {
  switch (report.kind) {
    case "revoked":
    case "caught_up":
      return onRevoked(ctx, report);
    case "following":
    case "names_set":
      return;
    case "relayed_set":
      return updateRelayState(ctx, { served: report.nodes });
    case "client_access_set":
      return ctx.setPostgres({ clientAccess: report.open ? "open" : "closed" });
    case "primary_restarted":
      return ctx.setPostgres({ clientAccess: report.clientAccess });
    case "tail_checked":
      return onTailChecked(ctx, report);
    case "tail_truncated":
      return onTailTruncated(ctx, report);
    case "cloned":
      return onCloned(ctx, report);
    case "clone_progress": {
      const { clone } = ctx.postgres;
      if (clone === null || clone.op !== report.op) return;
      ctx.setPostgres({ clone: { ...clone, percent: report.percent } });
      return onProgress(ctx, report);
    }
    case "swapped":
      return onSwapped(ctx);
    case "rewound":
      return onRewound(ctx);
    case "rewind_progress":
      if (ctx.postgres.op?.id === report.op && ctx.volatile.rejoin?.method === "rewind") onProgress(ctx, report);
      return;
    case "replay_ended":
      // Stopping replication again reads the rulesets as of the final position.
      if (ctx.postgres.finalPosition?.replayLsn != null) ctx.setPostgres({ finalPosition: null });
      return;
    case "sql_accepted":
      if (ctx.postgres.sql !== "accepted") ctx.setPostgres({ sql: "ready" });
      return;
    case "settings_observed":
      return ctx.setPostgres({ settings: report.settings });
    case "cluster_settings_observed":
      return ctx.setPostgres({ clusterSettings: report.status });
    case "repository_observed":
      return ctx.setPostgres({ repository: report.repository });
    case "archive_observed":
      return ctx.setPostgres({ archived: report.archived });
    case "problems_observed":
      return ctx.setPostgres({ problems: report.problems, interlocks: report.interlocks });
    case "disk_space_observed":
      return onDiskSpace(ctx, report);
    case "reachability_observed":
      return ctx.setPostgres({ unreached: report.unreached });
    case "client_paths_observed":
      return onClientPaths(ctx, report.paths);
    case "tls_observed":
      return ctx.setPostgres({ tlsOffer: report.offer });
    case "unmanaged_observed":
      // The last inspection may be reported after the recruitment that took over the server.
      if (ctx.postgres.data === "unmanaged") ctx.setPostgres({ unmanaged: report.unmanaged });
      return;
    case "findings":
      return ctx.setPostgres({ findings: { ...ctx.postgres.findings, ...report.findings } });
    case "fenced":
    case "stopped":
      return ctx.setPostgres({ ...STOPPED, primaryGone: true, postmasterPid: null });
    case "gone":
      // If this node has become leader again, the report is about an earlier postmaster.
      if (ctx.volatile.leading === null) ctx.setPostgres({ primaryGone: true });
      return;
    case "failed":
      return onFailed(ctx, report);
    case "exited":
      return onExited(ctx, report.reason);
  }
}

/**
 * PostgreSQL reconnects by itself when streaming ends, so the timeout for being served restarts. A stream that ends
 * immediately does not count: PostgreSQL connects first, and only then finds that the required WAL is gone.
 */
export function trackStreaming(ctx: StepContext, streaming: boolean): void {
  const { receiver, streaming: before } = ctx.postgres;
  if (receiver === null || streaming === before) return;
  if (ctx.postgres.cloneWait !== null) ctx.setPostgres({ cloneWait: null });
  const { streamsSinceMs, connectStartedMs } = receiver;
  const served = streamsSinceMs !== null && ctx.nowMs - streamsSinceMs >= ctx.config.timings.detectMs;
  ctx.setPostgres({
    receiver: {
      ...receiver,
      streamsSinceMs: streaming ? ctx.nowMs : null,
      connectStartedMs: served ? ctx.nowMs : connectStartedMs,
      ...(served ? { wasServed: true } : {}),
    },
  });
}

/**
 * Restarts the timeout for being served, because the leader has the WAL that this witness needs. A new copy would not
 * fit on the disk either, and might begin later than the current one. Also called while the archive provides the WAL.
 */
export function resetUnservedTimeout(ctx: StepContext): void {
  const { receiver } = ctx.postgres;
  if (receiver !== null) ctx.setPostgres({ receiver: { ...receiver, connectStartedMs: ctx.nowMs } });
}

/** A leader serves no WAL while it is unreachable, suspended or restarting, so that time is no reason for a clone. */
export function awaitReturningLeader(ctx: StepContext, peer: NodeId, status: NodeStatus): void {
  const { receiver, streaming } = ctx.postgres;
  if (receiver?.leader !== peer || streaming) return;
  const wasUnreachable = hasPassed(ctx, lastContactMsOf(ctx.before, peer), ctx.config.timings.detectMs);
  if (wasUnreachable || status.suspended === true || status.work?.stalled === false) resetUnservedTimeout(ctx);
}

function onClientPaths(ctx: StepContext, clientPaths: ClientPaths): void {
  for (const { node: peer, error } of clientPaths.failed)
    if (ctx.postgres.clientPaths.failed.every(({ node }) => node !== peer))
      ctx.logEvent("error", "client_path_failed", `new clients cannot use PostgreSQL on ${peer}: ${error}`, { peer });
  const { failed: [peer] = [], error } = clientPaths.healthChecks ?? {};
  const isNew = peer !== undefined && ctx.postgres.clientPaths.healthChecks?.failed.includes(peer) !== true;
  if (isNew && peer === knownLeader(ctx.state())?.leader)
    ctx.logEvent("warn", "health_check_failed", `the health check of the leader ${peer} fails: ${error}`, { peer });
  ctx.setPostgres({ clientPaths });
}

/** Progress is only shown by `quorate status`; no decision depends on it. */
function onProgress(ctx: StepContext, { percent, progress }: Extract<ServerReport, { percent: unknown }>): void {
  const { rejoin } = ctx.volatile;
  if (rejoin === null) return;
  if (rejoin.work === null || progress === undefined) return ctx.set({ rejoin: { ...rejoin, percent } });
  const { source, attempt, reason } = rejoin.work;
  ctx.set({ rejoin: { ...rejoin, percent, work: { source, attempt, reason, ...progress } } });
}

function onRevoked(ctx: StepContext, report: Extract<ServerReport, { position: unknown; rulesets: unknown }>): void {
  closeReceipt(ctx, report.position);
  clearWalDamage(ctx);
  updateRelayState(ctx, NOT_RELAYING);
  // Data without a ruleset record counts as empty, because none of its commits was acknowledged. Adopted data is the
  // exception.
  const hasRuleset = effectiveRulesetsOf(report.rulesets) !== undefined;
  const { hadData, systemIdentifier, adopting } = ctx.durable;
  if (hadData && systemIdentifier !== null && systemIdentifier !== report.systemIdentifier) {
    return quarantine(ctx, report.systemIdentifier);
  }
  // Without SQL, missing rulesets do not prove that the data is empty.
  const counts = hadData || report.withoutSql === true;
  // A node whose rulesets were deleted from data that once counted cannot vote. For other purposes, the last known
  // rulesets apply.
  const dropped = counts && !hasRuleset && (adopting == null || report.withoutSql === true);
  const sql = report.withoutSql !== true ? "accepted" : report.replayLsn === undefined ? "blocked" : "recovering";
  const withoutHotStandby = report.withoutHotStandby === true;
  if (sql !== ctx.postgres.sql && sql === "blocked")
    ctx.logEvent("warn", "hot_standby_blocked", whyBlocked(withoutHotStandby, ctx.postgres.problems).text, {});
  if (sql !== ctx.postgres.sql && sql === "recovering" && report.deferredRecovery === undefined)
    ctx.logEvent("info", "crash_recovery", WITHOUT_SQL.recovering.text, {});
  if (dropped && sql === "accepted")
    ctx.logEvent(
      "error",
      "rulesets_dropped",
      withHint(
        "the table that stores the cluster membership is empty or missing, so this node cannot vote",
        "check whether the schema quorate was dropped; a running leader restores it",
      ),
      {},
    );
  const position = counts || hasRuleset ? report.position : POSITION_EMPTY;
  endPositionOnlyVote(ctx, position);
  const rulesets = dropped ? ctx.postgres.rulesets : compact(report.rulesets);
  ctx.setPostgres({
    process: "running",
    sql,
    withoutHotStandby,
    primaryGone: true,
    finalPosition: {
      position,
      replayLsn: report.replayLsn ?? null,
      rulesets: dropped ? null : rulesets,
      partialRecord: report.partialRecord === true,
      receivedMore: report.receivedMore === true,
      emptyTimelines: report.emptyTimelines ?? [],
      restarted: ctx.postgres.restartFirst,
    },
    restartFirst: false,
    delay: report.delayed !== true ? "none" : ctx.postgres.delay === "none" ? "active" : ctx.postgres.delay,
    receiver: null,
    streaming: false,
    position,
    rulesets,
    rejoinOptions: report.rejoinOptions ?? null,
    walFrom: report.walFrom ?? null,
    clientAccess: report.clientAccess,
    failures: 0,
    fault: null,
  });
  // The bootstrap record may be on disk although the sidecar died before receiving the report. A superseded operation
  // may also have swapped in a clone.
  if (hasRuleset && (!hadData || systemIdentifier === null)) {
    ctx.persist({
      hadData: true,
      bootstrapping: TERM_NONE,
      joining: TERM_NONE,
      systemIdentifier: report.systemIdentifier,
    });
  }
  if (hasRuleset && adopting != null) ctx.persist({ adopting: null });
  recordDeferral(ctx, report);
  checkFlushedWal(ctx, report);
}

/** Leaves a data directory untouched and unreported if its system identifier differs from the one in the state file. */
function quarantine(ctx: StepContext, actual: string): void {
  const reason = withHint(
    `the data directory has system identifier ${actual}, expected ` +
      `${ctx.durable.systemIdentifier ?? "that of this node's data"}`,
    "restore the correct data directory",
  );
  ctx.setPostgres({
    data: "wrong_system_id",
    process: "running",
    ...NOT_STREAMING,
    fault: reason,
  });
  ctx.logEvent("error", "foreign_data", reason, { found: actual, expected: ctx.durable.systemIdentifier });
}

function onCloned(ctx: StepContext, report: Extract<ServerReport, { kind: "cloned" }>): void {
  const { clone } = ctx.postgres;
  if (clone === null || clone.op !== report.op) return;
  ctx.setPostgres({
    clone: { ...clone, percent: 100, ready: { position: report.position, systemIdentifier: report.systemIdentifier } },
  });
}

function onSwapped(ctx: StepContext): void {
  const ready = ctx.postgres.clone?.ready;
  const isKept =
    ctx.postgres.clone?.witnessHistory !== undefined ||
    ctx.postgres.data === "wal_damaged" ||
    ctx.durable.discardedCommits !== undefined ||
    previousDataToKeep(ctx.state()) !== null;
  const until = isKept ? "an operator removes it" : "streaming starts";
  const isRestoredInPlace = ctx.postgres.walDamage?.restored === true;
  // The backoff begins when the clone ends, which may be hours after its start.
  if (ctx.postgres.slotLostInTerm === ctx.postgres.clone?.term) recordAction(ctx, "wal_unavailable");
  clearWalDamage(ctx);
  ctx.setPostgres({
    data: "present",
    ...STOPPED,
    clone: null,
    clonesFailed: [],
    previousDataKept: true,
    known: { ...ctx.postgres.known, flushed: null },
    slotLostInTerm: TERM_NONE,
  });
  // The leader served a complete clone, so it was alive until now. It may need this node in order to become
  // established.
  ctx.set({ leaderSeenMs: ctx.nowMs });
  ctx.persist({
    hadData: true,
    bootstrapping: TERM_NONE,
    joining: TERM_NONE,
    ...(ready != null ? { systemIdentifier: ready.systemIdentifier } : {}),
  });
  ctx.logEvent(
    "info",
    "swapped",
    isRestoredInPlace
      ? "the data directory is now on the leader's timeline"
      : `replaced the data directory with the clone; the old data is kept until ${until}`,
    {},
  );
}

function onFailed(ctx: StepContext, report: Extract<ServerReport, { kind: "failed" }>): void {
  const { op, reason, data } = report;
  const { postgres, volatile } = ctx;
  const failures = postgres.failures + 1;
  const { clone } = postgres;
  const cloneFailed = clone !== null && clone.op === op;
  if (cloneFailed) recordCloneFailure(ctx, clone, report.sourceIsCorrupt);
  if (cloneFailed && clone.witnessHistory !== undefined) ctx.set({ rejoin: null });
  const previousOp = ctx.before.postgres.op;
  const what = previousOp?.id === op ? previousOp.what : null;
  const { leading } = volatile;
  const isBootstrapping = leading?.stage === "writing" && leading.request.bootstrapping;
  // An upgrade uses only the first half of a restart.
  const isStopped = what === "restart_primary" && volatile.stopping;
  if (cloneFailed)
    ctx.logEvent("error", "clone_failed", `could not clone the data directory to this node: ${reason}`, {
      reason,
      failures,
    });
  else if (!isStopped && (!isBootstrapping || reason !== postgres.fault))
    ctx.logEvent("error", "postgres_failed", `operation on the local PostgreSQL server failed: ${reason}`, {
      reason,
      failures,
    });
  const { timings } = ctx.config;
  const delayMs = retryDelayMs(timings, failures);
  ctx.setPostgres({
    data: dataAfterFailure(postgres.data, what, data),
    failures,
    fault: cloneFailed ? joinMessages([reason, describeCloneRetry(ctx, clone)]) : reason,
    // Clones have their own delay, which must hold up neither a vote nor a clone from the next leader.
    retryAtMs: ctx.nowMs + (cloneFailed ? Math.min(delayMs, timings.heartbeatMs) : delayMs),
    // After a failed clone, the follower tries to connect to its leader again.
    ...(cloneFailed ? { clone: null, slotLostInTerm: TERM_NONE } : NOT_STREAMING),
  });
  recordWalDamage(ctx, what, report.walDamage);
  if (postgres.tail.deferral !== null) endDeferral(ctx, { code: "failed", detail: reason });
  if (what === "set_relayed") pauseRelaying(ctx);
  // The next position report shows whether the clone replaced the data. If not, the node clones again.
  if (what === "swap") {
    if (clone?.witnessHistory !== undefined) recordCloneFailure(ctx, clone);
    ctx.background({ kind: "cancel_clone" });
    ctx.setPostgres({ clone: null });
  }
  if (leading === null || cloneFailed) return;
  // A failed promotion requires a new term. Stopping replication fences PostgreSQL, whatever its state.
  if (leading.stage === "promoting")
    return stepDown(ctx, "promotion_failed", `could not promote PostgreSQL: ${reason}`);
  // At bootstrap, PostgreSQL would reject the first transaction in another term too. If only this node cannot write, it
  // steps down after the bootstrap timeout.
  if (failures >= LEADER_FAILURES_MAX && !isBootstrapping && report.replicatedFault === undefined)
    stepDownAfterFailures(ctx, failures, reason);
  // The value of `synchronous_standby_names` is now unknown, so the leader sets it again.
  if (what === "set_names" && ctx.volatile.leading !== null) ctx.set({ leading: { ...leading, syncStandbyNames: "" } });
}

function onExited(ctx: StepContext, reason: string): void {
  const wasLeader = ctx.volatile.leading !== null;
  ctx.logEvent("warn", "postgres_exited", `PostgreSQL exited: ${reason}`, { reason });
  ctx.setPostgres({
    ...STOPPED,
    postmasterPid: null,
    // The other nodes are electing. Restarting the former leader immediately would take CPU time from them.
    restartAtMs: wasLeader ? ctx.nowMs + ctx.config.timings.restartByMs : Math.max(ctx.nowMs, ctx.postgres.restartAtMs),
  });
  stepDown(ctx, "postgres_exited", reason);
}

function onDiskSpace(ctx: StepContext, report: Extract<ServerReport, { kind: "disk_space_observed" }>): void {
  const isFull = report.diskSpace.lacking && report.isOnlyTablespace !== true;
  const diskFullSinceMs = isFull ? (ctx.postgres.diskFullSinceMs ?? ctx.nowMs) : null;
  ctx.setPostgres({ room: report.diskSpace, diskFullSinceMs });
}
