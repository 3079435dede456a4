/**
 * How long an election waits for the home region, when it could elect a leader elsewhere at once
 * (docs/development/protocol.md#home-region). Safety does not depend on this.
 */

import { lookUp } from "../lookup.js";
import { candidateRule } from "../operations/failover.js";
import { isReplayed } from "../proposal/decide.js";
import { suffices } from "../quorum/sufficiency.js";
import { isAwayFromHome } from "../ruleset/home.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import { hasPassed, lastContactMsOf } from "../state/clock.js";
import type { Proposal, Recruiting } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";

/**
 * Whether the outstanding reply of node `id` could keep the leader in the home region. A node that has missed two
 * statuses is not awaited, so the loss of the whole region adds no delay.
 */
export function awaitsHomeReply(ctx: StepContext, election: Recruiting, proposal: Proposal, id: NodeId): boolean {
  const { ruleset, candidate } = proposal;
  if (!isAwayFromHome(ruleset, candidate) || isAwayFromHome(ruleset, id)) return false;
  const { heartbeatMs, resendIntervalMs } = ctx.config.timings;
  if (hasPassed(ctx, election.startedMs, 2 * resendIntervalMs)) return false;
  const { mayBeCandidate, prefer } = candidateRule(ctx);
  if (memberOf(ruleset, id)?.eligible !== true || !mayBeCandidate(id) || prefer(id, candidate) > 0) return false;
  if (id === ctx.self) return true;
  const isSilent = hasPassed(ctx, lastContactMsOf(ctx.volatile, id), 2 * heartbeatMs);
  return !isSilent && isFresh(ctx.state(), lookUp(ctx.volatile.peers, id));
}

/** Whether the candidate catches up only because of its region: its source could lead instead. */
export function catchesUpForHome(ctx: StepContext, { replies }: Recruiting, proposal: Proposal): boolean {
  const { ruleset, candidate, catchUpFrom: source } = proposal;
  if (source === null || isAwayFromHome(ruleset, candidate) || !isAwayFromHome(ruleset, source)) return false;
  const reply = lookUp(replies, source);
  const mayLead = memberOf(ruleset, source)?.eligible === true && candidateRule(ctx).mayBeCandidate(source);
  const hasQuorum = suffices(proposal.rulesInForce, new Set(proposal.recruited), source);
  return mayLead && hasQuorum && reply !== undefined && isReplayed(reply);
}

/** Whether a candidate in the home region has replayed for so long that its region no longer counts. */
export function hasHomeReplayedTooLong(ctx: StepContext, election: Recruiting, proposal: Proposal): boolean {
  const { ruleset, candidate } = proposal;
  if (ruleset.home === undefined || isAwayFromHome(ruleset, candidate)) return false;
  const reply = lookUp(election.replies, candidate);
  return reply !== undefined && !isReplayed(reply) && hasPassed(ctx, election.startedMs, ctx.config.timings.detectMs);
}
