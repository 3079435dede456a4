/** What the databases need of a host. These queries read only catalogs, and load no library. */

import { IN_CONFLICT } from "./replication.js";

/** The lowest OID of an object that initdb did not create. */
const FIRST_USER_OID = 16384;

/** The creator of a database or collation chooses its locale and recorded version. */
const TEXT_MAX = 100;

export type CollationRow = {
  provider: string;
  locale: string;
  /** The version with which the indexes were built, and the one of this host. Null for a collation without versions. */
  recorded: string | null;
  actual: string | null;
};

/** The column with the locale of a provider other than libc was renamed in PostgreSQL 17. */
const locale = (row: string, prefix: string) =>
  `left(coalesce(to_jsonb(${row}) ->> '${prefix}locale', to_jsonb(${row}) ->> '${prefix}iculocale', ${prefix}collate), ${TEXT_MAX})`;

/** The version of the running server, in the format of `Binaries.version`. */
export const RUNNING_VERSION = String.raw`substring(current_setting('server_version') from '^\d+(?:\.\d+)?')`;

export const SERVER_NEEDS = `
  select array(select json_build_object('oid', oid::text, 'name', datname, 'is_template', datistemplate,
                                        'provider', datlocprovider, 'locale', ${locale("d", "dat")},
                                        'recorded', left(datcollversion, ${TEXT_MAX}))
                 from pg_database d where datallowconn and datconnlimit <> -2 order by oid) as databases,
         array(select distinct plugin::text from pg_replication_slots where plugin is not null) as plugins,
         current_setting('dynamic_library_path') as library_path,
         (select setting from pg_config() where name = 'PKGLIBDIR') as libdir,
         ${RUNNING_VERSION} as version,
         (select json_build_object('is_paused', pg_get_wal_replay_pause_state() <> 'not paused',
                                   'is_held', coalesce((${IN_CONFLICT}) or wait_event = 'RecoveryApplyDelay', false),
                                   'receive_lsn', (select flushed_lsn from pg_stat_wal_receiver),
                                   'replay_lsn', pg_last_wal_replay_lsn())
            from pg_stat_get_activity(null) s where backend_type = 'startup' and pg_is_in_recovery()) as replay`;

export type ReplayRow = {
  is_paused: boolean;
  /** Replay waits for a query or for `recovery_min_apply_delay`. An election ends both. */
  is_held: boolean;
  receive_lsn: string | null;
  replay_lsn: string | null;
};

export type DatabaseEntry = Omit<CollationRow, "actual"> & { oid: string; name: string; is_template: boolean };

export type ServerNeedsRow = {
  databases: DatabaseEntry[];
  plugins: string[];
  library_path: string;
  libdir: string;
  version: string;
  replay: ReplayRow | null;
};

export const DATABASE_COLLATION_VERSION =
  "select (select pg_database_collation_actual_version(oid) from pg_database where oid = $1) as actual";

/**
 * Whether the default collation, which has the OID 100, may order an index or a partition key. Expressions, predicates,
 * containers and the operator classes of extensions can compare text without recording that.
 */
const MAY_INDEX_BY_DEFAULT = `
  exists (select from (select indcollation, indclass, indexprs is not null or indpred is not null
                         from pg_index where indexrelid >= ${FIRST_USER_OID}
                        union all select partcollation, partclass, partexprs is not null from pg_partitioned_table)
                   keys(collations, classes, has_expression)
           where 100 = any(collations::oid[]) or has_expression
              or exists (select from pg_opclass o where o.oid = any(classes::oid[])
                            and (o.oid >= ${FIRST_USER_OID}
                                 or opcintype = any('{jsonb,record,anyarray,anyrange,anymultirange}'::regtype[]::oid[]))))`;

/** Only collations that order stored data count: those of indexes, partition keys and constraints. */
export const DATABASE_NEEDS = `
  with used(oid) as (
         select unnest(indcollation::oid[]) from pg_index
          union select unnest(partcollation::oid[]) from pg_partitioned_table
          union select refobjid from pg_depend
                 where refclassid = 'pg_collation'::regclass
                   and (classid = 'pg_constraint'::regclass
                        or classid = 'pg_class'::regclass and objid in (select indexrelid from pg_index)))
  select array(select json_build_object('oid', c.oid::text, 'schema', n.nspname, 'name', collname,
                                        'provider', collprovider, 'locale', ${locale("c", "coll")},
                                        'recorded', left(collversion, ${TEXT_MAX}))
                 from pg_collation c join used using (oid) join pg_namespace n on n.oid = collnamespace
                where collprovider <> 'd' and (collversion is not null or collcollate ilike 'C.%')
                order by c.oid limit $1) as collations,
         array(select json_build_object('library', probin, 'extension', min(extname::text))
                 from pg_proc p
                 left join pg_depend d on (classid, objid, deptype) = ('pg_proc'::regclass, p.oid, 'e')
                 left join pg_extension e on e.oid = refobjid
                where p.oid >= ${FIRST_USER_OID} and probin is not null
                group by probin order by probin) as libraries,
         array(select json_build_object('name', extname, 'version', extversion) from pg_extension
                where oid >= ${FIRST_USER_OID} order by extname) as extensions,
         current_setting('dynamic_library_path') as library_path,
         ${MAY_INDEX_BY_DEFAULT} as indexes_by_default`;

export type CollationEntry = Omit<CollationRow, "actual"> & { oid: string; schema: string; name: string };

export type DatabaseNeedsRow = {
  collations: CollationEntry[];
  libraries: { library: string; extension: string | null }[];
  extensions: { name: string; version: string }[];
  library_path: string;
  indexes_by_default: boolean;
};

/** The comparison fails if the host lacks the locale. @param name the quoted name of the collation. */
export function collationVersionSql(name: string): string {
  return `select pg_collation_actual_version($1) as actual, 'a'::text < 'b'::text collate ${name}`;
}

export const AVAILABLE_EXTENSIONS = "select name::text, default_version from pg_available_extensions()";

export type AvailableExtensionRow = { name: string; default_version: string | null };
