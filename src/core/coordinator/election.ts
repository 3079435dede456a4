/**
 * Helpers for all election stages: which nodes to recruit, the decision on their replies, and abandoning the election.
 */

import { FAILED_ELECTIONS_PER_HOUR_MAX } from "../limits.js";
import type { RecruitReply } from "../messages/nodes.js";
import { candidateRule, requestedElection } from "../operations/failover.js";
import { electionAfterRestore } from "../operations/restore.js";
import { anyNode, decideCached } from "../proposal/decision_cache.js";
import { isAwayFromHome } from "../ruleset/home.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { CatchingUp, Decision, FailedCatchUp, NodeReply, Promoting, Recruiting } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";
import { knownLeader } from "../view/leaders.js";
import { isMember, membersWithStatus } from "../view/membership.js";
import { mayReturnAsLeader } from "../view/paused_leader.js";
import { isFresh, replyShowsLostPromise, reportsVote } from "../view/peers.js";
import { needsConsentToLead } from "../view/takeover.js";
import { hasHomeReplayedTooLong, unfitnessThatCounts } from "./preferences.js";

/** The `Recruit` replies received so far. */
export function repliesOf(ctx: StepContext, election: Recruiting): NodeReply[] {
  const state = ctx.state();
  const isKnown = (id: NodeId, { incarnation }: RecruitReply) => isMember(state, { node: id, incarnation });
  const memberReplies = Object.fromEntries(Object.entries(election.replies).filter(([id, a]) => isKnown(id, a)));
  return Object.entries(election.replies).map(([id, a]) => ({
    id,
    ...a,
    voter: reportsVote(a) && !replyShowsLostPromise(state, id, memberReplies, election.term),
    rewindsFrom:
      a.rewindsFrom && !replyShowsLostPromise(state, id, memberReplies, election.term) ? a.rewindsFrom : undefined,
    unknownNode: !isKnown(id, a),
    unfitness: unfitnessThatCounts(ctx, election, id),
    needsConsent: needsConsentToLead(state, id),
    // An operator may have confirmed this node since its reply.
    restarted: id === ctx.self ? ctx.volatile.restarted : a.restarted,
  }));
}

/** Whether elections are paused, and no request of an operator needs one. */
export function allowsOnlyReturn(ctx: StepContext): boolean {
  return ctx.durable.pause.paused && requestedElection(ctx) === null && electionAfterRestore(ctx) === null;
}

/** The decision during a pause, in which only the last leader can be elected, and only by itself. */
export function decideOnReturn(
  ctx: StepContext,
  answers: readonly NodeReply[],
  failed: readonly FailedCatchUp[],
): Decision {
  const mayReturn = mayReturnAsLeader(
    ctx.state(),
    answers.filter(({ unknownNode }) => !unknownNode),
  );
  const rule = { ...candidateRule(ctx), mayBeCandidate: (id: NodeId) => mayReturn && id === ctx.self };
  return decideCached(ctx.config, answers, rule, failed);
}

export function decideOnReplies(ctx: StepContext, election: Recruiting): Decision {
  const answers = repliesOf(ctx, election);
  const rule = candidateRule(ctx);
  const { failedCatchUps } = election;
  if (election.isReturn && allowsOnlyReturn(ctx)) return decideOnReturn(ctx, answers, failedCatchUps);
  const preferred = decideCached(ctx.config, answers, rule, failedCatchUps);
  if (preferred.ok && hasHomeReplayedTooLong(ctx, election, preferred.proposal)) {
    // With the home region ranked last, the node that has replayed most is chosen.
    const away = (id: NodeId) => Number(isAwayFromHome(preferred.proposal.ruleset, id));
    const prefer = (a: NodeId, b: NodeId) => away(b) - away(a) || rule.prefer(a, b);
    return decideCached(ctx.config, answers, { ...rule, prefer }, failedCatchUps);
  }
  if (preferred.ok || failedCatchUps.length === 0) return preferred;
  // The operator's target could not catch up, and any leader is better than none.
  return decideCached(ctx.config, answers, { ...rule, mayBeCandidate: anyNode }, failedCatchUps);
}

/** Whether another node leads this term or a higher one, or this node has promised a higher term. */
export function isElectionSuperseded(ctx: StepContext, election: Recruiting): boolean {
  const known = knownLeader(ctx.state());
  if (ctx.durable.promise.term > election.term) return true;
  return known !== null && known.term >= election.term && known.leader !== ctx.self;
}

/**
 * The nodes to recruit: those in the configuration, and the members of every ruleset in this node's WAL or in a reply.
 * Members of rulesets that appear only in a status are added if the others were not sufficient, because every recruited
 * node stops replication.
 */
export function electorate(ctx: StepContext, election: Recruiting): NodeId[] {
  const rulesetHistories = [ctx.postgres.rulesets, ...Object.values(election.replies).map((a) => a.rulesets)];
  if (election.widened) {
    const state = ctx.state();
    for (const [, peer] of membersWithStatus(state))
      if (isFresh(state, peer)) rulesetHistories.push(peer.status.rulesets);
  }
  const ids = new Set(ctx.config.initial.nodes.map((n) => n.id));
  for (const id of ctx.volatile.leaderTransfer?.forceRemoval?.observers ?? []) ids.add(id);
  for (const records of rulesetHistories)
    for (const record of records) for (const member of record.ruleset?.members ?? []) ids.add(member.id);
  return [...ids].sort();
}

/**
 * Abandons the election, with exponential backoff and jitter before the next. A failed election may have stopped a
 * healthy leader, so the number of elections per hour is limited.
 */
export function abandonElection(
  ctx: StepContext,
  election: Recruiting | CatchingUp | Promoting,
  code: string,
  reason: string,
  failedAttempts: boolean,
): void {
  const { timings } = ctx.config;
  const count = election.failedAttempts + (failedAttempts ? 1 : 0);
  const floor = count >= FAILED_ELECTIONS_PER_HOUR_MAX ? 3_600_000 / FAILED_ELECTIONS_PER_HOUR_MAX : 0;
  const pause = Math.max(
    floor,
    Math.min(timings.backoffMs * 2 ** Math.min(count, 8), timings.backoffMaxMs) * (0.5 + ctx.volatile.jitter),
  );
  ctx.set({ election: { stage: "idle", notBeforeMs: ctx.nowMs + pause, failedAttempts: count } });
  ctx.logEvent("info", "election_ended", `abandoned the election for term ${election.term}: ${reason}`, {
    term: Number(election.term),
    code,
    reason,
    pause_ms: Math.round(pause),
  });
}
