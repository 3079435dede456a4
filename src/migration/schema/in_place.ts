/** Parts of tables and domains that can change while the rows stay. What is missing here costs a second copy, and nothing else. */
import type { Client } from "pg";
import { OWN_TABLES } from "../replication/publication.js";
import { rowsOf } from "../session.js";

const TABLES = `(select * from (${OWN_TABLES}) as t where relkind in ('r', 'p')) as t`;

/** A null `make` is a part that is not there. */
const PARTS = `
  select format('alter table %s%s alter column %I ', reach, t.name, attname) as object, make, unmake
    from ${TABLES} join pg_attribute a on attrelid = t.oid and attnum > 0 and not attisdropped
    left join pg_attrdef on adrelid = t.oid and adnum = attnum and attgenerated = '', lateral (values
      ('only ', 'set default ' || pg_get_expr(adbin, adrelid), 'drop default'),
      ('only ', 'set statistics ' || nullif(attstattarget, -1), 'set statistics -1'),
      ('', case when attnotnull then 'set not null' end, 'drop not null')) as part(reach, make, unmake)
  union all
  select format('alter table %s ', t.name), make, unmake from ${TABLES}, lateral (
    select format('add constraint %I %s', conname, pg_get_constraintdef(c.oid)), format('drop constraint %I', conname)
      from pg_constraint c where conrelid = t.oid and contype = 'c' and coninhcount = 0
    union all
    select format('set (%I = %L)', option_name, option_value), format('reset (%I)', option_name) from pg_options_to_table(reloptions)
    union all
    select 'force row level security', 'no force row level security' where relforcerowsecurity) as part(make, unmake)
  union all
  select format('alter domain %s ', y.oid::regtype), make, unmake from pg_type y, lateral (
    select format('add constraint %I %s', conname, pg_get_constraintdef(c.oid)), format('drop constraint %I', conname)
      from pg_constraint c where contypid = y.oid and contype = 'c'
    union all
    select 'set default ' || pg_get_expr(typdefaultbin, 0), 'drop default') as part(make, unmake)
   where typtype = 'd' and y.oid >= 16384`;

/** By the statement that makes each, the one that takes it back. */
export type Parts = ReadonlyMap<string, string>;

export async function partsOf(client: Client): Promise<Parts> {
  const sql = `select object || make as make, object || unmake as unmake from (${PARTS}) as part where make is not null`;
  return new Map((await rowsOf(client, sql)).map(({ make, unmake }) => [make ?? "", unmake ?? ""]));
}

/** Both are of the same version of Postgres. */
export function changesInPlace(there: Parts, wanted: Parts): readonly string[] {
  const surplus = [...there].filter(([make]) => !wanted.has(make)).map(([, unmake]) => unmake);
  return [...surplus, ...[...wanted.keys()].filter((make) => !there.has(make))];
}
