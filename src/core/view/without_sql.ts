/** A node whose PostgreSQL runs but accepts no SQL (design/elections.md#nodes-without-sql). */

import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import { psqlCommand, sql } from "../sql_hint.js";
import type { State } from "../state/state.js";
import { switchPoint } from "../wal/history.js";
import { comparePositions } from "../wal/position.js";
import { membersWithStatus } from "./membership.js";
import { isFresh } from "./peers.js";

const OPEN_TRANSACTIONS = [
  sql`SELECT pid, state, xact_start FROM pg_catalog.pg_stat_activity WHERE backend_xid IS NOT NULL ORDER BY xact_start`,
  sql`TABLE pg_catalog.pg_prepared_xacts`,
];

export const WITHOUT_SQL = {
  recovering: {
    code: "crash_recovery",
    text: "PostgreSQL accepts no connections until it has replayed its WAL; that affects neither elections nor commits",
    next: "wait for recovery, and for the end of any transaction with more than 64 subtransactions",
  },
  blocked: {
    code: "hot_standby_blocked",
    text:
      "this node serves no reads, because of a transaction with more than 64 subtransactions or a lock on a system " +
      "catalog; that affects neither elections nor commits",
    next: `wait for the oldest transaction on the leader, or end it; to find it, run: ${psqlCommand({}, ...OPEN_TRANSACTIONS)}`,
  },
} as const satisfies Record<string, Problem>;

export const recoveryDeferred = (node: string): Problem => ({
  code: WITHOUT_SQL.recovering.code,
  text:
    "this former primary defers its crash recovery until it has the next leader's timeline history, or until an " +
    "election needs it",
  next: `bring the other nodes back online; to start PostgreSQL now, at the cost of a rewind or clone, run: quorate restart ${node} --force`,
});

export function withoutSqlProblems(state: State): readonly Problem[] {
  const { postgres } = state.volatile;
  if (postgres.tail.deferral !== null) return [recoveryDeferred(state.config.self)];
  if (postgres.sql === "accepted")
    return postgres.streaming && isBeforeTruncation(state) ? [WITHOUT_SQL.recovering] : [];
  // A server without hot standby is restarted with it when it begins to follow.
  const isRestarted = postgres.withoutHotStandby && postgres.receiver !== null;
  const isBlocked = postgres.sql === "blocked" && !isRestarted;
  return [isBlocked ? whyBlocked(postgres.withoutHotStandby, postgres.problems) : WITHOUT_SQL.recovering];
}

const LOCKED_OUT: Problem = {
  code: WITHOUT_SQL.blocked.code,
  text: "this node serves no reads until its sidecar can log in; that affects neither elections nor commits",
  next: "follow the hint of the problem sidecar_locked_out",
};

export function whyBlocked(withoutHotStandby: boolean, reported: readonly Problem[]): Problem {
  if (reported.some(({ code }) => code === "sidecar_locked_out")) return LOCKED_OUT;
  if (!withoutHotStandby) return WITHOUT_SQL.blocked;
  return {
    code: WITHOUT_SQL.blocked.code,
    text: "this node was cut off, and accepts no connections until it leads or follows; that does not affect elections",
    next: "restore the connection to the other nodes",
  };
}

export function reportsNoSql({ problems = [] }: { readonly problems?: readonly { readonly code: string }[] }): boolean {
  return problems.some(({ code }) => code === WITHOUT_SQL.recovering.code || code === WITHOUT_SQL.blocked.code);
}

export function reportsRecovery({ problems = [] }: Pick<NodeStatus, "problems">): boolean {
  return problems.some(({ code }) => code === WITHOUT_SQL.recovering.code);
}

/**
 * Whether this node's vote would make the election wait for its recovery. No candidate can fetch its WAL before then, so
 * it replies after replay, and nodes that are sufficient without it elect a leader meanwhile.
 */
export function isRecoveringAhead(state: State): boolean {
  const { sql, position, tail } = state.volatile.postgres;
  if (sql !== "recovering" || tail.deferral?.servesWal === true) return false;
  return !membersWithStatus(state).some(
    ([, peer]) => isFresh(state, peer) && peer.status.voter && comparePositions(peer.status.position, position) >= 0,
  );
}

/**
 * The leader's rulesets, if this node has flushed the leader's WAL but cannot read them by SQL. Outdated ones could block
 * every pre-vote. Like a position in a status, they are an estimate: a vote reads them from the WAL.
 */
export function flushedRulesets({ volatile: { postgres, following, peers } }: State): NodeStatus["rulesets"] | null {
  if (postgres.sql === "accepted" || !postgres.streaming || following === null || postgres.flushLsn === null)
    return null;
  const leader = lookUp(peers, following.leader)?.status;
  if (leader?.established !== true || leader.term !== postgres.receiver?.term || leader.flushLsn === null) return null;
  return postgres.flushLsn >= leader.flushLsn ? leader.rulesets : null;
}

/**
 * Whether pages may still show truncated WAL, because replay has not restored their images yet. PostgreSQL can begin hot
 * standby that early if it crashed before the first checkpoint of its timeline.
 */
export function isBeforeTruncation({ durable: { truncatedAt }, volatile }: Pick<State, "durable" | "volatile">) {
  const { replayLsn } = volatile.postgres;
  if (truncatedAt === undefined || volatile.leading !== null) return false;
  const history = volatile.following?.ready?.history;
  // After a restore, the WAL may end before that LSN.
  const start = (history && switchPoint(history)) ?? truncatedAt.lsn;
  return replayLsn === null || (replayLsn < truncatedAt.lsn && replayLsn < start);
}
