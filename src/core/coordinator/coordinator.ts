/**
 * The coordinator: changes the leader (docs/development/protocol.md#leader-election).
 *
 * idle → recruiting a term → catching up, if the newest log is on a node that may not lead → promoting → idle. It
 * begins when this node suspects the leader and the statuses show that an election would succeed. With too few answers
 * it asks again under the same term. A term is used up when another attempt outbids it, when the coordinator restarts
 * and loses its attempt, or when a `Promote` was sent.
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

/** An election changes nothing about a full disk. Once there is room again, nobody waits for the end of this. */
const FULL_DISK_PAUSE_MS = 120_000;
/** Nor about a follower that cannot clone, or cannot connect, if the same node would lead it again. */
const SAME_LEADER_PAUSE_MS = 600_000;

/** Called after every event: starts, goes on with, or ends a change of leadership. */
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
  // The delay of its rank counts from when the election became possible, and from when another node has given up its own:
  // else all nodes that waited would start at once, and outbid each other.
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
  // A request that arrives late lets two coordinators begin at once, and neither wins.
  const ranksMs = ordered === null ? rankOf(state) * ctx.config.timings.rankDelayMs * patienceBefore(state) : 0;
  const pauseMs = wouldGoOn ? SAME_LEADER_PAUSE_MS : lacksRoom ? FULL_DISK_PAUSE_MS : 0;
  const own = Math.max(reason.sinceMs, possibleSinceMs) + ranksMs + pauseMs;
  if (!hasPassed(ctx, Math.max(idle.notBeforeMs, own))) return;
  if (ctx.volatile.notInCohort && reason.leader === ctx.self)
    return stepDown(ctx, "not_member", `${reason.cause}: the members elect, and this node is none`);
  if (ctx.volatile.notInCohort || isElecting) return;
  begin(ctx, reason, idle.failedAttempts);
}

/**
 * Whether this node leads the suspected term, and its first record waits for nothing but followers: they get it as soon as
 * they can, and another term would only begin all that anew. A member that refuses the term, or a Postgres that hangs, goes
 * by no waiting.
 */
function waitsForFollowers(ctx: StepContext, { term }: Suspicion): boolean {
  const { leading, progress } = ctx.volatile;
  if (leading?.term !== term || leading.stage !== "establishing" || leading.refusedSinceMs !== null) return false;
  const { silentSinceMs } = progress;
  return silentSinceMs === null || !hasPassed(ctx, silentSinceMs, ctx.config.timings.detectMs * patience(ctx.state()));
}

/**
 * First-hand evidence goes first: a silence that no other node hears must not hide that this leader's own term is over.
 */
function reasonToElect(ctx: StepContext): Suspicion | null {
  const { suspicion } = ctx.volatile;
  return suspicion?.firstHand === true ? suspicion : (ownTermIsOver(ctx) ?? suspicion);
}

/** Elections are paused: this node only shows why it would elect. */
function holdBack(ctx: StepContext, reason: Suspicion): void {
  const { by } = ctx.durable.pause;
  const blocked: Blocked = {
    code: "paused",
    reason: `${reason.cause}; but elections are paused by an order that ${by} took`,
    missing: [],
    nextStep: "quorate resume lets the nodes elect; quorate failover makes them elect once",
  };
  ctx.set({ blocked: fitted(ctx.state(), blocked, ctx.volatile.blocked), possibleSinceMs: null });
  noteBlocked(ctx, blocked, reason);
}

/** No election is needed, but this node may lead and wait for its followers: `status` then names the missing ones. */
function sayWhoIsMissing(ctx: StepContext): void {
  const { blocked } = ctx.volatile;
  const missing = waitsForQuorum(ctx);
  const waits = missing === null ? null : fitted(ctx.state(), missing, blocked);
  if (waits === blocked) return;
  ctx.set({ blocked: waits });
  const isNews = waits?.code !== blocked?.code || waits?.missing.join() !== blocked?.missing.join();
  if (waits !== null && isNews)
    ctx.note("warn", "blocked_no_quorum", `${waits.reason}; next: ${waits.nextStep}`, { missing: waits.missing });
}

/** Logs each cause once, after the other nodes had time to tell what they see. */
function noteBlocked(ctx: StepContext, blocked: Blocked, reason: Suspicion): void {
  const key = `${reason.term}/${blocked.code}/${blocked.missing.join()}`;
  if (key === ctx.volatile.blockedNoted || !hasPassed(ctx, reason.sinceMs, 2 * ctx.config.timings.heartbeatMs)) return;
  ctx.set({ blockedNoted: key });
  ctx.note("warn", `blocked_${blocked.code}`, `${blocked.reason}; next: ${blocked.nextStep}`, {
    missing: blocked.missing,
  });
}

/**
 * Whether another coordinator is at work: two at once would only outbid each other. After two `detect`, or longer with
 * `patience`, this node no longer waits for it: the other one may see less of the cluster. It waits on while the other one
 * awaits its own answer. A witness also does while the other one's catch-up gets further.
 */
function someoneElects(ctx: StepContext): boolean {
  const state = ctx.state();
  const seen = highestTerm(ctx);
  if (awaitsStatusOfCoordinator(ctx)) return true;
  // No coordinator could do without an answer that takes long: this Postgres still replays or catches up, or one that is
  // adopted stops.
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

/** A `Recruit` can arrive before the status that shows its election. That status is due within a heartbeat. */
function awaitsStatusOfCoordinator(ctx: StepContext): boolean {
  const { pending, peers } = ctx.volatile;
  if (pending === null || pending.attempt.node === ctx.self) return false;
  const { promise = TERM_NONE, electing = TERM_NONE } = lookUp(peers, pending.attempt.node)?.status ?? {};
  if (promise >= pending.term || electing >= pending.term) return false;
  return !hasPassed(ctx, pending.sinceMs, ctx.config.timings.heartbeatMs * patience(ctx.state()));
}
