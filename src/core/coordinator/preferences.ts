/**
 * How long an election waits for a node of the home region (design/regions.md#home-region) or for a fitter
 * node (design/elections.md#takeover-assessment), when it could elect another at once. Safety does not depend
 * on this.
 */

import { lookUp } from "../lookup.js";
import { compareDamage, type Unfitness } from "../messages/takeover.js";
import { candidateRule } from "../operations/failover.js";
import { isReplayed } from "../proposal/decide.js";
import { suffices } from "../quorum/sufficiency.js";
import { isAwayFromHome } from "../ruleset/home.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import { hasPassed, lastContactMsOf } from "../state/clock.js";
import type { Proposal, Recruiting } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";
import { soleSlotsHolder } from "../view/sole_slots.js";
import { needsConsentToLead, unfitnessInElection } from "../view/takeover.js";

/**
 * Whether the outstanding reply of node `id` could keep the leader in the home region, or provide a fitter one. A node
 * that has missed two statuses is not awaited, so the loss of the whole region adds no delay.
 */
export function awaitsPreferredReply(ctx: StepContext, election: Recruiting, proposal: Proposal, id: NodeId): boolean {
  const { ruleset, candidate } = proposal;
  const isNearer = isAwayFromHome(ruleset, candidate) && !isAwayFromHome(ruleset, id);
  if (!isNearer && !isFitter(ctx, id, candidate)) return false;
  const { heartbeatMs, resendIntervalMs } = ctx.config.timings;
  // A former primary with the newest WAL replies only after its recovery, so it gets the time of a replay.
  const limitMs = soleSlotsHolder(ctx.state()) === id ? 3 * resendIntervalMs : 2 * resendIntervalMs;
  if (hasPassed(ctx, election.startedMs, limitMs)) return false;
  const { mayBeCandidate, prefer } = candidateRule(ctx);
  if (memberOf(ruleset, id)?.eligible !== true || !mayBeCandidate(id) || prefer(id, candidate) > 0) return false;
  if (id === ctx.self) return true;
  const isSilent = hasPassed(ctx, lastContactMsOf(ctx.volatile, id), 2 * heartbeatMs);
  return !isSilent && isFresh(ctx.state(), lookUp(ctx.volatile.peers, id));
}

function isFitter(ctx: StepContext, a: NodeId, b: NodeId): boolean {
  return compareDamage(unfitnessInElection(ctx.state(), a), unfitnessInElection(ctx.state(), b)) < 0;
}

/**
 * Why the candidate catches up although its source could lead instead; null if the source could not. An election waits
 * longer to avoid harm to the data than for any other preference.
 */
export function optionalCatchUpCause(ctx: StepContext, { replies }: Recruiting, proposal: Proposal) {
  const { ruleset, candidate, catchUpFrom: source } = proposal;
  if (source === null) return null;
  const isForHome = !isAwayFromHome(ruleset, candidate) && isAwayFromHome(ruleset, source);
  if (!isForHome && !isFitter(ctx, candidate, source)) return null;
  const reply = lookUp(replies, source);
  const mayLead = memberOf(ruleset, source)?.eligible === true && candidateRule(ctx).mayBeCandidate(source);
  if (needsConsentToLead(ctx.state(), source)) return null;
  const hasQuorum = suffices(proposal.rulesInForce, new Set(proposal.recruited), source);
  if (!mayLead || !hasQuorum || reply === undefined || !isReplayed(reply)) return null;
  if (unfitnessInElection(ctx.state(), source).harm > unfitnessInElection(ctx.state(), candidate).harm) return "harm";
  return isForHome ? "home" : "loss";
}

/** The replay of a fitter node delays an election only for a limited time. After that, the risk no longer counts. */
export function unfitnessThatCounts(ctx: StepContext, election: Recruiting, id: NodeId): Unfitness {
  const unfitness = unfitnessInElection(ctx.state(), id);
  const { detectMs, bootstrapMs } = ctx.config.timings;
  const isDelayed = (limitMs: number) =>
    hasPassed(ctx, election.startedMs, limitMs) &&
    Object.entries(election.replies).every(([other, reply]) => !isFitter(ctx, other, id) || !isReplayed(reply));
  if (unfitness.harm > 0 && isDelayed(bootstrapMs)) return { ...unfitness, harm: 0, loss: 0 };
  // Also with harm, which all nodes can have alike if none has the commit guard.
  return unfitness.loss > 0 && isDelayed(detectMs) ? { ...unfitness, loss: 0 } : unfitness;
}

/** Whether a candidate in the home region has replayed for so long that its region no longer counts. */
export function hasHomeReplayedTooLong(ctx: StepContext, election: Recruiting, proposal: Proposal): boolean {
  const { ruleset, candidate } = proposal;
  if (ruleset.home === undefined || isAwayFromHome(ruleset, candidate)) return false;
  const reply = lookUp(election.replies, candidate);
  return reply !== undefined && !isReplayed(reply) && hasPassed(ctx, election.startedMs, ctx.config.timings.detectMs);
}
