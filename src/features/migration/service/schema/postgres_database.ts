/**
 * Database `postgres` and the superuser exist on the target already, and its sidecars use them. This decides what is
 * copied.
 */
import type { Client } from "pg";
import { matchSql, NAME } from "../../../../postgres/sql/lexer.js";
import type { Endpoint, Finding } from "../../schema.js";
import { firstValue, rowsOf, withSession } from "../session.js";
import { fingerprintsOf } from "./fingerprints.js";

/** Each could lock the administrator out of the target, or take away the superuser's privileges there. */
const PROTECTED_SETTINGS = [
  ...["role", "session_authorization", "session_preload_libraries", "local_preload_libraries"],
  "default_transaction_read_only",
];

const OWNER = new RegExp(`^ALTER DATABASE ${NAME} OWNER TO `);
const SETTING = new RegExp(`^ALTER (?:DATABASE|ROLE) ${NAME} SET (${NAME}) `);

/**
 * The owner stays a superuser, since it could replace the database with one whose code the sidecars run.
 * @param statement about database `postgres` or the superuser.
 */
export function isCopiedForPostgres(statement: string): boolean {
  const [, setting = ""] = matchSql(statement, SETTING) ?? [];
  return matchSql(statement, OWNER) === null && !PROTECTED_SETTINGS.includes(setting.replaceAll('"', ""));
}

/** Every database has schema `public`, and Quorate grants functions of pg_catalog to its own roles. */
const BUILT_IN = /^(schema public$|function pg_catalog\.)/;

/** Whether the database contains anything that initdb or Quorate did not create. */
export async function hasUserObjects(client: Client): Promise<boolean> {
  if ((await firstValue(client, "select 1 from pg_catalog.pg_largeobject_metadata limit 1")) !== null) return true;
  return [...(await fingerprintsOf(client)).keys()].some((name) => !BUILT_IN.test(name));
}

const NOT_COPIED = `
  with home as (select * from pg_catalog.pg_database where datname = 'postgres')
  select format('ALTER DATABASE postgres OWNER TO %I', rolname) as statement
    from home join pg_catalog.pg_roles r on r.oid = datdba where not rolsuper and rolname <> $1
  union all
  select format('ALTER DATABASE postgres CONNECTION LIMIT %s', datconnlimit) from home where datconnlimit >= 0 and not $3
  union all
  select format('ALTER %s SET %I', case when setdatabase <> 0 then 'DATABASE postgres'
                                        else 'ROLE ' || coalesce(quote_ident(rolname), 'ALL') end, name)
    from pg_catalog.pg_db_role_setting left join pg_catalog.pg_roles r on r.oid = setrole,
         unnest(setconfig) as setting, split_part(setting, '=', 1) as name
   where setrole = 0 and setdatabase = 0
      or name = any($2) and (setdatabase = 0 and rolname = $1
           or setrole = 0 and setdatabase in (select oid from home) and not ($3 and name = 'default_transaction_read_only'))
   order by 1`;

const ACCESSIBLE = `
  select 1 from pg_catalog.pg_database
   where datname = 'postgres' and datallowconn and pg_catalog.has_database_privilege(oid, 'connect')`;

export async function isPostgresAccessible(endpoint: Endpoint): Promise<boolean> {
  return (await withSession(endpoint, "template1", (client) => firstValue(client, ACCESSIBLE))) !== null;
}

/** For a database `postgres` that is not migrated. */
export async function objectsNotCopied(source: Endpoint): Promise<readonly Finding[]> {
  if (!(await isPostgresAccessible(source)) || !(await withSession(source, "postgres", hasUserObjects))) return [];
  return [
    {
      kind: "note",
      code: "postgres_not_migrated",
      database: "postgres",
      what: "its extensions, functions and other objects are not migrated, because another role owns the database",
      next: "create those that you need on the target cluster yourself",
    },
  ];
}

/**
 * What stays as the target has it. pg_dumpall also omits `ALTER ROLE ALL SET`.
 * @param migrated whether database `postgres` is migrated.
 */
export async function settingsNotCopied(
  source: Endpoint,
  target: Endpoint | null,
  migrated: boolean,
): Promise<readonly Finding[]> {
  const superuser = target === null ? "postgres" : await withSession(target, "template1", async ({ user }) => user);
  const rows = await withSession(source, "template1", (client) =>
    rowsOf(client, NOT_COPIED, [superuser, PROTECTED_SETTINGS, migrated]),
  );
  const statements = rows.map(({ statement }) => statement);
  if (statements.length === 0) return [];
  return [
    {
      kind: "note",
      code: "setting_not_migrated",
      database: "postgres",
      what: `these settings are not migrated, because they affect the target's sidecars or its superuser: ${statements.join("; ")}`,
      next: "apply those that you need on the target cluster yourself; database postgres must keep a superuser as its owner",
    },
  ];
}
