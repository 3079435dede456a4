/**
 * Checks the files of the installation that catalogs and stored settings name, and that pg_upgrade does not check on every
 * node. The list is in design/upgrade.md#files-of-the-installation
 */

import { escapeLiteral } from "pg";
import { Failure } from "../../../../core/failure.js";
import { identifier, psqlCommand, sql } from "../../../../core/sql_hint.js";
import { errorMessage, hasCode } from "../../../../platform/errors.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import { libraryExists } from "../../../../postgres/server/library_path.js";
import { oneRow, type SqlRunner } from "../../../../postgres/session/runner.js";
import type { Session } from "../../../../postgres/session/session.js";
import { libraryNames } from "../../../../postgres/validation/libraries.js";

const LIBRARIES = "select distinct probin from pg_proc where oid >= 16384 and probin is not null";
/** The files of a dictionary belong to one installation of PostgreSQL, and are read at its first use. */
const DICTIONARIES = "select oid from pg_ts_dict where oid >= 16384";
const USE_DICTIONARY = "select ts_lexize($1::oid::regdictionary, 'a')";
/** A thesaurus reads its file, and then rejects a direct call with this error. */
const INTERNAL_ERROR = "XX000";
const TIME_ZONES = `
  select distinct option_name as name, option_value as value
    from (select setconfig from pg_db_role_setting union select proconfig from pg_proc) as stored(config),
         pg_options_to_table(config)
   where lower(option_name) in ('timezone', 'timezone_abbreviations')`;
const EXTENSIONS_WITHOUT_FILES = `
  select extname as name from pg_extension where extname not in (select name from pg_available_extensions()) order by 1`;

/** Returns warnings. @param database its quoted name. */
export async function tryDatabaseFiles(session: SqlRunner, database: string): Promise<string[]> {
  for (const { probin } of await session.query<{ probin: string }>(LIBRARIES))
    await session.query(`load ${escapeLiteral(probin)}`).catch((cause: unknown) => {
      const hint = "install the extension for the new version";
      throw new Failure("library_missing", `database ${database} needs a library: ${errorMessage(cause)}`, { hint });
    });
  for (const { oid } of await session.query<{ oid: number }>(DICTIONARIES))
    await session.query(USE_DICTIONARY, [oid]).catch((cause: unknown) => {
      if (hasCode(cause, INTERNAL_ERROR)) return;
      throw new Failure(
        "dictionary_missing",
        `could not use a text search dictionary of database ${database}: ${errorMessage(cause)}`,
        { hint: "copy its files to the directory tsearch_data of the new version" },
      );
    });
  for (const { name, value } of await session.query<{ name: string; value: string }>(TIME_ZONES))
    await session.query("select set_config($1, $2, true)", [name, value]).catch((cause: unknown) => {
      throw new Failure(
        "setting_refused",
        `could not apply a setting of a role, database or function in database ${database}: ${errorMessage(cause)}`,
        { hint: "install that time zone file for the new version, or change the setting" },
      );
    });
  return (await session.query<{ name: string }>(EXTENSIONS_WITHOUT_FILES)).map(
    ({ name }) =>
      `The new version lacks extension ${JSON.stringify(name)} of database ${database}. Its objects remain, but it cannot ` +
      "be updated or restored from a dump.",
  );
}

/** A setting of a role or database, with the library path that its sessions would have. */
const PRELOADS = `
  with stored as (select setrole, setdatabase, option_name as name, option_value as value
                    from pg_db_role_setting, pg_options_to_table(setconfig))
  select s.name, s.value, r.rolname::text as role, d.datname::text as database,
         coalesce((select value from stored p
                    where p.name = 'dynamic_library_path' and p.setrole in (0, s.setrole)
                      and p.setdatabase in (0, s.setdatabase) order by p.setrole = 0, p.setdatabase = 0 limit 1),
                  current_setting('dynamic_library_path')) as path,
         (select setting from pg_config() where name = 'PKGLIBDIR') as libdir
    from stored s left join pg_roles r on r.oid = s.setrole left join pg_database d on d.oid = s.setdatabase
   where s.name in ('session_preload_libraries', 'local_preload_libraries')`;

type PreloadRow = {
  name: string;
  value: string;
  role: string | null;
  database: string | null;
  path: string;
  libdir: string;
};

/**
 * Loads what roles and databases preload, since a missing library prevents the login. A library that the old version
 * lacks too is skipped, so that no ordinary role can prevent an upgrade.
 */
export async function tryPreloads(live: Instance, open: (database: string | null) => Promise<Session>): Promise<void> {
  for (const row of await live.withSession((session) => session.query<PreloadRow>(PRELOADS))) {
    const libraries: string[] = [];
    for (const library of permittedLibraries(row))
      if (await libraryExists(library, { ...row, dataDir: live.start.dataDir })) libraries.push(library);
    if (libraries.length === 0) continue;
    const session = await open(row.database);
    try {
      await session.query("select set_config('dynamic_library_path', $1, false)", [row.path]);
      for (const library of libraries)
        await session.query(`load ${escapeLiteral(library)}`).catch((cause: unknown) => {
          throw preloadFailed(row, cause);
        });
    } finally {
      await session.close();
    }
  }
}

/** Any role can set `local_preload_libraries`, for which PostgreSQL loads only files in `$libdir/plugins`. */
function permittedLibraries({ name, value }: PreloadRow): readonly string[] {
  const names = libraryNames(value);
  if (name === "session_preload_libraries") return names;
  return names
    .map((each) => (each.includes("/") ? each : `$libdir/plugins/${each}`))
    .filter((each) => /^\$libdir\/plugins\/[^/]+$/.test(each));
}

function preloadFailed({ name, role, database }: PreloadRow, cause: unknown): Failure {
  const owner = [role && `role ${JSON.stringify(role)}`, database && `database ${JSON.stringify(database)}`];
  const scope = database === null ? sql`` : sql` IN DATABASE ${identifier(database)}`;
  const reset = sql`ALTER ROLE ${role === null ? sql`ALL` : identifier(role)}${scope} RESET ${identifier(name)}`;
  return new Failure(
    "library_missing",
    `could not load ${name} of ${owner.filter(Boolean).join(" in ") || "all roles"}, so logins would fail: ${errorMessage(cause)}`,
    { hint: `install the library for the new version, or run ${psqlCommand({}, reset)} and retry` },
  );
}

const SERVER_FILES = `
  select array(select distinct plugin::text from pg_replication_slots where plugin is not null) as plugins,
         current_setting('jit_provider') as jit, current_setting('dynamic_library_path') as path,
         (select setting from pg_config() where name = 'PKGLIBDIR') as libdir`;

type ServerFilesRow = { plugins: string[]; jit: string; path: string; libdir: string };

/** Warnings about files without which the new version still serves. */
export async function checkOptionalFiles(live: Instance, trial: SqlRunner): Promise<string[]> {
  const { dataDir, binaries, userSettings = {} } = live.start;
  const old = await live.withSession((session) => oneRow<ServerFilesRow>(session, SERVER_FILES));
  const next = await oneRow<ServerFilesRow>(trial, SERVER_FILES);
  const uses = [
    ...old.plugins.map((library) => ({ library, effect: "Logical slots with this output plugin cannot be created" })),
    { library: old.jit, effect: "Queries run without JIT compilation" },
  ];
  const warnings: string[] = [];
  for (const { library, effect } of uses) {
    const isLost =
      (await libraryExists(library, { ...old, dataDir })) && !(await libraryExists(library, { ...next, dataDir }));
    if (isLost) warnings.push(`The new version lacks library ${JSON.stringify(library)}. ${effect}.`);
  }
  for (const [name, value] of Object.entries(userSettings))
    if (value.includes(`${binaries.binDir}/`) && !["/usr/bin", "/usr/local/bin"].includes(binaries.binDir))
      warnings.push(`${name} names ${binaries.binDir}. Change it before you remove the old version.`);
  return warnings;
}
