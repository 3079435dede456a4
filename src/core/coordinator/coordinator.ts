/**
 * The coordinator runs elections (design/elections.md#leader-election).
 *
 * Stages: idle → recruiting → catching up (if the candidate is missing WAL) → promoting → idle. An election starts when
 * this node suspects the leader and the pre-vote shows that it would succeed. With too few replies, the coordinator
 * retries in the same term. A term is spent when another attempt outbids it, when the coordinator restarts and loses
 * its attempt, or when `Promote` has been sent.
 */

import { withHint } from "../failure.js";
import { lookUp } from "../lookup.js";
import type { Blocked } from "../messages/nodes.js";
import { findAdoptionBlocker } from "../operations/adopt.js";
import { candidateRule, isOverriddenByFailover, requestedElection } from "../operations/failover.js";
import { electionAfterRestore } from "../operations/restore.js";
import { COLLATION_DIFFERS } from "../proposal/consent.js";
import { decideCached } from "../proposal/decision_cache.js";
import { MISSING_MEMBER_CODES } from "../proposal/force_remove.js";
import { predictReplies, rankOf } from "../proposal/pre_vote.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed, leaderlessSinceMs } from "../state/clock.js";
import type { Decision, Idle } from "../state/election.js";
import type { Suspicion, Volatile } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { blockedBySuspension } from "../term/lease_deadlines.js";
import { lastAdvanceMs, nodesInTerm } from "../view/advance.js";
import { blockedByFollowers, blockedByFullDisk, hasFullDisk, refineBlocked } from "../view/blocked.js";
import { blockedByGuardTests } from "../view/commit_guard.js";
import { highestTerm, isExcessiveTerm } from "../view/leaders.js";
import { waitsForQuorum, yieldsToElection } from "../view/leadership.js";
import { membersWithStatus } from "../view/membership.js";
import { mayReturnAsLeader } from "../view/paused_leader.js";
import { requestedRemoval } from "../view/region_evidence.js";
import { blockedByRestore, restoringPeer } from "../view/restore.js";
import { mayElect } from "../view/self.js";
import {
  electionDelayFactor,
  electionsKeepFailing,
  isAwaited,
  mayBeBusy,
  timeoutFactor,
} from "../view/timeout_scaling.js";
import { isEmptyPosition, TERM_NONE } from "../wal/position.js";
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

/** Each early return is a reason not to start an election now, in order of precedence. */
function considerElection(ctx: StepContext, idle: Idle): void {
  // A restore has its own time limits, and an election would end it.
  const restoring = restoringPeer(ctx.state());
  if (restoring !== null) return reportRestore(ctx, restoring);
  const requested = requestedElection(ctx) ?? electionAfterRestore(ctx);
  const detected = reasonToElect(ctx);
  if (detected !== null && isPreventedByPause(ctx, idle, detected)) return reportPausedElection(ctx, detected);
  const reason = requested ?? detected;
  if (reason === null) return stayIdle(ctx, idle);
  if (ctx.volatile.stopping || !mayElect(ctx)) return;
  const wanted = { reason, isRequested: requested !== null };
  const decision = preVote(ctx, idle, wanted);
  if (!decision.ok) return reportPreVote(ctx, reason, { blocked: decision.blocked, possibleSinceMs: null });
  const isOtherElecting = isOtherCoordinatorActive(ctx);
  const startAtMs = scheduleElection(ctx, wanted, decision.proposal.candidate, isOtherElecting);
  if (!hasPassed(ctx, Math.max(idle.notBeforeMs, startAtMs))) return;
  if (ctx.volatile.notMember) return leaveElectionToMembers(ctx, reason);
  if (isOtherElecting) return;
  startElection(ctx, reason, idle.failedAttempts);
}

interface WantedElection {
  readonly reason: Suspicion;
  /** By an operator or a restore. Such an election has no delay, and retries failed catch-ups. */
  readonly isRequested: boolean;
}

function stayIdle(ctx: StepContext, idle: Idle): void {
  reportMissingQuorum(ctx);
  if (ctx.volatile.possibleSinceMs !== null) ctx.set({ possibleSinceMs: null });
  if (idle.failedAttempts > 0 && leaderlessSinceMs(ctx.volatile) === ctx.nowMs)
    ctx.set({ election: { ...idle, failedAttempts: 0 } });
}

function preVote(ctx: StepContext, idle: Idle, { reason, isRequested }: WantedElection): Decision {
  const adoptionBlocker = findAdoptionBlocker(ctx);
  const futile = isRequested ? [] : futileCatchUps(ctx, idle);
  if (adoptionBlocker !== null) return { ok: false, blocked: adoptionBlocker };
  const decision = decideCached(ctx.config, predictReplies(ctx.state(), reason), candidateRule(ctx), futile);
  const runsInitdb = decision.ok && decision.proposal.bootstrapping && isEmptyPosition(decision.proposal.position);
  const guardBlocker = runsInitdb ? blockedByGuardTests(ctx.state()) : null;
  return guardBlocker === null ? decision : { ok: false, blocked: guardBlocker };
}

function reportPreVote(
  ctx: StepContext,
  reason: Suspicion,
  outcome: Pick<Volatile, "blocked" | "possibleSinceMs">,
): void {
  const blocked = outcome.blocked === null ? null : refineBlocked(ctx.state(), outcome.blocked, ctx.volatile.blocked);
  ctx.set({ blocked, possibleSinceMs: outcome.possibleSinceMs });
  if (blocked !== null) logBlocked(ctx, blocked, reason);
}

/** Records that the election is possible, and returns the time at which this node may start it. */
function scheduleElection(
  ctx: StepContext,
  { reason, isRequested }: WantedElection,
  candidate: NodeId,
  isOtherElecting: boolean,
): number {
  const state = ctx.state();
  // The rank delay starts when the election becomes possible, and again when another coordinator abandons its election.
  // Otherwise all waiting nodes would start together and outbid each other.
  const possibleSinceMs = (isOtherElecting ? null : ctx.volatile.possibleSinceMs) ?? ctx.nowMs;
  const postponement = isRequested ? null : findPostponement(ctx, reason, candidate);
  reportPreVote(ctx, reason, { blocked: postponement?.blocked ?? null, possibleSinceMs });
  // The rank delay is scaled on slow hosts: if `Recruit` arrives late, two coordinators start together and neither
  // wins.
  const ranksMs = isRequested ? 0 : rankOf(state) * ctx.config.timings.rankDelayMs * electionDelayFactor(state);
  return Math.max(reason.sinceMs, possibleSinceMs) + ranksMs + (postponement?.delayMs ?? 0);
}

/** After repeated failures, an election that would fail in the same way is postponed. */
function findPostponement(
  ctx: StepContext,
  reason: Suspicion,
  candidate: NodeId,
): { readonly blocked: Blocked; readonly delayMs: number } | null {
  const state = ctx.state();
  if (!electionsKeepFailing(state)) return null;
  if (candidate === reason.leader && waitsForFollowers(ctx, reason))
    return { blocked: blockedByFollowers(candidate), delayMs: SAME_LEADER_PAUSE_MS };
  if (hasFullDisk(state, candidate)) return { blocked: blockedByFullDisk(candidate), delayMs: FULL_DISK_PAUSE_MS };
  return null;
}

function leaveElectionToMembers(ctx: StepContext, { leader, cause }: Suspicion): void {
  if (leader === ctx.self)
    stepDown(ctx, "not_member", `${cause}; this node is not a member, so the members must elect a new leader`);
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
  if (!mayReturnAsLeader(ctx.state()) || !mayElect(ctx)) return true;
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

/** A quorum loss or a missing consent takes precedence over a pause, because `resume` would elect no leader. */
function findQuorumLoss(ctx: StepContext, reason: Suspicion): Blocked | null {
  if (!mayElect(ctx)) return null;
  const replies = predictReplies(ctx.state(), { ...reason, firstHand: true });
  const decision = decideCached(ctx.config, replies, candidateRule(ctx));
  if (decision.ok) return null;
  if (decision.blocked.code !== COLLATION_DIFFERS && !MISSING_MEMBER_CODES.has(decision.blocked.code)) return null;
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
    ctx.logEvent("warn", "blocked_no_quorum", withHint(quorumBlocker.reason, quorumBlocker.nextStep), {
      missing: quorumBlocker.missing,
    });
}

/** Logs each cause once, after the other nodes have had time to send their statuses. */
function logBlocked(ctx: StepContext, blocked: Blocked, reason: Suspicion): void {
  const key = `${reason.term}/${blocked.code}/${blocked.missing.join()}`;
  if (key === ctx.volatile.lastLoggedBlock || !hasPassed(ctx, reason.sinceMs, 2 * ctx.config.timings.heartbeatMs))
    return;
  ctx.set({ lastLoggedBlock: key });
  ctx.logEvent("warn", `blocked_${blocked.code}`, withHint(blocked.reason, blocked.nextStep), {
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
