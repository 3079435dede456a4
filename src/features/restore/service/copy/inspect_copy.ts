/** Checks a running restored copy for databases and tables that cannot be read. */

import { withHint } from "../../../../core/failure.js";
import type { RestoreWarning } from "../../../../json_output/restored_copy.js";
import { errorMessage } from "../../../../platform/errors.js";
import type { PrivateServer } from "../../../../postgres/private_server/private_server.js";

const LOCK_TIMEOUT_MS = 2_000;
const NAMES_MAX = 10;

const DATABASES = `
  select datname::text as name, datconnlimit = -2 as is_invalid,
         exists (select from pg_locks where database = d.oid and mode = 'AccessExclusiveLock') as has_locks
    from pg_database d order by 1`;
/** A relation that the open transaction has created is invisible, so its lock affects nobody. */
const LOCKED = `
  select distinct format('%I.%I.%I', datname, nspname, relname) as name, relkind = 'i' as is_index
    from pg_locks l join pg_database d on d.oid = l.database join pg_class c on c.oid = l.relation
    join pg_namespace n on n.oid = relnamespace
   where datname = current_database() and mode = 'AccessExclusiveLock' and relpersistence = 'p'
     and nspname <> 'pg_toast' order by 2, 1`;

type DatabaseRow = { name: string; is_invalid: boolean; has_locks: boolean };

/** @param unlockedBefore the LSN of the last record before which no lock was held, if known. */
export async function inspectCopy(server: PrivateServer, unlockedBefore?: string): Promise<RestoreWarning[]> {
  const query = async <Row extends { name: string }>(database: string, sql: string) => {
    const session = await server.connect({ database, lockTimeoutMs: LOCK_TIMEOUT_MS });
    return session.query<Row>(sql).finally(() => session.close());
  };
  const warnings: RestoreWarning[] = [];
  // A catalog may be locked too, which must not prevent the restore.
  const unreadable = (error: unknown) => {
    warnings.push({
      code: "copy_not_inspected",
      message: `could not read a catalog of the copy: ${errorMessage(error)}`,
    });
    return [];
  };
  const locked: string[] = [];
  for (const { name, is_invalid, has_locks } of await query<DatabaseRow>("postgres", DATABASES).catch(unreadable)) {
    const message = withHint(
      `database ${name} is unusable, because DROP DATABASE began before the target`,
      "to recover it, choose a time before that statement",
    );
    if (is_invalid) warnings.push({ code: "database_invalid", message });
    else if (has_locks) locked.push(...(await query(name, LOCKED).catch(unreadable)).map((row) => row.name));
  }
  if (locked.length === 0) return warnings;
  const names = locked.slice(0, NAMES_MAX).join(", ") + (locked.length > NAMES_MAX ? " and others" : "");
  const target = unlockedBefore === undefined ? "an earlier target" : `--to-lsn ${unlockedBefore} --before`;
  const message = withHint(
    `queries on ${names} block in the copy, because a transaction that is open at the target holds an exclusive ` +
      "lock. --commit releases it",
    `to read the copy, use ${target}, which also leaves out the commits since the lock`,
  );
  return [...warnings, { code: "tables_locked", message }];
}
