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
       and (relation < 16384 or relation = to_regclass('quorate.ruleset_history'))) as locked`;

/** Repeats a login that times out, since it may be waiting for such a lock. */
export async function retryBlockedLogin<T>(login: () => Promise<T>): Promise<T> {
  const deadline = deadlineAfter(DEADLINE_MS);
  for (;;) {
    try {
      return await login();
    } catch (error) {
      const cause = error instanceof Error ? error.cause : error;
      const isBlocked = isLockTimeout(cause) || (cause instanceof Error && cause.message === "timeout expired");
      if (!isBlocked || deadline.hasPassed()) throw error;
    }
  }
}

/** @throws if the server stops. */
export async function untilLocksReleased(session: SqlRunner): Promise<void> {
  const isLocked = () =>
    oneRow<{ locked: boolean }>(session, REPLAYED_LOCKS).then(
      ({ locked }) => locked,
      (error: unknown) => isLockTimeout(error) || hasCode(error, ...RECOVERY_CONFLICTS) || Promise.reject(error),
    );
  while (await isLocked()) await delay(POLL_MS);
}
