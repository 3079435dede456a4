/** Handles `Recruit` replies from nodes with replay lag (design/elections.md#replay-lag). */

import { LAG_CAUGHT_UP_BYTES } from "../limits.js";
import { lookUp } from "../lookup.js";
import { isReplayed } from "../proposal/decide.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Proposal, Recruiting } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";
import { comparePositions } from "../wal/position.js";
import { decideOnReplies } from "./election.js";

/**
 * Whether the next reply of node `id` may be unreplayed. A forced removal reads the rulesets of every remaining member,
 * and a restore reads tables on this node.
 */
export function acceptsUnreplayed(ctx: StepContext, { replies, restores }: Recruiting, id: NodeId): boolean {
  if (restores && id === ctx.self) return false;
  return lookUp(replies, id) === undefined && ctx.volatile.leaderTransfer?.forceRemoval === undefined;
}

export function anyNodeHasReplayLag(ctx: StepContext): boolean {
  const state = ctx.state();
  const peers = Object.values(ctx.volatile.peers).flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []));
  return [ctx.postgres, ...peers].some(
    ({ flushLsn, replayLsn }) => flushLsn !== null && replayLsn !== null && flushLsn - replayLsn > LAG_CAUGHT_UP_BYTES,
  );
}

export function hasReplayed({ replies }: Recruiting, id: NodeId): boolean {
  const answer = lookUp(replies, id);
  return answer !== undefined && isReplayed(answer);
}

/** Whether the proposal's rulesets were read as of its position (design/invariants.md#h6). */
export function hasRulesetsAtPosition(election: Recruiting, { recruited, position }: Proposal): boolean {
  return recruited.some((id) => {
    const answer = lookUp(election.replies, id);
    return answer !== undefined && isReplayed(answer) && comparePositions(answer.position, position) === 0;
  });
}

/**
 * Waits for the candidate's replay. After `detect`, its reply is dropped and requested again if the election can
 * succeed without it, or if the candidate is unreachable or has since refused.
 */
export function awaitReplay(ctx: StepContext, election: Recruiting, candidate: NodeId): void {
  const { awaitsReplaySinceMs: sinceMs, term } = election;
  if (sinceMs === null) {
    ctx.set({ election: { ...election, awaitsReplaySinceMs: ctx.nowMs }, blocked: null });
    ctx.logEvent("info", "awaits_replay", `leader election: waiting for candidate ${candidate} to replay its WAL`, {
      term: Number(term),
      candidate,
    });
  } else if (hasPassed(ctx, sinceMs, ctx.config.timings.detectMs)) {
    const { [candidate]: _, ...answers } = election.replies;
    const without = { ...withRecruitDue(election, candidate), replies: answers, awaitsReplaySinceMs: null };
    const isReachable = candidate === ctx.self || isFresh(ctx.state(), lookUp(ctx.volatile.peers, candidate));
    const isNeeded = !decideOnReplies(ctx, without).ok;
    const waits = isReachable && isNeeded && lookUp(election.refusals, candidate) === undefined;
    ctx.set({ election: waits ? { ...election, awaitsReplaySinceMs: ctx.nowMs } : without });
  }
}

/**
 * The candidate has caught up to a position that no node had replayed. Its next reply has the rulesets as of that
 * position.
 */
export function afterProvisionalCatchUp(election: Recruiting, { candidate, position }: Proposal): Recruiting {
  const before = lookUp(election.replies, candidate);
  if (before === undefined) return election;
  const answers = { ...election.replies, [candidate]: { ...before, position, replayLsn: position.lsn } };
  return { ...withRecruitDue(election, candidate), replies: answers, awaitsReplaySinceMs: null };
}

export function withRecruitDue(election: Recruiting, id: NodeId): Recruiting {
  return { ...election, contacted: election.contacted.filter((other) => other !== id) };
}
