/** Terminates every session that could still write to databases that have just been blocked. */

import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import { connectionErrorMessage } from "../../../../platform/errors.js";
import { MigrationRefused } from "../error.js";
import { firstValue, rowsOf } from "../session.js";

const POLL_INTERVAL_MS = 3;

/**
 * A walsender that is connected to a database also runs SQL, so only those that stream the given slots are spared. An
 * autovacuum worker has no user and changes no row. Superusers can always connect to the database `postgres`; sessions
 * that started there after the block are read-only.
 */
const WRITERS = `
  select pid::text, usename, application_name
    from pg_catalog.pg_stat_activity a
   where datname = any($1) and pid <> all($2::int[]) and usesysid is not null
     and not exists (select from pg_catalog.pg_replication_slots where active_pid = a.pid and slot_name = any($4))
     and (datname = 'postgres' and backend_start > $3) is not true`;

/**
 * A starting session may have passed the connection check before the block. It holds this lock until pg_stat_activity
 * shows it.
 */
const STARTING = `
  select count(*)::text from pg_catalog.pg_locks
   where locktype = 'object' and classid = 'pg_catalog.pg_database'::pg_catalog.regclass and pid <> all($2::int[])
     and objid = any(array(select oid from pg_catalog.pg_database where datname = any($1)))`;

/**
 * @param ownPids the sessions of the command itself.
 * @param ownSlots the replication slots of the migration.
 * @throws MigrationRefused if a session does not end in time.
 */
export async function terminateSessions(
  client: Client,
  databases: readonly string[],
  ownPids: readonly string[],
  untilMs: number,
  ownSlots: readonly string[] = [],
): Promise<void> {
  const since = await firstValue(client, "select pg_catalog.clock_timestamp()::text");
  for (;;) {
    const starting = await firstValue(client, STARTING, [databases, ownPids]);
    const writers = await rowsOf(client, WRITERS, [databases, ownPids, since, ownSlots]);
    if (starting === "0" && writers.length === 0) return;
    const failures: string[] = [];
    for (const { pid, usename, application_name: application } of writers) {
      const terminate = client.query("select pg_catalog.pg_terminate_backend($1::int)", [pid]);
      await terminate.catch((error: unknown) =>
        failures.push(`${usename} (${application}): ${connectionErrorMessage(error)}`),
      );
    }
    if (performance.now() > untilMs)
      throw new MigrationRefused(
        `could not terminate sessions in the migrated databases: ${failures.join("; ") || writers.map(({ usename }) => usename).join(", ")}`,
        "stop these applications, and repeat the command",
        "sessions_remain",
      );
    await sleep(POLL_INTERVAL_MS);
  }
}
