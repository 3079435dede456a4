/**
 * Predicts whether an election needs the crash recovery that a former primary has deferred
 * (design/rejoining.md#deferred-recovery). A wrong prediction costs time or a clone, provided that
 * a later leader's data remains to be cloned.
 */

import type { NodeStatus } from "../messages/nodes.js";
import { revokes } from "../quorum/sufficiency.js";
import type { Decision } from "../state/election.js";
import type { State } from "../state/state.js";
import { isElectingSuccessor } from "../view/leadership.js";
import { membersWithStatus, newestTrustedRulesets, reachableMembers } from "../view/membership.js";
import { isFresh } from "../view/peers.js";
import { soleSlotsHolder } from "../view/sole_slots.js";
import { isRecoveringAhead, reportsNoSql } from "../view/without_sql.js";
import { LSN_ZERO } from "../wal/lsn.js";
import { isEmptyPosition } from "../wal/position.js";
import { decide } from "./decide.js";
import { byRank, predictReplies } from "./pre_vote.js";
import { RECRUITED } from "./wal_source.js";

/** Whether the other members could ever elect a leader without this node. */
export function mayBeReplaced(state: State): boolean {
  const { self, initial } = state.config;
  const rulesets = newestTrustedRulesets(state)?.effectiveRulesets;
  return rulesets?.some((ruleset) => !revokes(ruleset, new Set([self]))) ?? initial.nodes.length > 2;
}

/** For how long this node may still wait for a later timeline history, in ms; null while nothing waits for it. */
export function deferralLimitMs(state: State): number | null {
  if (needsWitnessHistory(state)) return null;
  const { pending, following, postgres, nowMs, startedMs } = state.volatile;
  const { detectMs } = state.config.timings;
  const { timeline } = postgres.position;
  const members = reachableMembers(state);
  const isElectable = canElect(state, () => true);
  const mustReplay = pending !== null && !pending.acceptsUnreplayed;
  const isAwaited =
    pending !== null && (mustReplay || isElectable || members.some(({ electing }) => electing === pending.term));
  const electionMs = 2 * detectMs;
  const hasSuccessor = members.some(({ term, position }) => term > timeline || position.timeline > timeline);
  if (following !== null || hasSuccessor) return isAwaited ? electionMs : null;
  if (mustReplay) return postgres.tail.deferral?.servesWal === true ? electionMs : 0;
  if (isElectingSuccessor(state)) return electionMs;
  if (!isElectable && mayHaveUnknownSuccessor(state, members)) return isAwaited ? electionMs : null;
  if (soleSlotsHolder(state) === state.config.self) return 0;
  if (areOthersSufficient(state) || hasFasterCandidate(state)) return electionMs;
  // This node has already lost time, and a standby that was shut down cleanly has no recovery to do.
  const hasWaited = postgres.tail.deferral?.isRecoveryLong === true && nowMs >= startedMs + electionMs;
  return hasWaited && members.some((status) => status.postgres === "starting") ? detectMs : 0;
}

/**
 * Whether to send the WAL to a candidate instead of replaying it.
 *
 * Example: n3 is down, and n1 was cut off from n2. Only n1 has the last records, but n2 fetches them in milliseconds.
 */
export function shouldServeTail(state: State): boolean {
  const { pending } = state.volatile;
  if (pending?.acceptsUnreplayed !== true || !isRecoveringAhead(state)) return false;
  return hasFasterCandidate(state) && !areOthersSufficient(state);
}

/**
 * Whether every election depends on a witness that may have a later timeline, and has yet to report its history. After a
 * replay of diverged WAL, this node could never fetch that witness's commits, and there would be no data to clone.
 */
function needsWitnessHistory(state: State): boolean {
  const { timeline } = state.volatile.postgres.position;
  const awaited = membersWithStatus(state).filter(([id, peer]) => {
    const { witness, position, postgres, promise, history } = peer.status;
    if (witness === undefined) return false;
    const isUnread = postgres === "starting" && isEmptyPosition(position);
    if ((isUnread ? promise : position.timeline) <= timeline) return false;
    return isFresh(state, peer) ? history === undefined : !mayBeForceRemoving(state, id);
  });
  return awaited.length > 0 && !canElect(state, (id) => awaited.every(([witness]) => witness !== id));
}

/** A `Recruit` does not show whether its coordinator force-removes another node. */
function mayBeForceRemoving({ config, volatile }: State, id: string): boolean {
  const coordinator = volatile.pending?.attempt.node ?? config.self;
  return coordinator === config.self ? volatile.leaderTransfer?.forceRemoval !== undefined : coordinator !== id;
}

/** A member that is still starting may have WAL of any term that it has promised. */
function mayHaveUnknownSuccessor(state: State, members: readonly NodeStatus[]): boolean {
  const { timeline } = state.volatile.postgres.position;
  const known = members.filter(({ promise, position }) => promise <= timeline || !isEmptyPosition(position));
  const ids = new Set([state.config.self, ...known.map(({ node }) => node)]);
  return newestTrustedRulesets(state)?.effectiveRulesets.some((ruleset) => !revokes(ruleset, ids)) === true;
}

/** After a restart of all nodes, the election waits for this node's reply even if the others are sufficient. */
function areOthersSufficient(state: State): boolean {
  const running = reachableMembers(state).filter(({ restarted }) => restarted !== true);
  return canElect(state, (id) => running.some(({ node }) => node === id));
}

function hasFasterCandidate(state: State): boolean {
  const { tail, position } = state.volatile.postgres;
  if (tail.deferral?.isRecoveryLong !== true) return false;
  const ready = reachableMembers(state).filter(
    (status) =>
      status.postgres === "running" && status.position.timeline === position.timeline && !reportsNoSql(status),
  );
  return predictElection(state, (id) => ready.some(({ node }) => node === id)).ok;
}

/** The election's decision, if this node offers all the WAL that it has. */
function predictElection(state: State, mayBeCandidate: (id: string) => boolean): Decision {
  const { self, initial } = state.config;
  const walFrom = state.volatile.postgres.tail.deferral?.oldestLsn ?? LSN_ZERO;
  const replies = predictReplies(state, RECRUITED).map((reply) => (reply.id === self ? { ...reply, walFrom } : reply));
  return decide(replies, initial, byRank(state), [], mayBeCandidate);
}

function canElect(state: State, votes: (id: string) => boolean): boolean {
  const replies = predictReplies(state, RECRUITED).filter(({ id }) => votes(id));
  return decide(replies, state.config.initial, byRank(state)).ok;
}
