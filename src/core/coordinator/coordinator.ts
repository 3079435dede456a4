/**
 * The coordinator runs elections (docs/development/protocol.md#leader-election).
 *
 * Stages: idle → recruiting → catching up (if the candidate is missing WAL) → promoting → idle. An election starts when
 * this node suspects the leader and the pre-vote shows that it would succeed. With too few replies, the coordinator
 * retries in the same term. A term is spent when another attempt outbids it, when the coordinator restarts and loses
 * its attempt, or when `Promote` has been sent.
 */

import { TERM_NONE } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { Blocked } from "../messages/nodes.js";
import { whyAdoptionWaits } from "../orders/adopt.js";
import { candidateRule, orderedElection } from "../orders/failover.js";
import { decideAgain } from "../proposal/decide_again.js";
import { answersFromStatuses, rankOf } from "../proposal/from_statuses.js";
import { hasPassed, leaderlessSinceMs } from "../state/clock.js";
import type { Election } from "../state/election.js";
import type { Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/office.js";
import { fitted, hasFullDisk, noRoomToLead, notFollowed } from "../view/blocked.js";
import { highestTerm, isLeap } from "../view/leaders.js";
import { membersHeard } from "../view/membership.js";
import { waitsForQuorum } from "../view/office.js";
import { failsAgainAndAgain, isAwaited, mayBeAtWork, patience, patienceBefore } from "../view/patience.js";
import { hasVote } from "../view/self.js";
import { goOnCatchingUp } from "./catching_up.js";
import { ownTermIsOver } from "./own_term.js";
import { goOnPromoting } from "./promoting.js";
import { begin, goOnRecruiting } from "./recruiting.js";

/**
 * Delay of an election whose candidate has a full disk, which no election can fix. It ends early once space is free.
 */
const FULL_DISK_PAUSE_MS = 120_000;
/** Delay of an election that the same node would win again while its followers cannot clone or connect. */
const SAME_LEADER_PAUSE_MS = 600_000;

/** Starts, advances or ends an election. Called after every event. */
export function coordinate(ctx: StepContext): void {
  const { election } = ctx.volatile;
  switch (election.stage) {
    case "idle":
      return considerElection(ctx, election);
    case "recruiting":
      return goOnRecruiting(ctx, election);
    case "catching_up":
      return goOnCatchingUp(ctx, election);
    case "promoting":
      return goOnPromoting(ctx, election);
  }
}

function considerElection(ctx: StepContext, idle: Extract<Election, { stage: "idle" }>): void {
  const ordered = orderedElection(ctx);
  const seen = reasonToElect(ctx);
  if (ctx.durable.pause.paused && ordered === null && seen !== null) return holdBack(ctx, seen);
  const reason = ordered ?? seen;
  if (reason === null) {
    sayWhoIsMissing(ctx);
    if (ctx.volatile.possibleSinceMs !== null) ctx.set({ possibleSinceMs: null });
    if (idle.failedAttempts > 0 && leaderlessSinceMs(ctx.volatile) === ctx.nowMs)
      ctx.set({ election: { ...idle, failedAttempts: 0 } });
    return;
  }
  if (ctx.volatile.stopping || !hasVote(ctx)) return;
  const waits = whyAdoptionWaits(ctx);
  const decision =
    waits === null
      ? decideAgain(ctx.config, answersFromStatuses(ctx.state(), reason), candidateRule(ctx))
      : ({ ok: false, blocked: waits } as const);
  if (!decision.ok) {
    const blocked = fitted(ctx.state(), decision.blocked, ctx.volatile.blocked);
    ctx.set({ blocked, possibleSinceMs: null });
    noteBlocked(ctx, blocked, reason);
    return;
  }
  // The rank delay starts when the election becomes possible, and again when another coordinator abandons its election.
  // Otherwise all waiting nodes would start together and outbid each other.
  const isElecting = someoneElects(ctx);
  const possibleSinceMs = (isElecting ? null : ctx.volatile.possibleSinceMs) ?? ctx.nowMs;
  const state = ctx.state();
  const { candidate } = decision.proposal;
  const lacksRoom = ordered === null && failsAgainAndAgain(state) && hasFullDisk(state, candidate);
  const wouldGoOn =
    ordered === null && failsAgainAndAgain(state) && candidate === reason.leader && waitsForFollowers(ctx, reason);
  const vain = wouldGoOn ? notFollowed(candidate) : lacksRoom ? noRoomToLead(candidate) : null;
  const blocked = vain === null ? null : fitted(state, vain, ctx.volatile.blocked);
  ctx.set({ blocked, possibleSinceMs });
  if (blocked !== null) noteBlocked(ctx, blocked, reason);
  // The rank delay is scaled on slow hosts: if `Recruit` arrives late, two coordinators start together and neither
  // wins.
  const ranksMs = ordered === null ? rankOf(state) * ctx.config.timings.rankDelayMs * patienceBefore(state) : 0;
  const pauseMs = wouldGoOn ? SAME_LEADER_PAUSE_MS : lacksRoom ? FULL_DISK_PAUSE_MS : 0;
  const own = Math.max(reason.sinceMs, possibleSinceMs) + ranksMs + pauseMs;
  if (!hasPassed(ctx, Math.max(idle.notBeforeMs, own))) return;
  if (ctx.volatile.notInCohort && reason.leader === ctx.self)
    return stepDown(
      ctx,
      "not_member",
      `${reason.cause}; this node is not a member, so the members must elect a new leader`,
    );
  if (ctx.volatile.notInCohort || isElecting) return;
  begin(ctx, reason, idle.failedAttempts);
}

/**
 * Whether this node leads the suspected term and is only waiting for followers to flush its first record. Another term
 * would just restart their work. Waiting does not help if a member refuses the term or PostgreSQL hangs.
 */
function waitsForFollowers(ctx: StepContext, { term }: Suspicion): boolean {
  const { leading, progress } = ctx.volatile;
  if (leading?.term !== term || leading.stage !== "establishing" || leading.refusedSinceMs !== null) return false;
  const { silentSinceMs } = progress;
  return silentSinceMs === null || !hasPassed(ctx, silentSinceMs, ctx.config.timings.detectMs * patience(ctx.state()));
}

/**
 * First-hand evidence takes precedence: a suspicion that no other node confirms must not hide that this leader's own
 * term cannot continue.
 */
function reasonToElect(ctx: StepContext): Suspicion | null {
  const { suspicion } = ctx.volatile;
  return suspicion?.firstHand === true ? suspicion : (ownTermIsOver(ctx) ?? suspicion);
}

/** Reports the election that this node would start if elections were not paused. */
function holdBack(ctx: StepContext, reason: Suspicion): void {
  const { by } = ctx.durable.pause;
  const blocked: Blocked = {
    code: "paused",
    reason: `${reason.cause}, but elections are paused (requested on ${by})`,
    missing: [],
    nextStep: "run quorate resume to enable elections, or quorate failover to hold a single election",
  };
  ctx.set({ blocked: fitted(ctx.state(), blocked, ctx.volatile.blocked), possibleSinceMs: null });
  noteBlocked(ctx, blocked, reason);
}

/** If this node leads and is waiting for a quorum, reports the missing followers in the log and in `quorate status`. */
function sayWhoIsMissing(ctx: StepContext): void {
  const { blocked } = ctx.volatile;
  const missing = waitsForQuorum(ctx);
  const waits = missing === null ? null : fitted(ctx.state(), missing, blocked);
  if (waits === blocked) return;
  ctx.set({ blocked: waits });
  const isNews = waits?.code !== blocked?.code || waits?.missing.join() !== blocked?.missing.join();
  if (waits !== null && isNews)
    ctx.note("warn", "blocked_no_quorum", `${waits.reason}. Hint: ${waits.nextStep}.`, { missing: waits.missing });
}

/** Logs each cause once, after the other nodes have had time to send their statuses. */
function noteBlocked(ctx: StepContext, blocked: Blocked, reason: Suspicion): void {
  const key = `${reason.term}/${blocked.code}/${blocked.missing.join()}`;
  if (key === ctx.volatile.blockedNoted || !hasPassed(ctx, reason.sinceMs, 2 * ctx.config.timings.heartbeatMs)) return;
  ctx.set({ blockedNoted: key });
  ctx.note("warn", `blocked_${blocked.code}`, `${blocked.reason}. Hint: ${blocked.nextStep}.`, {
    missing: blocked.missing,
  });
}

/**
 * Whether another coordinator is active, in which case a second one would only outbid it. This node waits up to 2 ×
 * `detect`, scaled by `patience`, because the other coordinator may reach fewer nodes. It waits longer while that
 * coordinator awaits its reply. A witness also waits while that coordinator's catch-up progresses.
 */
function someoneElects(ctx: StepContext): boolean {
  const state = ctx.state();
  const seen = highestTerm(ctx);
  if (awaitsStatusOfCoordinator(ctx)) return true;
  // The reply is slow because PostgreSQL is replaying, catching up or stopping for adoption. Any coordinator would have
  // to wait for it.
  const isNeeded = isAwaited(ctx) || ctx.durable.adopting != null;
  const patienceMs = isNeeded ? Number.POSITIVE_INFINITY : 2 * ctx.config.timings.detectMs * patience(state);
  return membersHeard(state).some(
    ([, peer]) =>
      mayBeAtWork(state, peer) &&
      peer.status.electing > TERM_NONE &&
      peer.status.electing >= seen &&
      !isLeap(ctx, peer.status.electing) &&
      !hasPassed(ctx, peer.electingSinceMs, patienceMs),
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
  return !hasPassed(ctx, pending.sinceMs, ctx.config.timings.heartbeatMs * patience(ctx.state()));
}
