/**
 * The leader checks that its quorum LSN advances whenever there is demand.
 *
 * Demand is WAL that no quorum has yet; an idle leader creates some with a small periodic record. This detects a stuck
 * walsender, and a partition that cuts only replication. A hung server reports no WAL at all, so an unanswered query or
 * a failed health probe also counts. A leader without progress steps down if the other nodes could elect a successor,
 * and then leaves the election to them for a while.
 */

import { formatLsn } from "../log/lsn.js";
import { lookUp } from "../look_up.js";
import type { ProbeKind, ProbeReport } from "../messages/probes.js";
import { decide } from "../proposal/decide.js";
import { answersFromStatuses, byRank } from "../proposal/from_statuses.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { mayBeGivenUp } from "../state/change.js";
import { hasPassed } from "../state/clock.js";
import type { Answer } from "../state/election.js";
import type { Leading, ProbeFailure } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/office.js";
import { PROBE_KINDS, probedAs, refusesConnections, troubleOf } from "../view/health.js";
import { isConnected } from "../view/office.js";
import { giveUpChange } from "./lease.js";

const SETTLING_TIMES = 4;

/** Steps down if a health probe of the primary keeps failing while another node passes its probes. */
export function leaveIfUnhealthy(ctx: StepContext): void {
  for (const probe of PROBE_KINDS) {
    const { leading, progress } = ctx.volatile;
    const failure = progress.probes[probe];
    if (failure?.confirmed !== true || leading === null) continue;
    // Overload follows the clients, so a node that stepped down recently tolerates a longer stall.
    const { stallMs, detectMs } = ctx.config.timings;
    const mayBeLoad = failure.error === null && !hasPassed(ctx, progress.mustLeadUntilMs);
    if (mayBeLoad && !hasPassed(ctx, failure.sinceMs, stallMs + detectMs)) continue;
    yieldIfOthersCan(ctx, leading, "probe_failed", troubleOf(probe, failure).text, { isUnhealthy: true });
  }
}

export function watchProgress(ctx: StepContext): void {
  const { leading, progress } = ctx.volatile;
  const { demandEveryMs, detectMs, stallMs } = ctx.config.timings;
  if (demandEveryMs === 0 || leading === null || leading.stage !== "established") return;
  const { silentSinceMs } = progress;
  if (silentSinceMs !== null) {
    // The quorum LSN is unknown while PostgreSQL does not respond.
    if (!hasPassed(ctx, silentSinceMs, stallMs)) return;
    const silentMs = Math.round(ctx.nowMs - silentSinceMs);
    return yieldIfOthersCan(ctx, leading, "postgres_unresponsive", `PostgreSQL has not responded for ${silentMs} ms`);
  }
  const owed = leading.flushLsn > leading.quorumLsn;
  const { term, quorumLsn } = leading;
  if (progress.term !== term || quorumLsn > progress.quorumLsn) {
    const demandedMs = owed ? ctx.nowMs : null;
    return ctx.set({ progress: { ...progress, term, quorumLsn, advancedMs: ctx.nowMs, demandedMs } });
  }
  if (progress.demandedMs !== null) {
    const times = wasSettling(ctx, leading, progress.demandedMs) ? SETTLING_TIMES : 1;
    if (hasPassed(ctx, progress.demandedMs, detectMs * times))
      yieldIfOthersCan(ctx, leading, "quorum_stalled", stalled(leading, ctx.nowMs - progress.demandedMs), {
        helpsItself: takesBackAChange,
      });
    return;
  }
  const idle = !owed && hasPassed(ctx, progress.advancedMs, demandEveryMs);
  if (idle) ctx.background({ kind: "write_wal_heartbeat" });
  if (idle || owed) ctx.set({ progress: { ...progress, demandedMs: ctx.nowMs } });
}

/**
 * Whether `atMs` is soon after establishment: within as much time as establishment took. A slow host is still busy then
 * and its followers are starting, so another leader would be no faster.
 */
function wasSettling(ctx: StepContext, { startedMs, establishedMs }: Leading, atMs: number): boolean {
  if (establishedMs === null) return false;
  return atMs < establishedMs + Math.min(establishedMs - startedMs, ctx.config.timings.foundMs);
}

/**
 * Rolls back a ruleset change if commits wait only for nodes of the new ruleset, since another leader would do no
 * better. The stall timer then restarts.
 */
function takesBackAChange(ctx: StepContext, leading: Leading): boolean {
  const { change } = leading;
  if (!mayBeGivenUp(change) || !isConnected(ctx, leading, [change.before])) return false;
  giveUpChange(ctx, change, "the joint quorum of the old and new rulesets is making no progress");
  ctx.set({ progress: { ...ctx.volatile.progress, demandedMs: ctx.nowMs } });
  return true;
}

/** A poll of PostgreSQL that started `ms` ago has had no response. */
export function onUnanswered(ctx: StepContext, ms: number): void {
  const { leading, progress, nowMs } = ctx.volatile;
  if (leading === null || progress.silentSinceMs !== null) return;
  ctx.set({ progress: { ...progress, silentSinceMs: nowMs - ms } });
}

export function onAnswered(ctx: StepContext): void {
  const { progress } = ctx.volatile;
  const { silentSinceMs, demandedMs } = progress;
  if (silentSinceMs === null) return;
  // The time during which the server stalled does not count against its quorum.
  const since = demandedMs === null ? null : Math.min(ctx.nowMs, demandedMs + ctx.nowMs - silentSinceMs);
  ctx.set({ progress: { ...progress, silentSinceMs: null, demandedMs: since } });
}

function stalled({ quorumLsn }: Leading, ms: number): string {
  return `the quorum LSN has not advanced beyond ${formatLsn(quorumLsn)} for ${Math.round(ms)} ms`;
}

interface Yielding {
  /** Tries a remedy that keeps the term, and returns whether one was applied. */
  readonly helpsItself?: (ctx: StepContext, leading: Leading) => boolean;
  /** The fault is known to be in this node's own server. */
  readonly isUnhealthy?: boolean;
}

function yieldIfOthersCan(
  ctx: StepContext,
  leading: Leading,
  code: string,
  why: string,
  { helpsItself = () => false, isUnhealthy = false }: Yielding = {},
): void {
  const { progress, nowMs, election } = ctx.volatile;
  const { detectMs, stallAgainMs } = ctx.config.timings;
  // While elections are paused, there would be no successor.
  const stays = (!isUnhealthy && nowMs < progress.mustLeadUntilMs) || ctx.durable.pause.paused;
  const { successor, waitsForDisks } = stays ? NO_SUCCESSOR : successorWithout(ctx, leading, isUnhealthy);
  if (waitsForDisks) return ctx.set({ progress: { ...progress, disksBusyMs: nowMs } });
  // Disks that have just recovered need time to flush their backlog.
  const disksCatchUp = progress.disksBusyMs !== null && !hasPassed(ctx, progress.disksBusyMs, detectMs);
  if (disksCatchUp && !refusesConnections(ctx)) return;
  if (successor === null || helpsItself(ctx, leading)) return;
  const notBeforeMs = nowMs + detectMs;
  ctx.set({
    progress: {
      ...progress,
      demandedMs: null,
      silentSinceMs: null,
      standsDownUntilMs: notBeforeMs,
      mustLeadUntilMs: nowMs + stallAgainMs,
    },
  });
  if (election.stage === "idle") ctx.set({ election: { ...election, notBeforeMs } });
  stepDown(ctx, code, `${why}, and ${successor} can take over as leader`);
}

interface Successor {
  readonly successor: NodeId | null;
  /** There is no successor because the other nodes are blocked on their disks or fail their health probes. */
  readonly waitsForDisks: boolean;
}

const NO_SUCCESSOR: Successor = { successor: null, waitsForDisks: false };

/**
 * The node that would be elected without this one, according to the statuses. If the reachable nodes are not a quorum
 * for this leader, its own vote counts too: where quorums depend on the leader, they may be a quorum for another node.
 * An unhealthy server's vote is not counted.
 */
function successorWithout(ctx: StepContext, leading: Leading, isUnhealthy: boolean): Successor {
  const reason = { term: leading.term, leader: ctx.self, firstHand: true, cause: "", sinceMs: ctx.nowMs };
  const all = answersFromStatuses(ctx.state(), reason);
  const rules = withLiveIncarnations(leading.rulesInForce, leading.liveIncarnations);
  const statusOf = (id: NodeId) => lookUp(ctx.volatile.peers, id)?.status;
  // A walreceiver is often busy under heavy writes. That explains a stalled quorum, but not a fault of the primary.
  const isBusy = (id: NodeId) =>
    statusOf(id)?.cannotFlush === true || (!isUnhealthy && statusOf(id)?.receiverBusy === true);
  const others = all.map(({ id }) => id).filter((id) => id !== ctx.self);
  // A follower's slow disk does not explain an error on the primary, and waiting would not fix it.
  const busy = refusesConnections(ctx) ? [] : others.filter(isBusy);
  const quick = new Set([...(isUnhealthy ? [] : [ctx.self]), ...others.filter((id) => !isBusy(id))]);
  let waitsForDisks = false;
  const elected = (answers: readonly Answer[]): NodeId | null => {
    const decision = decide(answers, ctx.config.initial, byRank(ctx.state()));
    if (!decision.ok || decision.proposal.founding) return null;
    const { candidate } = decision.proposal;
    if (statusOf(candidate)?.cannotConnect === true) {
      waitsForDisks = true;
      return null;
    }
    // A successor whose quorum needs the busy nodes would wait for the same disks.
    if (busy.length === 0 || (quick.has(candidate) && satisfiedAll(rules, candidate, quick))) return candidate;
    waitsForDisks = true;
    return null;
  };
  const without = elected(all.filter((a) => a.id !== ctx.self));
  const voters = all.filter((a) => a.voter && lookUp(leading.liveIncarnations, a.id) === a.incarnation);
  const heard = new Set([ctx.self, ...voters.map((a) => a.id)]);
  const successor = without !== null || isUnhealthy || satisfiedAll(rules, ctx.self, heard) ? without : elected(all);
  return { successor, waitsForDisks: successor === null && waitsForDisks };
}

/** Tracks for how long each health probe has failed: docs/development/protocol.md#health-probes. */
export function onProbed(ctx: StepContext, { probe, result }: ProbeReport): void {
  const before = ctx.volatile.progress.probes[probe];
  if (result.kind === "ok") {
    if (before?.confirmed === true) ctx.note("info", "probe_recovered", `the ${probe} probe succeeds again`, { probe });
    if (before !== null) setFailure(ctx, probe, null);
    return;
  }
  const error = result.kind === "failed" ? result.error : null;
  if (before === null) {
    const sinceMs = ctx.nowMs - (result.kind === "pending" ? result.ms : 0);
    setFailure(ctx, probe, { sinceMs, error, flushLsn: ctx.postgres.flushLsn, confirmed: false });
  } else if (error !== null && error !== before.error) setFailure(ctx, probe, { ...before, error });
}

/** Confirms a failure that has outlasted a tolerated stall, and drops the results of a server that is no longer probed. */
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
      setFailure(ctx, probe, { ...failure, confirmed: true });
      const { code, text } = troubleOf(probe, failure);
      ctx.note("error", "probe_failed", text, { probe, code });
    }
  }
}

function setFailure(ctx: StepContext, probe: ProbeKind, failure: ProbeFailure | null): void {
  const { progress } = ctx.volatile;
  ctx.set({ progress: { ...progress, probes: { ...progress.probes, [probe]: failure } } });
}
