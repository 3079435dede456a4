/** What all stages of an election share: the nodes to ask, the decision on their answers, and giving up. */

import { FRUITLESS_ELECTIONS_PER_HOUR_MAX } from "../limits.js";
import type { RecruitAnswer } from "../messages/nodes.js";
import { candidateRule } from "../orders/failover.js";
import { anyNode, decideAgain } from "../proposal/decide_again.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Answer, CatchingUp, Decision, Promoting, Recruiting } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";
import { knownLeader } from "../view/leaders.js";
import { isMember, membersHeard } from "../view/membership.js";
import { isFresh, isFromThePast } from "../view/peers.js";

/** Decides on the promises given so far. */
export function decideOnAnswers(ctx: StepContext, election: Recruiting): Decision {
  const state = ctx.state();
  const isKnown = (id: NodeId, { incarnation }: RecruitAnswer) => isMember(state, { node: id, incarnation });
  const ofMembers = Object.fromEntries(Object.entries(election.answers).filter(([id, a]) => isKnown(id, a)));
  const answers: Answer[] = Object.entries(election.answers).map(([id, a]) => ({
    id,
    ...a,
    voter: a.voter && !isFromThePast(state, id, ofMembers, election.term),
    stranger: !isKnown(id, a),
  }));
  const rule = candidateRule(ctx);
  const { failedCatchUps } = election;
  const wished = decideAgain(ctx.config, answers, rule, failedCatchUps);
  if (wished.ok || failedCatchUps.length === 0) return wished;
  // The node that the operator wants could not take the newest log: any leader is better than none.
  return decideAgain(ctx.config, answers, { ...rule, mayBeCandidate: anyNode }, failedCatchUps);
}

/** A leader of this term or a higher one is in office, or this node has promised a higher term itself. */
export function overtaken(ctx: StepContext, election: Recruiting): boolean {
  const known = knownLeader(ctx.state());
  if (ctx.durable.promise.term > election.term) return true;
  return known !== null && known.term >= election.term && known.leader !== ctx.self;
}

/**
 * The nodes to recruit: the members of the configuration, and of every ruleset in this node's log and in the answers.
 * Rulesets that only a status shows add their members once those nodes did not suffice: each node that is asked stops
 * replicating.
 */
export function electorate(ctx: StepContext, election: Recruiting): NodeId[] {
  const logs = [ctx.postgres.rulesets, ...Object.values(election.answers).map((a) => a.rulesets)];
  if (election.widened) {
    const state = ctx.state();
    for (const [, peer] of membersHeard(state)) if (isFresh(state, peer)) logs.push(peer.status.rulesets);
  }
  const ids = new Set(ctx.config.initial.nodes.map((n) => n.id));
  for (const id of ctx.volatile.leaderTransfer?.givingUp?.observers ?? []) ids.add(id);
  for (const log of logs)
    for (const record of log) for (const member of record.ruleset?.cohort ?? []) ids.add(member.id);
  return [...ids].sort();
}

/**
 * Ends the election and pauses, with exponential back-off and jitter. A failed election may have stopped a healthy
 * leader, so their number an hour is bounded.
 */
export function giveUp(
  ctx: StepContext,
  election: Recruiting | CatchingUp | Promoting,
  code: string,
  why: string,
  failedAttempts: boolean,
): void {
  const { timings } = ctx.config;
  const count = election.failedAttempts + (failedAttempts ? 1 : 0);
  const floor = count >= FRUITLESS_ELECTIONS_PER_HOUR_MAX ? 3_600_000 / FRUITLESS_ELECTIONS_PER_HOUR_MAX : 0;
  const pause = Math.max(
    floor,
    Math.min(timings.backoffMs * 2 ** Math.min(count, 8), timings.backoffMaxMs) * (0.5 + ctx.volatile.jitter),
  );
  ctx.set({ election: { stage: "idle", notBeforeMs: ctx.nowMs + pause, failedAttempts: count } });
  ctx.note("info", "election_ended", `gives up term ${election.term}: ${why}`, {
    term: Number(election.term),
    code,
    reason: why,
    pause_ms: Math.round(pause),
  });
}
