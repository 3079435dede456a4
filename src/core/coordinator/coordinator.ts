/**
 * The coordinator runs elections (docs/development/elections.md#leader-election).
 *
 * Stages: idle → recruiting → catching up (if the candidate is missing WAL) → promoting → idle. An election starts when
 * this node suspects the leader and the pre-vote shows that it would succeed. With too few replies, the coordinator
 * retries in the same term. A term is spent when another attempt outbids it, when the coordinator restarts and loses
 * its attempt, or when `Promote` has been sent.
 */

import { lookUp } from "../lookup.js";
import type { Blocked } from "../messages/nodes.js";
import { findAdoptionBlocker } from "../operations/adopt.js";
import { candidateRule, isOverriddenByFailover, requestedElection } from "../operations/failover.js";
import { electionAfterRestore } from "../operations/restore.js";
import { decideCached } from "../proposal/decision_cache.js";
import { MISSING_MEMBER_CODES } from "../proposal/force_remove.js";
import { predictReplies, rankOf } from "../proposal/pre_vote.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed, leaderlessSinceMs } from "../state/clock.js";
import type { Idle } from "../state/election.js";
import type { Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { blockedBySuspension } from "../term/lease_deadlines.js";
import { lastAdvanceMs, nodesInTerm } from "../view/advance.js";
import { blockedByFollowers, blockedByFullDisk, hasFullDisk, refineBlocked } from "../view/blocked.js";
import { highestTerm, isExcessiveTerm } from "../view/leaders.js";
import { waitsForQuorum, yieldsToElection } from "../view/leadership.js";
import { membersWithStatus } from "../view/membership.js";
import { mayReturnAsLeader } from "../view/paused_leader.js";
import { requestedRemoval } from "../view/region_evidence.js";
import { blockedByRestore, restoringPeer } from "../view/restore.js";
import { hasVote } from "../view/self.js";
import {
  electionDelayFactor,
  electionsKeepFailing,
  isAwaited,
  mayBeBusy,
  timeoutFactor,
} from "../view/timeout_scaling.js";
import { TERM_NONE } from "../wal/position.js";
import { advanceCatchingUp, futileCatchUps } from "./catching_up.js";
import { abandonElection, allowsOnlyReturn, decideOnReturn } from "./election.js";
import { reasonToEndOwnTerm } from "./own_term.js";
import { advancePromoting } from "./promoting.js";
import { advanceRecruiting, startElection } from "./recruiting.js";

/**
 * Delay of an election whose candidate has a full disk, which no election can fix. It ends early once space is free.
 */
const FULL_DISK_PAUSE_MS = 120_000;
/** Delay of an election that the same node would win again while its followers cannot clone or connect. */
const SAME_LEADER_PAUSE_MS = 600_000;

/** Starts, advances or ends an election. Called after every event. */
export function coordinate(ctx: StepContext): void {
  restartForRemoval(ctx);
  restartForFailover(ctx);
  const { election } = ctx.volatile;
  switch (election.stage) {
    case "idle":
      return considerElection(ctx, election);
    case "recruiting":
      return advanceRecruiting(ctx, election);
    case "catching_up":
      return advanceCatchingUp(ctx, election);
    case "promoting":
      return advancePromoting(ctx, election);
  }
}

/**
 * A forced removal needs a term of its own. Earlier promises do not record it, and earlier replies may be outdated: a
 * damaged node that replied and was then stopped would count as still responding.
 */
function restartForRemoval(ctx: StepContext): void {
  const { election, leaderTransfer } = ctx.volatile;
  if (leaderTransfer?.forceRemoval === undefined) return;
  if (election.stage !== "recruiting" && election.stage !== "catching_up") return;
  const { startedMs, removes = [] } = election.stage === "recruiting" ? election : election.recruiting;
  if (startedMs < leaderTransfer.sinceMs || requestedRemoval(ctx.state())?.some((id) => !removes.includes(id)))
    abandonElection(ctx, election, "force_removal", "an operator requested a forced removal", false);
}

/** A recruitment has no candidate yet, so it continues under the request. */
function restartForFailover(ctx: StepContext): void {
  const { election } = ctx.volatile;
  if (election.stage !== "promoting" && election.stage !== "catching_up") return;
  // A candidate that was chosen after the request already conforms to it.
  const chosenMs = election.stage === "promoting" ? election.decidedMs : election.sinceMs;
  if (isOverriddenByFailover(ctx, election.term, chosenMs))
    abandonElection(ctx, election, "failover", "an operator requested a failover", false);
}

function considerElection(ctx: StepContext, idle: Idle): void {
  // A restore has its own time limits, and an election would end it.
  const restoring = restoringPeer(ctx.state());
  if (restoring !== null) return reportRestore(ctx, restoring);
  const requested = requestedElection(ctx) ?? electionAfterRestore(ctx);
  const detected = reasonToElect(ctx);
  if (detected !== null && isPreventedByPause(ctx, idle, detected)) return reportPausedElection(ctx, detected);
  const reason = requested ?? detected;
  if (reason === null) {
    reportMissingQuorum(ctx);
    if (ctx.volatile.possibleSinceMs !== null) ctx.set({ possibleSinceMs: null });
    if (idle.failedAttempts > 0 && leaderlessSinceMs(ctx.volatile) === ctx.nowMs)
      ctx.set({ election: { ...idle, failedAttempts: 0 } });
    return;
  }
  if (ctx.volatile.stopping || !hasVote(ctx)) return;
  const adoptionBlocker = findAdoptionBlocker(ctx);
  const futile = requested === null ? futileCatchUps(ctx, idle) : [];
  const decision =
    adoptionBlocker === null
      ? decideCached(ctx.config, predictReplies(ctx.state(), reason), candidateRule(ctx), futile)
      : ({ ok: false, blocked: adoptionBlocker } as const);
  if (!decision.ok) {
    const blocked = refineBlocked(ctx.state(), decision.blocked, ctx.volatile.blocked);
    ctx.set({ blocked, possibleSinceMs: null });
    logBlocked(ctx, blocked, reason);
    return;
  }
  // The rank delay starts when the election becomes possible, and again when another coordinator abandons its election.
  // Otherwise all waiting nodes would start together and outbid each other.
  const isElecting = isOtherCoordinatorActive(ctx);
  const possibleSinceMs = (isElecting ? null : ctx.volatile.possibleSinceMs) ?? ctx.nowMs;
  const state = ctx.state();
  const { candidate } = decision.proposal;
  const isDiskFull = requested === null && electionsKeepFailing(state) && hasFullDisk(state, candidate);
  const wouldKeepLeader =
    requested === null && electionsKeepFailing(state) && candidate === reason.leader && waitsForFollowers(ctx, reason);
  const futileElection = wouldKeepLeader
    ? blockedByFollowers(candidate)
    : isDiskFull
      ? blockedByFullDisk(candidate)
      : null;
  const blocked = futileElection === null ? null : refineBlocked(state, futileElection, ctx.volatile.blocked);
  ctx.set({ blocked, possibleSinceMs });
  if (blocked !== null) logBlocked(ctx, blocked, reason);
  // The rank delay is scaled on slow hosts: if `Recruit` arrives late, two coordinators start together and neither
  // wins.
  const ranksMs = requested === null ? rankOf(state) * ctx.config.timings.rankDelayMs * electionDelayFactor(state) : 0;
  const pauseMs = wouldKeepLeader ? SAME_LEADER_PAUSE_MS : isDiskFull ? FULL_DISK_PAUSE_MS : 0;
  const startAtMs = Math.max(reason.sinceMs, possibleSinceMs) + ranksMs + pauseMs;
  if (!hasPassed(ctx, Math.max(idle.notBeforeMs, startAtMs))) return;
  if (ctx.volatile.notMember && reason.leader === ctx.self)
    return stepDown(
      ctx,
      "not_member",
      `${reason.cause}; this node is not a member, so the members must elect a new leader`,
    );
  if (ctx.volatile.notMember || isElecting) return;
  startElection(ctx, reason, idle.failedAttempts);
}

/**
 * Whether this node leads the suspected term and is only waiting for followers to flush its first record. Another term
 * would just restart their work. Waiting does not help if a member refuses the term or PostgreSQL hangs.
 */
function waitsForFollowers(ctx: StepContext, { term }: Suspicion): boolean {
  const { leading, progress } = ctx.volatile;
  if (leading?.term !== term || leading.stage !== "establishing" || leading.refusedSinceMs !== null) return false;
  const { unresponsiveSinceMs } = progress;
  return (
    unresponsiveSinceMs === null ||
    !hasPassed(ctx, unresponsiveSinceMs, ctx.config.timings.detectMs * timeoutFactor(ctx.state()))
  );
}

/**
 * First-hand evidence takes precedence: a suspicion that no other node confirms must not hide that this leader's own
 * term cannot continue.
 */
function reasonToElect(ctx: StepContext): Suspicion | null {
  const { suspicion } = ctx.volatile;
  return suspicion?.firstHand === true ? suspicion : (reasonToEndOwnTerm(ctx) ?? suspicion);
}

function reportRestore(ctx: StepContext, node: NodeId): void {
  ctx.set({ blocked: refineBlocked(ctx.state(), blockedByRestore(node), ctx.volatile.blocked), possibleSinceMs: null });
}

function isPreventedByPause(ctx: StepContext, idle: Idle, reason: Suspicion): boolean {
  if (!allowsOnlyReturn(ctx)) return false;
  if (!mayReturnAsLeader(ctx.state()) || !hasVote(ctx)) return true;
  return !decideOnReturn(ctx, predictReplies(ctx.state(), reason), futileCatchUps(ctx, idle)).ok;
}

/** Reports the election that this node would start if elections were not paused. */
function reportPausedElection(ctx: StepContext, reason: Suspicion): void {
  const { by } = ctx.durable.pause;
  const blocked: Blocked = findQuorumLoss(ctx, reason) ?? {
    code: "paused",
    reason: `${reason.cause}, but elections are paused (requested through node ${by})`,
    missing: [],
    nextStep: "run quorate resume to enable elections, or quorate failover to hold a single election",
  };
  ctx.set({ blocked: refineBlocked(ctx.state(), blocked, ctx.volatile.blocked), possibleSinceMs: null });
  // The leader may have stopped for `quorate uninstall`, whose notice arrives later and only corrects the status.
  const nextStep = "quorate status shows whether elections can be enabled safely";
  logBlocked(ctx, blocked.code === "paused" ? { ...blocked, nextStep } : blocked, reason);
}

/** A quorum loss takes precedence over a pause, because neither `resume` nor `failover` would elect a leader. */
function findQuorumLoss(ctx: StepContext, reason: Suspicion): Blocked | null {
  if (!hasVote(ctx)) return null;
  const replies = predictReplies(ctx.state(), { ...reason, firstHand: true });
  const decision = decideCached(ctx.config, replies, candidateRule(ctx));
  if (decision.ok || !MISSING_MEMBER_CODES.has(decision.blocked.code)) return null;
  return { ...decision.blocked, reason: `${decision.blocked.reason}. Elections are also paused` };
}

/** If this node leads and is waiting for a quorum, reports the missing followers in the log and in `quorate status`. */
function reportMissingQuorum(ctx: StepContext): void {
  const { blocked } = ctx.volatile;
  const missing = blockedBySuspension(ctx) ?? waitsForQuorum(ctx);
  const quorumBlocker = missing === null ? null : refineBlocked(ctx.state(), missing, blocked);
  if (quorumBlocker === blocked) return;
  ctx.set({ blocked: quorumBlocker });
  const hasChanged = quorumBlocker?.code !== blocked?.code || quorumBlocker?.missing.join() !== blocked?.missing.join();
  if (quorumBlocker !== null && hasChanged)
    ctx.logEvent("warn", "blocked_no_quorum", `${quorumBlocker.reason}. Hint: ${quorumBlocker.nextStep}.`, {
      missing: quorumBlocker.missing,
    });
}

/** Logs each cause once, after the other nodes have had time to send their statuses. */
function logBlocked(ctx: StepContext, blocked: Blocked, reason: Suspicion): void {
  const key = `${reason.term}/${blocked.code}/${blocked.missing.join()}`;
  if (key === ctx.volatile.lastLoggedBlock || !hasPassed(ctx, reason.sinceMs, 2 * ctx.config.timings.heartbeatMs))
    return;
  ctx.set({ lastLoggedBlock: key });
  ctx.logEvent("warn", `blocked_${blocked.code}`, `${blocked.reason}. Hint: ${blocked.nextStep}.`, {
    missing: blocked.missing,
  });
}

/**
 * Whether another coordinator is active, in which case a second one would only outbid it. This node waits up to 2 ×
 * `detect`, scaled by `timeoutFactor`, because the other coordinator may reach fewer nodes. It waits longer while that
 * coordinator awaits its reply, or while a node that it has recruited advances.
 */
function isOtherCoordinatorActive(ctx: StepContext): boolean {
  const state = ctx.state();
  const highest = highestTerm(ctx);
  if (awaitsStatusOfCoordinator(ctx) || yieldsToElection(ctx)) return true;
  // The reply is slow because PostgreSQL is replaying, catching up or stopping for adoption. Any coordinator would have
  // to wait for it.
  const isNeeded = isAwaited(ctx) || ctx.durable.adopting != null;
  const timeoutMs = isNeeded ? Number.POSITIVE_INFINITY : 2 * ctx.config.timings.detectMs * timeoutFactor(state);
  return membersWithStatus(state).some(
    ([, peer]) =>
      mayBeBusy(state, peer) &&
      peer.status.electing > TERM_NONE &&
      peer.status.electing >= highest &&
      !isExcessiveTerm(ctx, peer.status.electing) &&
      !isOverriddenByFailover(ctx, peer.status.electing, peer.electingSinceMs) &&
      !hasPassed(
        ctx,
        Math.max(peer.electingSinceMs, lastAdvanceMs(state, nodesInTerm(state, peer.status.electing))),
        timeoutMs,
      ),
  );
}

/**
 * `Recruit` can arrive before the status that announces its election. That status is due within one heartbeat interval.
 */
function awaitsStatusOfCoordinator(ctx: StepContext): boolean {
  const { pending, peers } = ctx.volatile;
  if (pending === null || pending.attempt.node === ctx.self) return false;
  const { promise = TERM_NONE, electing = TERM_NONE } = lookUp(peers, pending.attempt.node)?.status ?? {};
  if (promise >= pending.term || electing >= pending.term) return false;
  return !hasPassed(ctx, pending.sinceMs, ctx.config.timings.heartbeatMs * timeoutFactor(ctx.state()));
}
