/**
 * The leader checks that its quorum LSN advances whenever there is demand.
 *
 * Demand is WAL that no quorum has yet; an idle leader creates some with a small periodic record. This detects a stuck
 * walsender, and a partition that cuts only replication. A hung server reports no WAL at all, so an unanswered query or
 * a failed health probe also counts. A leader without progress steps down if the other nodes could elect a successor,
 * and then leaves the election to them for a while.
 */

import { beginAction, observeFault } from "../automation/backoff.js";
import { maxGrantDelayMs } from "../lease_bounds.js";
import { lookUp } from "../lookup.js";
import type { ProbeKind, ProbeReport } from "../messages/probes.js";
import { decide } from "../proposal/decide.js";
import { byRank, predictReplies } from "../proposal/pre_vote.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Fault } from "../state/automatic_actions.js";
import { canRollBack } from "../state/change.js";
import { hasPassed } from "../state/clock.js";
import type { NodeReply } from "../state/election.js";
import type { Leading, ProbeFailure } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { mustFenceWithinMs } from "../term/lease_deadlines.js";
import { isCommitting } from "../view/advance.js";
import { PROBE_KINDS, probedAs, probeProblem, refusesConnections } from "../view/health.js";
import { isConnected, isRestartingPrimary, isSuspended } from "../view/leadership.js";
import { isStarved } from "../view/overload.js";
import { formatLsn } from "../wal/lsn.js";
import { rollBackChange } from "./lease.js";

/** Extends the stall timeout if the cause is known and ends by itself. */
const EXPLAINED_STALL_FACTOR = 4;

/** Steps down if a health probe of the primary keeps failing while another node passes its probes. */
export function stepDownIfUnhealthy(ctx: StepContext): void {
  for (const probe of PROBE_KINDS) {
    const { leading, progress } = ctx.volatile;
    const failure = progress.probes[probe];
    if (failure?.confirmed !== true || leading === null) continue;
    if (isProbeStarved(ctx, probe, failure) || (probe === "connect" && isBusyWithClients(ctx, failure))) continue;
    const fault = probe === "connect" && failure.error !== null ? "primary_unusable" : "primary_stalled";
    const options = { fault, isUnhealthy: true, needsRestart: failure.needsRestart } as const;
    stepDownIfReplaceable(ctx, leading, "probe_failed", probeProblem(probe, failure).text, options);
  }
}

function isProbeStarved(ctx: StepContext, probe: ProbeKind, { error, sinceMs, answeredMs }: ProbeFailure): boolean {
  return error === null && isStarved(ctx.state(), probe, answeredMs ?? sinceMs);
}

/**
 * Whether logins are slow because of the load, which would follow the clients to the successor. Commits alone do not
 * prove that: existing sessions also work under a hung postmaster, which completes no login at all.
 */
function isBusyWithClients(ctx: StepContext, { error, sinceMs, answeredMs = sinceMs }: ProbeFailure): boolean {
  return (
    error === null && !hasPassed(ctx, answeredMs, ctx.config.timings.slowLoginMs) && isCommitting(ctx.state(), sinceMs)
  );
}

/** @param isObserved this step handles an observation. An older one is no evidence that the quorum is stalled now. */
export function watchProgress(ctx: StepContext, isObserved: boolean): void {
  const { leading, progress } = ctx.volatile;
  const { walHeartbeatIntervalMs, detectMs, stallMs, busyStallMs } = ctx.config.timings;
  if (walHeartbeatIntervalMs === 0 || leading === null || leading.stage !== "established") return;
  // Both have their own time limit.
  if (isRestartingPrimary(ctx) || isSuspended(ctx))
    return ctx.set({ progress: { ...progress, unresponsiveSinceMs: null, walWaitingSinceMs: null } });
  const { unresponsiveSinceMs } = progress;
  if (unresponsiveSinceMs !== null) {
    // The quorum LSN is unknown while PostgreSQL does not respond.
    const isBusy = isCommitting(ctx.state(), unresponsiveSinceMs);
    if (!hasPassed(ctx, unresponsiveSinceMs, isBusy ? busyStallMs : stallMs)) return;
    if (isStarved(ctx.state(), "poll", unresponsiveSinceMs)) return;
    const unresponsiveMs = Math.round(ctx.nowMs - unresponsiveSinceMs);
    return stepDownIfReplaceable(
      ctx,
      leading,
      "postgres_unresponsive",
      `PostgreSQL has not responded for ${unresponsiveMs} ms`,
      { fault: "primary_stalled" },
    );
  }
  const hasPendingWal = leading.flushLsn > leading.quorumLsn;
  const { term, quorumLsn } = leading;
  if (progress.term !== term || quorumLsn > progress.quorumLsn) {
    const walWaitingSinceMs = hasPendingWal ? ctx.nowMs : null;
    return ctx.set({
      progress: { ...progress, term, quorumLsn, advancedMs: ctx.nowMs, walWaitingSinceMs },
    });
  }
  if (hasPendingWal && progress.walWaitingSinceMs !== null) {
    if (!isObserved) return;
    if (isStarved(ctx.state(), "replication", progress.walWaitingSinceMs)) return;
    const factor = stallFactor(ctx, leading, progress.walWaitingSinceMs);
    if (hasPassed(ctx, progress.walWaitingSinceMs, detectMs * factor))
      stepDownIfReplaceable(
        ctx,
        leading,
        "quorum_stalled",
        describeStall(leading, ctx.nowMs - progress.walWaitingSinceMs),
        {
          // A leader that has lost its replication connections is isolated, and is replaced however often that happens.
          fault: isConnected(ctx, leading, leading.effectiveRulesets) ? "primary_stalled" : null,
          tryRemedy: rollBackStalledChange,
        },
      );
    return;
  }
  const idle = !hasPendingWal && hasPassed(ctx, progress.advancedMs, walHeartbeatIntervalMs);
  if (idle) ctx.background({ kind: "write_wal_heartbeat" });
  const advancedMs = idle ? ctx.nowMs : progress.advancedMs;
  if (idle || hasPendingWal) ctx.set({ progress: { ...progress, advancedMs, walWaitingSinceMs: ctx.nowMs } });
}

/** Records when the followers have left a lease request unanswered until the next one. Runs before the step's event. */
export function trackMissedRenewals(ctx: StepContext): void {
  const { timings } = ctx.config;
  if (timings.suspendLimitMs > 0 && mustFenceWithinMs(ctx.state(), ctx.nowMs) <= maxGrantDelayMs(timings))
    ctx.set({ progress: { ...ctx.volatile.progress, renewalMissedMs: ctx.nowMs } });
}

/**
 * The primary keeps serving while this sidecar is stalled, and the responses to its polls and probes wait unread. That time
 * is no evidence against the server. Runs before the step's event.
 */
export function discountOwnStall(ctx: StepContext): void {
  const { heartbeatMs, replicationLeaseMs } = ctx.config.timings;
  if (replicationLeaseMs === 0 || !hasPassed(ctx, ctx.lastStepMs, 2 * heartbeatMs)) return;
  const { progress } = ctx.volatile;
  const stalledMs = ctx.nowMs - ctx.lastStepMs - heartbeatMs;
  const later = (ms: number | null) => (ms === null ? null : ms + stalledMs);
  const postponed = (failure: ProbeFailure | null) =>
    failure && {
      ...failure,
      sinceMs: failure.sinceMs + stalledMs,
      answeredMs: (failure.answeredMs ?? failure.sinceMs) + stalledMs,
    };
  const { connect, flush } = progress.probes;
  ctx.set({
    progress: {
      ...progress,
      resumedMs: ctx.nowMs,
      unresponsiveSinceMs: later(progress.unresponsiveSinceMs),
      walWaitingSinceMs: later(progress.walWaitingSinceMs),
      probes:
        connect === null && flush === null ? progress.probes : { connect: postponed(connect), flush: postponed(flush) },
    },
  });
}

/**
 * A missed renewal shows that the whole network or the followers' hosts were interrupted. Replication recovers later
 * than the sidecars do, because it waits for TCP's next retransmission or for `wal_receiver_timeout`.
 */
function stallFactor(ctx: StepContext, leading: Leading, sinceMs: number): number {
  const { renewalMissedMs } = ctx.volatile.progress;
  const wasInterrupted = renewalMissedMs !== null && sinceMs - renewalMissedMs < ctx.config.timings.stallMs;
  return wasInterrupted || wasNewlyEstablished(ctx, leading, sinceMs) ? EXPLAINED_STALL_FACTOR : 1;
}

/**
 * Whether `atMs` is soon after establishment: within as much time as establishment took. A slow host is still busy then
 * and its followers are starting, so another leader would be no faster.
 */
function wasNewlyEstablished(ctx: StepContext, { startedMs, establishedMs }: Leading, atMs: number): boolean {
  if (establishedMs === null) return false;
  return atMs < establishedMs + Math.min(establishedMs - startedMs, ctx.config.timings.bootstrapMs);
}

/**
 * Rolls back a ruleset change if commits wait only for nodes of the new ruleset, since another leader would do no
 * better. The stall timer then restarts.
 */
function rollBackStalledChange(ctx: StepContext, leading: Leading): boolean {
  const { change } = leading;
  if (!canRollBack(change) || !isConnected(ctx, leading, [change.before])) return false;
  rollBackChange(ctx, change, "the joint quorum of the old and new rulesets is making no progress");
  ctx.set({ progress: { ...ctx.volatile.progress, walWaitingSinceMs: ctx.nowMs } });
  return true;
}

/** A poll of PostgreSQL that started `ms` ago has had no response. */
export function onPollUnanswered(ctx: StepContext, ms: number): void {
  const { leading, progress, nowMs } = ctx.volatile;
  if (leading === null || progress.unresponsiveSinceMs !== null) return;
  ctx.set({ progress: { ...progress, unresponsiveSinceMs: nowMs - ms } });
}

/** Runs before the leader stores the new observation. */
export function onPollAnswered(ctx: StepContext): void {
  const { leading, progress } = ctx.volatile;
  const { unresponsiveSinceMs, walWaitingSinceMs } = progress;
  // The heartbeat may be written late, so it waits for a quorum only from the poll that first shows it.
  if (walWaitingSinceMs !== null && leading !== null && leading.flushLsn <= leading.quorumLsn)
    return ctx.set({ progress: { ...progress, unresponsiveSinceMs: null, walWaitingSinceMs: ctx.nowMs } });
  if (unresponsiveSinceMs === null) return;
  // The time during which the server stalled does not count against its quorum.
  const since =
    walWaitingSinceMs === null ? null : Math.min(ctx.nowMs, walWaitingSinceMs + ctx.nowMs - unresponsiveSinceMs);
  ctx.set({ progress: { ...progress, unresponsiveSinceMs: null, walWaitingSinceMs: since } });
}

function describeStall({ quorumLsn }: Leading, ms: number): string {
  return `the quorum LSN has not advanced beyond ${formatLsn(quorumLsn)} for ${Math.round(ms)} ms`;
}

interface StepDownOptions {
  /** The fault whose backoff applies. */
  readonly fault: Fault | null;
  /** Without a successor, this node steps down too, because that restarts its server. */
  readonly needsRestart?: boolean;
  /** Tries a remedy that keeps the term, and returns whether one was applied. */
  readonly tryRemedy?: (ctx: StepContext, leading: Leading) => boolean;
  /** The fault is known to be in this node's own server. */
  readonly isUnhealthy?: boolean;
  /** The acceptable successors. Default: all nodes. */
  readonly among?: readonly NodeId[];
}

export function stepDownIfReplaceable(
  ctx: StepContext,
  leading: Leading,
  code: string,
  reason: string,
  { fault, tryRemedy = () => false, isUnhealthy = false, needsRestart = false, among }: StepDownOptions,
): void {
  const { progress, nowMs, election } = ctx.volatile;
  const { detectMs, actionBackoffMs, observeIdleMs } = ctx.config.timings;
  if (fault === "primary_stalled" && waitsBehindCheckpoint(ctx)) return;
  if (fault !== null) observeFault(ctx, fault, reason);
  // While elections are paused, there would be no successor.
  if (ctx.durable.pause.paused) return;
  const { successor, waitsForDisks } = successorWithout(ctx, leading, isUnhealthy);
  if (waitsForDisks && !needsRestart) return ctx.set({ progress: { ...progress, disksBusyMs: nowMs } });
  // Disks that have just recovered need time to flush their backlog. They may have been busy for another poll.
  const disksCatchUp = progress.disksBusyMs !== null && !hasPassed(ctx, progress.disksBusyMs, detectMs + observeIdleMs);
  if (disksCatchUp && !refusesConnections(ctx)) return;
  if (successor === null ? !needsRestart : tryRemedy(ctx, leading) || among?.includes(successor) === false) return;
  if (fault !== null && !beginAction(ctx, fault)) return;
  const notBeforeMs = nowMs + detectMs;
  ctx.set({
    progress: {
      ...progress,
      walWaitingSinceMs: null,
      unresponsiveSinceMs: null,
      abstainUntilMs: notBeforeMs,
      yieldUntilMs: nowMs + actionBackoffMs,
    },
  });
  if (election.stage === "idle") ctx.set({ election: { ...election, notBeforeMs } });
  const remedy = successor === null ? "only a restart repairs that" : `${successor} can take over as leader`;
  stepDown(ctx, code, `${reason}, and ${remedy}`);
}

/** A clone, a rewind or a backup would request the same checkpoint from the successor. */
function waitsBehindCheckpoint(ctx: StepContext): boolean {
  const { flush } = ctx.volatile.progress.probes;
  return flush?.duringCheckpoint === true && !hasPassed(ctx, flush.sinceMs, ctx.config.timings.busyStallMs);
}

interface Successor {
  readonly successor: NodeId | null;
  /** There is no successor because the other nodes are blocked on their disks or fail their health probes. */
  readonly waitsForDisks: boolean;
}

/**
 * The node that would be elected without this one, according to the statuses. If the reachable nodes are not a quorum
 * for this leader, its own vote counts too: where quorums depend on the leader, they may be a quorum for another node.
 * An unhealthy server's vote is not counted.
 */
function successorWithout(ctx: StepContext, leading: Leading, isUnhealthy: boolean): Successor {
  const reason = { term: leading.term, leader: ctx.self, firstHand: true, cause: "", sinceMs: ctx.nowMs };
  const all = predictReplies(ctx.state(), reason);
  const rules = withLiveIncarnations(leading.effectiveRulesets, leading.liveIncarnations);
  const statusOf = (id: NodeId) => lookUp(ctx.volatile.peers, id)?.status;
  // A busy walreceiver or a slow restart explains a stalled quorum, but not a fault of the primary.
  const isWorking = (id: NodeId) => statusOf(id)?.receiverBusy === true || statusOf(id)?.work?.stalled === false;
  const isBusy = (id: NodeId) => statusOf(id)?.cannotFlush === true || (!isUnhealthy && isWorking(id));
  const others = all.map(({ id }) => id).filter((id) => id !== ctx.self);
  // A follower's slow disk does not explain an error on the primary, and waiting would not fix it.
  const busy = refusesConnections(ctx) ? [] : others.filter(isBusy);
  const responsive = new Set([...(isUnhealthy ? [] : [ctx.self]), ...others.filter((id) => !isBusy(id))]);
  let waitsForDisks = false;
  const elected = (answers: readonly NodeReply[]): NodeId | null => {
    const decision = decide(answers, ctx.config.initial, byRank(ctx.state()));
    if (!decision.ok || decision.proposal.bootstrapping) return null;
    const { candidate } = decision.proposal;
    if (statusOf(candidate)?.cannotConnect === true) {
      waitsForDisks = true;
      return null;
    }
    // A successor whose quorum needs the busy nodes would wait for the same disks.
    if (busy.length === 0 || (responsive.has(candidate) && satisfiedAll(rules, candidate, responsive)))
      return candidate;
    waitsForDisks = true;
    return null;
  };
  const without = elected(all.filter((a) => a.id !== ctx.self));
  const voters = all.filter((a) => a.voter && lookUp(leading.liveIncarnations, a.id) === a.incarnation);
  const reachable = new Set([ctx.self, ...voters.map((a) => a.id)]);
  const successor =
    without !== null || isUnhealthy || satisfiedAll(rules, ctx.self, reachable) ? without : elected(all);
  return { successor, waitsForDisks: successor === null && waitsForDisks };
}

/** Tracks for how long each health probe has failed: design/detection.md#health-probes. */
export function onProbed(ctx: StepContext, { probe, result }: ProbeReport): void {
  const before = ctx.volatile.progress.probes[probe];
  if (result.kind === "ok") {
    if (before?.confirmed === true)
      ctx.logEvent("info", "probe_recovered", `PostgreSQL health check: the ${probe} probe succeeds again`, { probe });
    if (before !== null) setFailure(ctx, probe, null);
    return;
  }
  const error = result.kind === "failed" ? result.error : null;
  const needsRestart = result.kind === "failed" && result.needsRestart === true;
  if (before === null) {
    const startedMs = ctx.nowMs - (result.kind === "pending" ? result.ms : 0);
    const sinceMs = Math.max(startedMs, ctx.volatile.progress.resumedMs ?? startedMs);
    setFailure(ctx, probe, { sinceMs, error, needsRestart, flushLsn: ctx.postgres.flushLsn, confirmed: false });
  } else if (error !== null && error !== before.error) setFailure(ctx, probe, { ...before, error, needsRestart });
  else if (result.kind === "pending" && result.answeredLate)
    setFailure(ctx, probe, { ...before, answeredMs: ctx.nowMs });
  const failure = ctx.volatile.progress.probes[probe];
  if (result.kind === "pending" && result.duringCheckpoint && failure !== null && !failure.duringCheckpoint)
    setFailure(ctx, probe, { ...failure, duringCheckpoint: true });
}

/**
 * Confirms a failure that has outlasted a tolerated stall, and drops the results of a server that is no longer probed.
 */
export function watchProbes(ctx: StepContext): void {
  for (const probe of PROBE_KINDS) {
    const failure = ctx.volatile.progress.probes[probe];
    if (failure === null) continue;
    const role = probedAs(ctx.state());
    if (role === null) setFailure(ctx, probe, null);
    else if (probe === "flush" && role === "primary" && ctx.postgres.flushLsn !== failure.flushLsn)
      // The disk is slow, or the probe waits behind a huge record. Neither is a fault while the flush LSN advances.
      setFailure(ctx, probe, { ...failure, sinceMs: ctx.nowMs, flushLsn: ctx.postgres.flushLsn, confirmed: false });
    else if (!failure.confirmed && hasPassed(ctx, failure.sinceMs, ctx.config.timings.stallMs)) {
      if (isProbeStarved(ctx, probe, failure)) continue;
      setFailure(ctx, probe, { ...failure, confirmed: true });
      const { code, text } = probeProblem(probe, failure);
      ctx.logEvent("error", "probe_failed", text, { probe, code });
    }
  }
}

function setFailure(ctx: StepContext, probe: ProbeKind, failure: ProbeFailure | null): void {
  const { progress } = ctx.volatile;
  ctx.set({ progress: { ...progress, probes: { ...progress.probes, [probe]: failure } } });
}
