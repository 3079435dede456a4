/**
 * A standby holds the primary's exclusive locks until it replays the end of their transaction, or is promoted. One on a
 * catalog or on the ruleset table, as during VACUUM FULL, makes it a server without SQL for the sidecar.
 */
import { setTimeout as delay } from "node:timers/promises";
import { hasCode } from "../../platform/errors.js";
import { deadlineAfter } from "../../platform/polling.js";
import { isLockTimeout, oneRow, type SqlRunner } from "../session/runner.js";

const POLL_MS = 100;
const DEADLINE_MS = 60_000;
const RECOVERY_CONFLICTS = ["40001", "40P01"];

const REPLAYED_LOCKS = `
  select pg_is_in_recovery() and exists (
    select from pg_lock_status()
     where mode = 'AccessExclusiveLock'
       and database in (0, (select oid from pg_database where datname = current_database()))
       and (relation < 16384 or relation = to_regclass('quorate.ruleset_history'))) as result`;

const IS_REPLAYING = `
  select exists (select from pg_stat_get_activity(null)
                  where backend_type = 'startup' and coalesce(wait_event, '') !~ '^Recovery(Retr|Wal|Apply|Pause)') as result`;

/** Whether the error, or its cause, is a lock timeout or the driver's connect timeout. */
export function mayBeLock(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return isLockTimeout(error) || error.message === "timeout expired" || mayBeLock(error.cause);
}

/** Repeats a login that times out, since it may be waiting for such a lock. */
export async function retryBlockedLogin<T>(login: () => Promise<T>): Promise<T> {
  const deadline = deadlineAfter(DEADLINE_MS);
  for (;;) {
    try {
      return await login();
    } catch (error) {
      if (!mayBeLock(error) || deadline.hasPassed()) throw error;
    }
  }
}

function holds(session: SqlRunner, sql: string): Promise<boolean> {
  return oneRow<{ result: boolean }>(session, sql).then(
    ({ result }) => result,
    (error: unknown) => isLockTimeout(error) || hasCode(error, ...RECOVERY_CONFLICTS) || Promise.reject(error),
  );
}

/** @param session has a short lock timeout. */
export function hasReplayedLock(session: SqlRunner): Promise<boolean> {
  return holds(session, REPLAYED_LOCKS);
}

/** @throws if the server stops. */
export async function untilLocksReleased(session: SqlRunner, expectsLock: boolean): Promise<void> {
  // Hot standby can begin before replay has reached the lock.
  while ((expectsLock && (await holds(session, IS_REPLAYING))) || (await hasReplayedLock(session)))
    await delay(POLL_MS);
}
