/** The tables of one database, as the catalog describes them. */
import type { Client } from "pg";
import { USER_TABLES_SQL } from "../replication/publication.js";
import { firstValue, rowsOf } from "../session.js";

export interface Table {
  readonly oid: string;
  /** Always quoted, because major versions differ in their reserved words. */
  readonly sqlName: string;
  readonly name: string;
  /** The OID of the role. */
  readonly owner: string;
  /** False under forced row security, or if the owner has revoked its own privileges. */
  readonly ownerReadsAll: boolean;
  readonly filenode: string;
  readonly kind: "logged" | "unlogged" | "extension";
  readonly subscribed: boolean;
  readonly blocks: number;
  /** Includes TOAST. */
  readonly bytes: number;
  /** Without virtual generated columns, which store nothing. `type` is that of a domain's base. */
  readonly columns: readonly { readonly name: string; readonly type: string }[];
  /** The replica identity index or the primary key; empty if there is neither. */
  readonly key: readonly string[];
}

/**
 * Each partition and each inheritance child is a table of its own. Of an extension's tables, only those that hold user
 * data.
 */
const TABLES = `
  with own as (select oid from (${USER_TABLES_SQL}) as t)
  select json_build_object(
    'oid', c.oid, 'name', c.oid::regclass::text, 'owner', relowner, 'filenode', relfilenode,
    'sqlName', '"' || replace(nspname, '"', '""') || '"."' || replace(relname, '"', '""') || '"',
    'ownerReadsAll', not relforcerowsecurity and has_table_privilege(relowner, c.oid, 'select')
                     and has_schema_privilege(relowner, n.oid, 'usage'),
    'kind', case when c.oid not in (select oid from own) then 'extension' when relpersistence = 'u' then 'unlogged' else 'logged' end,
    'subscribed', c.oid in (select srrelid from pg_subscription_rel where srsubstate = 'r'),
    'blocks', coalesce(pg_relation_size(c.oid), 0) / current_setting('block_size')::int,
    'bytes', coalesce(pg_table_size(c.oid), 0),
    'columns', array(
      select json_build_object('name', attname, 'type', coalesce(nullif(typbasetype, 0), atttypid)::regtype::text)
        from pg_attribute join pg_type y on y.oid = atttypid
       where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated <> 'v'),
    'key', array(
      select attname
        from (select indkey, indnkeyatts from pg_index where indrelid = c.oid and (indisprimary or indisreplident)
               order by indisprimary desc limit 1) as i
       cross join unnest(indkey) with ordinality as k(attnum, position)
        join pg_attribute a on attrelid = c.oid and a.attnum = k.attnum
       where position <= indnkeyatts order by position))::text as description
    from pg_class c join pg_namespace n on n.oid = relnamespace
   where relkind = 'r' and (c.oid in (select oid from own) or c.oid in (select unnest(extconfig) from pg_extension))
   order by nspname, relname`;

export async function tablesOf(client: Client): Promise<ReadonlyMap<string, Table>> {
  const tables = (await rowsOf(client, TABLES)).map(({ description }) => JSON.parse(description ?? "") as Table);
  return new Map(tables.map((table) => [table.sqlName, table]));
}

export async function replicatedBytes(client: Client): Promise<number> {
  const sql = `select sum(pg_table_size(oid)) from (${USER_TABLES_SQL}) as t where relkind = 'r' and relpersistence = 'p'`;
  return Number(await firstValue(client, sql));
}
