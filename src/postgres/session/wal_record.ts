import { type Lsn, parseLsn } from "../../core/wal/lsn.js";
import { hasCode } from "../../platform/errors.js";
import type { SqlRunner } from "./runner.js";

/** `program_limit_exceeded`, with which PostgreSQL refuses new transaction and multixact IDs before a wraparound. */
export const SQLSTATE_NO_TRANSACTION_ID = "54000";

/**
 * Writes and flushes a small WAL record without waiting for a standby. As a single statement, it cannot interleave with
 * other queries on the session, and the setting lasts until its commit. The commit flushes because the message has a
 * transaction ID. If none is left, the WAL writer flushes a message without one, within 3 × `wal_writer_delay`.
 * @param condition an SQL expression.
 * @returns the end of the record, or null if the condition was false.
 */
export async function writeWalRecord(session: SqlRunner, condition = "true"): Promise<Lsn | null> {
  const emit = (isTransactional: string) =>
    session.query<{ lsn: string }>(
      `select pg_logical_emit_message(${isTransactional}, 'quorate', 'mark')::text as lsn where ${condition}`,
    );
  const [row] = await emit("set_config('synchronous_commit', 'local', true) = 'local'").catch((error: unknown) => {
    if (!hasCode(error, SQLSTATE_NO_TRANSACTION_ID)) throw error;
    return emit("false");
  });
  return row === undefined ? null : parseLsn(row.lsn);
}
