/** A connection limit of -2 marks a database whose removal was interrupted. */
export const DATABASES = `
  select oid::text, datname as name from pg_database where datallowconn and not datistemplate and datconnlimit <> -2`;

export type DatabaseRow = { oid: string; name: string };

/** Counts the non-empty unlogged tables of the current database. `pg_relation_size` would wait for their locks. */
export const UNLOGGED_TABLES = `
  select count(*)::int as tables from pg_class
  where relpersistence = 'u' and relkind = 'r' and (pg_stat_file(pg_relation_filepath(oid), true)).size > 0`;

export type UnloggedTablesRow = { tables: number };
