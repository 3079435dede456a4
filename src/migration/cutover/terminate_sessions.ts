/** Ends all sessions of databases whose door was just shut, so that nothing is written there any more. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import { MigrationRefused } from "../error.js";
import { firstValue, messageOf, rowsOf } from "../session.js";

const LOOK_EVERY_MS = 3;

/**
 * Walsenders only read. An autovacuum worker has no user, and changes no row. Postgres hides the type of sessions of other roles from
 * one who is no superuser: these may write. The database `postgres` lets superusers in all the same, and who has come since is read-only.
 */
const WRITERS = `
  select pid::text, usename, application_name
    from pg_catalog.pg_stat_activity
   where datname = any($1) and pid <> all($2::int[]) and usesysid is not null and backend_type is distinct from 'walsender'
     and (datname = 'postgres' and backend_start > $3) is not true`;

/**
 * A session that is just beginning has looked at the door before it was shut, and stands in no list yet. It holds this lock until
 * it does.
 */
const BEGINNING = `
  select count(*)::text from pg_catalog.pg_locks
   where locktype = 'object' and classid = 'pg_catalog.pg_database'::pg_catalog.regclass and pid <> all($2::int[])
     and objid = any(array(select oid from pg_catalog.pg_database where datname = any($1)))`;

/** @param own the sessions of the move itself. @throws MoveRefused if one cannot be ended in time. */
export async function terminateSessions(
  client: Client,
  databases: readonly string[],
  own: readonly string[],
  untilMs: number,
): Promise<void> {
  const about = [databases, own];
  const since = await firstValue(client, "select pg_catalog.clock_timestamp()::text");
  for (;;) {
    const beginning = await firstValue(client, BEGINNING, about);
    const writers = await rowsOf(client, WRITERS, [...about, since]);
    if (beginning === "0" && writers.length === 0) return;
    const refused: string[] = [];
    for (const { pid, usename, application_name: program } of writers) {
      const end = client.query("select pg_catalog.pg_terminate_backend($1::int)", [pid]);
      await end.catch((error: unknown) => refused.push(`${usename} (${program}): ${messageOf(error)}`));
    }
    if (performance.now() > untilMs)
      throw new MigrationRefused(
        `sessions of the databases that move do not end: ${refused.join("; ") || writers.map(({ usename }) => usename).join(", ")}`,
        "stop these programs yourself, and repeat the command",
      );
    await sleep(LOOK_EVERY_MS);
  }
}
