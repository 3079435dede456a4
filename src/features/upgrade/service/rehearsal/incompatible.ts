/**
 * Finds the objects and stored settings that PostgreSQL 19 rejects. pg_upgrade stops at the first kind, names no remedy
 * for a setting, and does not see those of ALTER ROLE ALL.
 */
import { Failure } from "../../../../core/failure.js";
import { commaSeparated, identifier, psqlCommand, type Sql, sql } from "../../../../core/sql_hint.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import type { SqlRunner } from "../../../../postgres/session/runner.js";
import { printable } from "../files/programs.js";
import { inDatabase, readServerFacts } from "../inventory.js";

const REJECTED_SINCE = 19;
const LISTED_MAX = 30;

/** The database has no conversion to UTF-8, so the sidecar cannot connect to it. */
const MULE_DATABASES = "select datname as name from pg_database where pg_encoding_to_char(encoding) = 'MULE_INTERNAL'";

const NAMES_WITH_LINE_BREAKS = String.raw`
  select * from (select 'database' as kind, datname as name from pg_database
                 union all select 'role', rolname from pg_roles
                 union all select 'tablespace', spcname from pg_tablespace) as objects
   where name::text ~ E'[\n\r]' order by 1, 2`;
const KEYWORDS = { database: sql`DATABASE`, role: sql`ROLE`, tablespace: sql`TABLESPACE` };

/** A boolean is stored as it was written. An encoding's name may have any case and punctuation. */
const IS_REJECTED = `
  case lower(option_name) when 'escape_string_warning' then true
                          when 'standard_conforming_strings' then option_value ~* '^(f|n|of|0)'
                          when 'client_encoding' then option_value ~* '^[^a-z]*mule' end`;

const STORED_SETTINGS = `
  select option_name as setting, option_value as value, rolname as role, datname as database
    from pg_db_role_setting s left join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase,
         pg_options_to_table(setconfig)
   where ${IS_REJECTED} order by 3, 4, 1`;

const ROUTINE_SETTINGS = `
  select option_name as setting, option_value as value, nspname as schema, proname as name,
         (select json_agg(json_build_array(tn.nspname, typname) order by position)
            from unnest(proargtypes::oid[]) with ordinality as a(type, position)
            join pg_type t on t.oid = a.type join pg_namespace tn on tn.oid = typnamespace) as types
    from pg_proc join pg_namespace n on n.oid = pronamespace, pg_options_to_table(proconfig)
   where ${IS_REJECTED} order by 3, 4, 1`;

const INET_INDEXES = `
  select nspname as schema, relname as name
    from pg_index join pg_class c on c.oid = indexrelid join pg_namespace n on n.oid = relnamespace
   where indclass::oid[] && array(select oid from pg_opclass where opcname in ('gist_inet_ops', 'gist_cidr_ops') and opcdefault)
   order by 1, 2`;

type Setting = { setting: string; value: string };
type Named = { schema: string; name: string };

const quoted = (name: string) => JSON.stringify(name);
const qualified = (schema: string, name: string) => sql`${identifier(schema)}.${identifier(name)}`;

/** @throws with every finding and its remedy. */
export async function requireCompatible(live: Instance, to: number): Promise<void> {
  if (to < REJECTED_SINCE || live.start.binaries.major >= REJECTED_SINCE) return;
  const mule = (await live.withSession((session) => session.query<{ name: string }>(MULE_DATABASES))).map(
    ({ name }) => name,
  );
  const findings = mule.map(
    (name) =>
      `Database ${quoted(name)} has the encoding MULE_INTERNAL. Dump it with pg_dump --encoding and an encoding that ` +
      "has its characters, such as LATIN1 or EUC_JP, restore it into a new database, and drop it.",
  );
  for (const database of (await readServerFacts(live)).databaseNames.filter((name) => !mule.includes(name)))
    findings.push(...(await inDatabase(live, database, (session) => findInDatabase(session, database))));
  findings.push(...(await live.withSession(findInCluster)));
  if (findings.length === 0) return;
  const omitted = findings.length > LISTED_MAX ? [`${findings.length - LISTED_MAX} more are not listed.`] : [];
  const lines = [...findings.slice(0, LISTED_MAX), ...omitted].map((line) => `\n  ${printable(line)}`);
  throw new Failure("objects_incompatible", `PostgreSQL ${to} rejects these objects and settings:${lines.join("")}`, {
    hint: "correct each of them, then repeat the command",
    layout: "own_line",
  });
}

async function findInCluster(session: SqlRunner): Promise<string[]> {
  const settings = await session.query<Setting & { role: string | null; database: string | null }>(STORED_SETTINGS);
  const names = await session.query<{ kind: keyof typeof KEYWORDS; name: string }>(NAMES_WITH_LINE_BREAKS);
  return [
    ...settings.map(({ role, database, ...row }) => {
      const owners = [role && `role ${quoted(role)}`, database && `database ${quoted(database)}`].filter(Boolean);
      const scope = database === null ? sql`` : sql` IN DATABASE ${identifier(database)}`;
      const target = sql`ROLE ${role === null ? sql`ALL` : identifier(role)}${scope}`;
      return describeSetting(row, owners.join(" in ") || "all roles", target);
    }),
    // These come last, because the commands above use the old names.
    ...names.map(({ kind, name }) => {
      const rename = sql`ALTER ${KEYWORDS[kind]} ${identifier(name)} RENAME TO ${identifier(name.replace(/[\n\r]/g, "_"))}`;
      return `The name of ${kind} ${quoted(name)} has a line break. Run ${psqlCommand({}, rename)}`;
    }),
  ];
}

async function findInDatabase(session: SqlRunner, database: string): Promise<string[]> {
  const routines = await session.query<Setting & Named & { types: [string, string][] | null }>(ROUTINE_SETTINGS);
  const describe = ({ schema, name }: Named) => `${quoted(schema)}.${quoted(name)} in database ${quoted(database)}`;
  return [
    ...routines.map((row) => {
      const types = commaSeparated((row.types ?? []).map((type) => qualified(...type)));
      const target = sql`ROUTINE ${qualified(row.schema, row.name)}(${types})`;
      return describeSetting(row, `routine ${describe(row)}`, target, database);
    }),
    ...(await session.query<Named>(INET_INDEXES)).map(
      (row) =>
        `Index ${describe(row)} uses btree_gist for inet or cidr. Create the index or its exclusion constraint again ` +
        "with USING gist (column inet_ops), and drop the old one.",
    ),
  ];
}

function describeSetting({ setting, value }: Setting, owner: string, target: Sql, database?: string): string {
  const reset = psqlCommand({ database }, sql`ALTER ${target} RESET ${identifier(setting)}`);
  const first = setting === "standard_conforming_strings" ? "Write E'...' wherever a backslash is an escape. " : "";
  return `${setting} is set to ${quoted(value)} for ${owner}. ${first}Run ${reset}`;
}
