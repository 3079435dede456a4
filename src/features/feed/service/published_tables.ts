/** Reads the tables, columns and row filters of publications from the catalog, as of a snapshot. */
import { type Client, escapeLiteral } from "pg";
import { traitsOf } from "../../../postgres/versions.js";
import type { Column, Table } from "../api.js";

export interface PublishedTable {
  readonly table: Table;
  /** The relations that store the rows: the table itself, or its partitions. */
  readonly parts: readonly Part[];
  readonly filter: RowFilter | null;
  /** Whether a needed column is generated. COPY of a table omits such columns. */
  readonly generated: boolean;
}

export interface Part {
  readonly schema: string;
  readonly name: string;
}

export interface RowFilter {
  readonly expression: string;
  readonly columns: readonly FilterColumn[];
}

interface FilterColumn {
  readonly name: string;
  /** SQL expression that casts a text column of the same name to this column's type. */
  readonly value: string;
  readonly generated: boolean;
}

type TableRow = {
  oid: string;
  schema: string;
  name: string;
  /** JSON: the columns in order. */
  columns: string | null;
  filter: string | null;
  partitioned: string;
};

/** A table may be in several publications, in which case their row filters are combined with OR. */
function tablesSql(publications: readonly string[], major: number): string {
  return `
  select c.oid::text, p.schemaname as schema, p.tablename as name, (c.relkind = 'p')::text as partitioned,
         case when pg_catalog.bool_and(p.rowfilter is not null)
              then pg_catalog.string_agg('(' || p.rowfilter || ')', ' or ') end as filter,
         (select pg_catalog.json_agg(pg_catalog.json_build_object('name', a.attname, 'type', a.atttypid::bigint, 'key',
                   case c.relreplident when 'f' then true when 'n' then false
                   else coalesce(a.attnum = any (i.indkey), false) end, 'generated', a.attgenerated <> '') order by a.attnum)
            from pg_catalog.pg_attribute a
           where a.attrelid = c.oid and a.attname = any (p.attnames)
             and (a.attgenerated = '' or ${traitsOf(major).publishesGeneratedColumns}))::text as columns
    from pg_catalog.pg_publication_tables p
    join pg_catalog.pg_namespace n on n.nspname = p.schemaname
    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = p.tablename
    left join pg_catalog.pg_index i
      on i.indrelid = c.oid and case c.relreplident when 'i' then i.indisreplident else i.indisprimary end
   where p.pubname in (${literals(publications)})
   group by p.schemaname, p.tablename, p.attnames, c.oid, c.relkind, c.relreplident, i.indkey
   order by 2, 3`;
}

function partitionsSql(table: string): string {
  return `
  with recursive tree (oid) as (
    select ${table}::oid
     union all
    select i.inhrelid from pg_catalog.pg_inherits i join tree on tree.oid = i.inhparent
  )
  select n.nspname as schema, c.relname as name
    from tree join pg_catalog.pg_class c using (oid) join pg_catalog.pg_namespace n on n.oid = c.relnamespace
   where c.relkind <> 'p'
   order by c.oid`;
}

/**
 * Finds a filter's columns through pg_depend. Filters allow only built-in types, so a column of another type is only in
 * the column list.
 */
function filterColumnsSql(table: string, publications: readonly string[]): string {
  return `
  select distinct a.attname as name, (a.attgenerated <> '')::text as generated,
         pg_catalog.format('%I::%s', a.attname, pg_catalog.format_type(a.atttypid, a.atttypmod))
           || case when o.oid is null then '' else pg_catalog.format(' collate %I.%I', n.nspname, o.collname) end as value
    from pg_catalog.pg_publication_rel r
    join pg_catalog.pg_publication p on p.oid = r.prpubid and p.pubname in (${literals(publications)})
    join pg_catalog.pg_depend d
      on d.classid = 'pg_catalog.pg_publication_rel'::pg_catalog.regclass and d.objid = r.oid
     and d.refclassid = 'pg_catalog.pg_class'::pg_catalog.regclass and d.refobjid = r.prrelid
    join pg_catalog.pg_attribute a on a.attrelid = r.prrelid and a.attnum = d.refobjsubid and a.atttypid < 16384
    left join pg_catalog.pg_collation o on o.oid = a.attcollation
    left join pg_catalog.pg_namespace n on n.oid = o.collnamespace
   where r.prrelid = ${table} and a.attnum > 0`;
}

/** @param session in the snapshot's transaction. It returns all values as text. */
export async function publishedTables(
  session: Client,
  publications: readonly string[],
  major: number,
): Promise<readonly PublishedTable[]> {
  const { rows } = await session.query<TableRow>(tablesSql(publications, major));
  const tables: PublishedTable[] = [];
  for (const { oid, schema, name, columns, filter, partitioned } of rows) {
    const described = JSON.parse(columns ?? "[]") as readonly (Column & { readonly generated: boolean })[];
    const rowFilter =
      filter === null ? null : { expression: filter, columns: await filterColumns(session, oid, publications) };
    tables.push({
      table: { schema, name, columns: described.map(({ generated: _, ...column }) => column) },
      parts: partitioned === "true" ? (await session.query<Part>(partitionsSql(oid))).rows : [{ schema, name }],
      filter: rowFilter,
      generated: [...described, ...(rowFilter?.columns ?? [])].some(({ generated }) => generated),
    });
  }
  return tables;
}

async function filterColumns(
  session: Client,
  table: string,
  publications: readonly string[],
): Promise<readonly FilterColumn[]> {
  const sql = filterColumnsSql(table, publications);
  const { rows } = await session.query<{ name: string; value: string; generated: string }>(sql);
  return rows.map(({ name, value, generated }) => ({ name, value, generated: generated === "true" }));
}

function literals(names: readonly string[]): string {
  return names.map((name) => escapeLiteral(name)).join(", ");
}
