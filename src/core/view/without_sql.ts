/** A node whose PostgreSQL runs but accepts no SQL (docs/development/protocol.md#nodes-without-sql). */

import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import type { State } from "../state/state.js";
import { comparePositions } from "../wal/position.js";
import { membersWithStatus } from "./membership.js";
import { isFresh } from "./peers.js";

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
    next: "wait for the oldest transaction on the leader, or end it (see pg_stat_activity and pg_prepared_xacts)",
  },
} as const satisfies Record<string, Problem>;

export function withoutSqlProblems({ volatile: { postgres } }: State): readonly Problem[] {
  return postgres.sql === "accepted" ? [] : [WITHOUT_SQL[postgres.sql === "blocked" ? "blocked" : "recovering"]];
}

export function reportsNoSql({ troubles = [] }: Pick<NodeStatus, "troubles">): boolean {
  return troubles.some(({ code }) => code === WITHOUT_SQL.recovering.code || code === WITHOUT_SQL.blocked.code);
}

/**
 * Whether this node's vote would make the election wait for its recovery. No candidate can fetch its WAL before then, so
 * it replies after replay, and nodes that are sufficient without it elect a leader meanwhile.
 */
export function isRecoveringAhead(state: State): boolean {
  const { sql, position } = state.volatile.postgres;
  if (sql !== "recovering") return false;
  return !membersWithStatus(state).some(
    ([, peer]) => isFresh(state, peer) && peer.status.voter && comparePositions(peer.status.position, position) >= 0,
  );
}
