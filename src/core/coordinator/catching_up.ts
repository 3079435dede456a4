/**
 * The coordinator's side of a catch-up (design/elections.md#candidate-selection). The candidate first streams
 * the newest WAL from a node that cannot or should not lead, or that has replay lag.
 */

import type { Unreachable } from "../messages/events.js";
import type { CatchUpRequest, CatchUpResult } from "../messages/nodes.js";
import { sameAttempt } from "../messages/nodes.js";
import { candidateRule, candidateRuleEndsMs } from "../operations/failover.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { CatchingUp, FailedCatchUp, Idle, Proposal, Recruiting } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";
import { overdueAtMs } from "../view/advance.js";
import { awaitsCollationCheck, needsConsentToLead } from "../view/takeover.js";
import { electionsKeepFailing } from "../view/timeout_scaling.js";
import { formatPosition } from "../wal/position.js";
import { afterProvisionalCatchUp, awaitReplay, hasReplayed, hasRulesetsAtPosition } from "./awaiting_replay.js";
import { abandonElection, decideOnReplies, isElectionSuperseded } from "./election.js";
import { optionalCatchUpCause } from "./preferences.js";
import { sendPromote } from "./promoting.js";

/** Once elections keep failing, the delay of an election that needs a catch-up which has just failed. */
const FAILED_CATCH_UP_PAUSE_MS = 120_000;

/** Promotes the candidate, after it has replayed its WAL, checked its collations and caught up if necessary. */
export function executeProposal(ctx: StepContext, recruiting: Recruiting, proposal: Proposal): void {
  const { candidate, catchUpFrom: source, position } = proposal;
  if (!hasReplayed(recruiting, candidate)) {
    ctx.set({ election: recruiting });
    return awaitReplay(ctx, recruiting, candidate);
  }
  if (awaitsCollationCheck(ctx.state(), candidate)) return ctx.set({ election: recruiting, blocked: null });
  if (source === null) return sendPromote(ctx, recruiting, proposal);
  const { term, attempt, failedAttempts } = recruiting;
  const { timings } = ctx.config;
  const request: CatchUpRequest = { term, attempt, source, position };
  const cause = optionalCatchUpCause(ctx, recruiting, proposal);
  const timeoutMs = cause === "home" || cause === "loss" ? timings.detectMs : timings.bootstrapMs;
  // After the deadline of an operator request any node may lead, including one that already has the WAL.
  const deadlines = [cause === null ? null : ctx.nowMs + timeoutMs, candidateRuleEndsMs(ctx)].filter(
    (ms) => ms !== null,
  );
  const election: CatchingUp = {
    stage: "catching_up",
    term,
    attempt,
    failedAttempts,
    candidate,
    request,
    proposal,
    recruiting,
    resendAtMs: ctx.nowMs + timings.resendIntervalMs,
    sinceMs: ctx.nowMs,
    deadlineMs: deadlines.length === 0 ? null : Math.min(...deadlines),
  };
  ctx.set({ election, blocked: null });
  const notLeading = candidateRule(ctx).mayBeCandidate(source) ? "cannot become leader" : "is not the requested leader";
  const notPreferred = cause === "home" ? "is outside the home region" : "is unfit to take over";
  const replayed = cause === null ? notLeading : notPreferred;
  const reason = hasReplayed(recruiting, source) ? replayed : "has replay lag";
  const text =
    `leader election: candidate ${candidate} must first catch up to ${formatPosition(position)} from ${source}, ` +
    `which has the newest WAL but ${reason}`;
  ctx.logEvent("info", "needs_catch_up", text, { term: Number(term), candidate, source });
  ctx.emit({ kind: "send_catch_up", to: candidate, request });
}

export function onCatchUpResult(
  ctx: StepContext,
  peer: NodeId,
  request: CatchUpRequest,
  result: CatchUpResult | Unreachable,
): void {
  const { election } = ctx.volatile;
  if (election.stage !== "catching_up" || election.candidate !== peer) return;
  if (!sameAttempt(election.attempt, request.attempt) || election.request.source !== request.source) return;
  if (result.ok === "unreachable") return;
  if (result.ok) return onCaughtUp(ctx, election);
  const { code, reason, promise } = result.refusal;
  if (code === "not_ready") return;
  if (promise > election.term)
    return abandonElection(
      ctx,
      election,
      "candidate_outbid",
      `candidate ${peer} promised a higher term: ${reason}`,
      true,
    );
  retryAfterFailedCatchUp(ctx, election, reason);
}

function onCaughtUp(ctx: StepContext, election: CatchingUp): void {
  const { recruiting, proposal, candidate } = election;
  // The candidate may have found a difference meanwhile, or the operator's request may have ended.
  if (needsConsentToLead(ctx.state(), candidate))
    return retryAfterFailedCatchUp(ctx, election, "its host sorts text differently");
  if (hasRulesetsAtPosition(recruiting, proposal)) sendPromote(ctx, recruiting, { ...proposal, catchUpFrom: null });
  else ctx.set({ election: afterProvisionalCatchUp(recruiting, proposal) });
}

export function advanceCatchingUp(ctx: StepContext, election: CatchingUp): void {
  if (isElectionSuperseded(ctx, election.recruiting))
    return abandonElection(ctx, election, "higher_term", "superseded by a higher term", false);
  const overdueMs = overdueAtMs(ctx.state(), { sinceMs: election.sinceMs, nodes: [election.candidate] });
  if (hasPassed(ctx, Math.min(overdueMs, election.deadlineMs ?? overdueMs)))
    return retryAfterFailedCatchUp(ctx, election, "timed out");
  if (!hasPassed(ctx, election.resendAtMs)) return;
  ctx.set({ election: { ...election, resendAtMs: ctx.nowMs + ctx.config.timings.resendIntervalMs } });
  ctx.emit({ kind: "send_catch_up", to: election.candidate, request: election.request });
}

/** `Promote` has not been sent, so the same attempt may choose another candidate or source. */
function retryAfterFailedCatchUp(
  ctx: StepContext,
  { candidate, request: { source }, recruiting: before }: CatchingUp,
  reason: string,
): void {
  const failedCatchUps = [...before.failedCatchUps, { candidate, source }];
  const recruiting: Recruiting = { ...before, failedCatchUps };
  const text = `leader election: candidate ${candidate} could not catch up from ${source}: ${reason}`;
  ctx.logEvent("warn", "catch_up_failed", text, { term: Number(before.term), candidate, source });
  const decision = decideOnReplies(ctx, recruiting);
  if (decision.ok) return executeProposal(ctx, recruiting, decision.proposal);
  ctx.set({ blocked: decision.blocked });
  abandonElection(ctx, recruiting, "catch_up_failed", "no candidate could catch up to the newest WAL position", true);
  const { election } = ctx.volatile;
  if (election.stage === "idle")
    ctx.set({ election: { ...election, lastCatchUps: { failed: failedCatchUps, atMs: ctx.nowMs } } });
}

/**
 * The catch-ups that the pre-vote must not rely on. A status does not show that a data node has removed the required
 * WAL, so the pre-vote would otherwise predict success for ever, and report no reason.
 */
export function futileCatchUps(ctx: StepContext, { lastCatchUps }: Idle): readonly FailedCatchUp[] {
  if (lastCatchUps === undefined || !electionsKeepFailing(ctx.state())) return [];
  return hasPassed(ctx, lastCatchUps.atMs, FAILED_CATCH_UP_PAUSE_MS) ? [] : lastCatchUps.failed;
}
