export const DATABASES = "select oid::text, datname as name from pg_database where datallowconn and not datistemplate";

export type DatabaseRow = { oid: string; name: string };

/** Counts the non-empty unlogged tables of the current database. */
export const UNLOGGED_TABLES = `
  select count(*)::int as tables from pg_class
  where relpersistence = 'u' and relkind = 'r' and pg_relation_size(oid) > 0`;

export type UnloggedTablesRow = { tables: number };
