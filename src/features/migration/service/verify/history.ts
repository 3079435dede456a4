/** When each database last passed a verification. It is stored on the target cluster. */
import type { Endpoint } from "../../schema.js";
import { USER_TABLES_SQL } from "../replication/publication.js";
import { firstValue, rowsOf, STATE_DATABASE, withSession } from "../session.js";
import { existingDatabasesSql } from "../state.js";

const CREATE = `
  create table if not exists quorate_move.verified (database text primary key, copy text not null, at timestamptz not null)`;

/** A resync creates the database or the table again, with a new OID. A cutover changes neither. */
const COPY = `
  select encode(sha256(convert_to(concat_ws(' ',
           (select oid from pg_database where datname = current_database()),
           (select array_agg(oid order by oid) from (${USER_TABLES_SQL}) as t where relkind = 'r')), 'UTF8')), 'hex')`;

/** Identifies the tables that the target has now. */
export function copyIdOf(target: Endpoint, database: string): Promise<string | null> {
  return withSession(target, database, (client) => firstValue(client, COPY));
}

/** @param passed null: the database differs, and an earlier pass is void. */
export async function recordVerification(
  target: Endpoint,
  database: string,
  passed: { readonly copyId: string | null; readonly at: Date } | null,
): Promise<void> {
  await withSession(target, STATE_DATABASE, async (client) => {
    await client.query(`begin; lock quorate_move.databases in share update exclusive mode; ${CREATE}`);
    await client.query("delete from quorate_move.verified where database = $1", [database]);
    if (passed !== null)
      await client.query("insert into quorate_move.verified values ($1, $2, $3)", [database, passed.copyId, passed.at]);
    await client.query("commit");
  });
}

const PASSES = `
  select name, copy, to_char(at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') as at
    from (${existingDatabasesSql("name")}) as d left join quorate_move.verified on database = name order by at`;

/** The oldest of the databases' last passes, in ISO 8601. Null: the current copy of some database has not passed. */
export async function lastVerified(target: Endpoint): Promise<string | null> {
  const passes = await withSession(target, STATE_DATABASE, async (client) =>
    (await firstValue(client, "select to_regclass('quorate_move.verified')")) === null ? [] : rowsOf(client, PASSES),
  );
  for (const { name, copy } of passes) if (copy === null || copy !== (await copyIdOf(target, name ?? ""))) return null;
  return passes[0]?.at ?? null;
}
