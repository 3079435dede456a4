/** Tracks the known positions, and compares this node's and its leader's WAL with them (design/rejoining.md#lost-wal). */

import { withHint } from "../failure.js";
import { lookUp } from "../lookup.js";
import type { ServerReport } from "../messages/postgres.js";
import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { discardedCommitsProblem, lostWalProblem } from "../view/lost_wal.js";
import { contains, type History, switchPoint } from "../wal/history.js";
import { isBelow, isRecordEnd, raised } from "../wal/known_positions.js";
import { LSN_ZERO, type Lsn } from "../wal/lsn.js";
import { formatPosition, TERM_NONE, type Term } from "../wal/position.js";

/** Must precede `manageStandby`, which would otherwise replace data that has to be kept. */
export function trackKnownPositions(ctx: StepContext): void {
  const { leading, following, peers, postgres } = ctx.volatile;
  if (leading?.stage === "established") return advance(ctx, leading.term, leading.flushLsn, leading.quorumLsn);
  // A delayed observer discards diverged WAL, and is in no quorum.
  if (following?.ready == null || postgres.delay !== "none") return;
  const { term, ready } = following;
  if (!checkLeadersHistory(ctx, following, ready.history)) return;
  const leader = lookUp(peers, following.leader)?.status;
  const quorumLsn = leader?.established === true && leader.term === term ? leader.quorumLsn : null;
  const { flushLsn, streaming, receiver } = postgres;
  const isOnTimeline =
    streaming && receiver?.term === term && flushLsn !== null && flushLsn > (switchPoint(ready.history) ?? LSN_ZERO);
  advance(ctx, term, isOnTimeline ? flushLsn : null, quorumLsn);
  if (isOnTimeline && quorumLsn !== null) replaceSupersededBound(ctx, ready.history);
}

/**
 * After a restore, the first backup switches the WAL segment, so an idle leader's quorum LSN raises no bound. The start of
 * its timeline is committed too, and replaces a bound that describes this node's former data.
 */
function replaceSupersededBound(ctx: StepContext, history: History): void {
  const { known } = ctx.postgres;
  const lsn = switchPoint(history);
  if (lsn === undefined || known.committed === null || contains(history, known.committed)) return;
  ctx.setPostgres({ known: { ...known, committed: { timeline: history.timeline, lsn } } });
}

function advance(ctx: StepContext, term: Term, flushLsn: Lsn | null, quorumLsn: Lsn | null): void {
  const { known } = ctx.postgres;
  const flushed = raised(known.flushed, term, flushLsn);
  const committed = raised(known.committed, term, quorumLsn);
  if (flushed !== known.flushed || committed !== known.committed) ctx.setPostgres({ known: { flushed, committed } });
  if (flushLsn === null) return;
  const { lostWal, nonVoter, discardedCommits } = ctx.durable;
  if (lostWal !== undefined && !nonVoter) ctx.persist({ lostWal: undefined });
  if (discardedCommits !== undefined) ctx.persist({ discardedCommits: undefined });
}

/**
 * Protects this node's data if it has committed WAL that the leader lacks. Returns false while that is undecided.
 *
 * Example: n1 led term 2, and a quorum had flushed 2:0/90. n1 returns to a leader whose timeline forks at 2:0/50. What
 * looks like the usual unacknowledged tail of a former leader is the only copy of acknowledged commits.
 */
function checkLeadersHistory(ctx: StepContext, following: Following, history: History): boolean {
  const { known, finalPosition, receiver, data } = ctx.postgres;
  const { restoreTerm = TERM_NONE, discardedCommits } = ctx.durable;
  const { committed } = known;
  if (committed === null || contains(history, committed) || discardedCommits !== undefined) return true;
  // An operator has chosen this loss, and those operations keep the data themselves.
  if (restoreTerm > committed.timeline || (following.removalTerm ?? TERM_NONE) > committed.timeline) return true;
  if (finalPosition === null) return data !== "present" || receiver?.term === following.term;
  if (contains(history, finalPosition.position)) return true;
  ctx.persist({ discardedCommits: committed });
  const { text, next } = discardedCommitsProblem(committed);
  ctx.logEvent("error", "commits_discarded", withHint(text, next), {
    leader: following.leader,
    committed: formatPosition(committed),
  });
  return true;
}

/**
 * Withdraws this node's vote if it can read less WAL than it has flushed. `regainVote` restores it.
 *
 * Example: n2 has acknowledged 2:0/90, and replay stops at a damaged record at 2:0/50. With that position, n2 and a
 * lagging n3 would elect a leader without the commits in between.
 */
export function checkFlushedWal(
  ctx: StepContext,
  report: Extract<ServerReport, { position: unknown; rulesets: unknown }>,
): void {
  const { position, receivedTo } = report;
  const { known } = ctx.postgres;
  if (report.kind !== "revoked" || report.delayed === true || !ctx.durable.hadData) return;
  const received = receivedTo !== undefined && isRecordEnd(receivedTo) ? { ...position, lsn: receivedTo } : null;
  const { truncatedAt } = ctx.durable;
  const flushed = known.flushed?.timeline === truncatedAt?.timeline ? truncatedAt : known.flushed;
  const lostWal = [flushed, received].find((bound) => isBelow(position, bound));
  if (lostWal == null) return;
  ctx.persist({ nonVoter: true, lostWal });
  ctx.setPostgres({ known: { ...known, flushed: null } });
  const { text, next } = lostWalProblem(lostWal);
  ctx.logEvent("error", "wal_lost", withHint(text, next), {
    position: formatPosition(position),
    flushed: formatPosition(lostWal),
  });
  if (report.receivedMore !== true) return;
  // Until it restarts, PostgreSQL reports the damaged WAL as flushed, and does not wait for its replacement.
  ctx.operate({ kind: "fence" }, ctx.durable.promise.term);
  ctx.setPostgres({ finalPosition: null });
}
