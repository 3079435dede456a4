/** Reads from the running server what an upgrade needs. The queries read only catalogs. */

import { Failure } from "../../../core/failure.js";
import { noteProgress } from "../../../platform/progress.js";
import { libraryEntry } from "../../../postgres/commit_guard/location.js";
import type { Instance } from "../../../postgres/server/instance.js";
import { oneRow, type SqlRunner } from "../../../postgres/session/runner.js";
import { awaitBackend } from "./stall.js";

type DatabaseRow = {
  /** The paths of the relations that pg_upgrade transfers without reading them. */
  relations: string[];
  unlogged_tables: number;
  has_column_versions: boolean;
  stores_versioned_rows: boolean;
};

export interface ServerFacts {
  /** The role that initdb created. */
  readonly installUser: string;
  readonly installUserCanLogIn: boolean;
  /** Those of ALTER ROLE ALL SET, as an array in UTF-8 and hexadecimal digits. */
  readonly settingsOfAllRoles: string | null;
  readonly databaseNames: readonly string[];
  /** The parameters that a temporary server needs in order to load the same libraries. */
  readonly settings: Readonly<Record<string, string>>;
  readonly lostSlots: string[];
}

export interface Inventory extends ServerFacts {
  readonly databases: readonly (DatabaseRow & { readonly name: string })[];
}

const LOCK_TIMEOUT_MS = 10_000;
/** pg_dump locks every table. This many relations share one unit of max_locks_per_transaction. */
const RELATIONS_PER_LOCK = 25;
const LOCKS_MIN = 256;

const SERVER = `
  select (select rolname from pg_roles where oid = 10) as install_user,
         (select rolcanlogin from pg_roles where oid = 10) as install_user_login,
         (select encode(convert_to(setconfig::text, 'UTF8'), 'hex') from pg_db_role_setting
           where setdatabase = 0 and setrole = 0) as settings_of_all_roles,
         array(select datname::text from pg_database where datallowconn and datconnlimit <> -2 order by oid) as databases,
         (select json_object_agg(name, setting) from pg_settings
           where name in ('shared_preload_libraries', 'dynamic_library_path', 'max_prepared_transactions', 'max_stack_depth',
                          'max_replication_slots', 'max_active_replication_origins')
              or name like '%.%' and source = 'configuration file') as settings,
         array(select 'slot ' || slot_name from pg_replication_slots where slot_type = 'logical' and not temporary
               union all select 'subscription ' || to_json(subname::text)::text from pg_subscription) as slots`;

type ServerRow = {
  install_user: string;
  install_user_login: boolean;
  settings_of_all_roles: string | null;
  databases: string[];
  settings: Record<string, string>;
  slots: string[];
};

/** A preloaded extension may read its own tables, so they are not listed. */
const DATABASE = `
  with tables as (
         select oid, reltoastrelid, relpersistence from pg_class c
          where relkind in ('r', 'm') and relpersistence <> 't' and (oid >= 16384 or oid = 'pg_largeobject'::regclass)
            and not exists (select from pg_depend where (classid, objid, deptype) = ('pg_class'::regclass, c.oid, 'e'))),
       heaps as (select oid from tables union select reltoastrelid from tables),
       stored as (select oid from heaps union select indexrelid from pg_index where indrelid in (select oid from heaps)),
       versioned as (select t.oid, typarray from pg_attribute left join pg_type t on typrelid = attrelid
                      where attoptions::text ~ 'pg_attver=')
  select array_remove(array(select pg_relation_filepath(oid) from stored), null) as relations,
         (select count(*)::int from tables where relpersistence = 'u') as unlogged_tables,
         exists (select from versioned) as has_column_versions,
         exists (select from pg_depend
                  where refclassid = 'pg_type'::regclass and deptype = 'n'
                    and (classid = 'pg_type'::regclass or classid = 'pg_class'::regclass and objsubid > 0)
                    and refobjid in (select unnest(array[oid, typarray]) from versioned)) as stores_versioned_rows`;

/** A younger one is probably about to end. If it does not, pg_upgrade fails and the old version continues. */
const OLD_PREPARED = "select gid from pg_prepared_xacts where prepared < now() - interval '5 s' limit 1";

export function inDatabase<T>(instance: Instance, database: string, use: (session: SqlRunner) => Promise<T>) {
  noteProgress();
  return instance.withSession((session) => awaitBackend(session.backendPid, use(session)), {
    database,
    lockTimeoutMs: LOCK_TIMEOUT_MS,
  });
}

export async function readServerFacts(instance: Instance): Promise<ServerFacts> {
  const row = await instance.withSession((session) => oneRow<ServerRow>(session, SERVER));
  const { commitGuard } = instance.running;
  const { shared_preload_libraries: loaded = "" } = row.settings;
  // This path is the module of the old version.
  const libraries = commitGuard ? loaded.replace(libraryEntry(commitGuard), "").replace(/, $/, "") : loaded;
  const settings = { ...row.settings, shared_preload_libraries: libraries };
  return {
    installUser: row.install_user,
    installUserCanLogIn: row.install_user_login,
    settingsOfAllRoles: row.settings_of_all_roles,
    databaseNames: row.databases,
    settings,
    lostSlots: row.slots,
  };
}

export async function readInventory(instance: Instance): Promise<Inventory> {
  const [prepared] = await instance.withSession((session) => session.query<{ gid: string }>(OLD_PREPARED));
  if (prepared !== undefined)
    throw new Failure(
      "prepared_transactions",
      `pg_upgrade cannot keep the prepared transaction ${JSON.stringify(prepared.gid)}`,
      { hint: "commit it or roll it back" },
    );
  const server = await readServerFacts(instance);
  const databases: Inventory["databases"][number][] = [];
  for (const name of server.databaseNames)
    databases.push({
      name,
      ...(await inDatabase(instance, name, (session) => oneRow<DatabaseRow>(session, DATABASE))),
    });
  const relations = databases.reduce((sum, database) => sum + database.relations.length, 0);
  const locks = String(LOCKS_MIN + Math.ceil(relations / RELATIONS_PER_LOCK));
  return { ...server, databases, settings: { ...server.settings, max_locks_per_transaction: locks } };
}
