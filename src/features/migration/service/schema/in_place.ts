/** Properties of tables and domains that can be changed in place. Any other change requires copying the table again. */
import type { Client } from "pg";
import { USER_TABLES_SQL } from "../replication/publication.js";
import { rowsOf } from "../session.js";
import type { OwnerStatement } from "./as_owner.js";

const TABLES = `(select * from (${USER_TABLES_SQL}) as t where relkind in ('r', 'p')) as t`;

/** `apply` is null for a property that is not set. */
const PROPERTIES = `
  select format('alter table %s%s alter column %I ', reach, t.name, attname) as object, relowner as owner, relnamespace as schema, apply, revert
    from ${TABLES} join pg_attribute a on attrelid = t.oid and attnum > 0 and not attisdropped
    left join pg_attrdef on adrelid = t.oid and adnum = attnum and attgenerated = '', lateral (values
      ('only ', 'set default ' || pg_get_expr(adbin, adrelid), 'drop default'),
      ('only ', 'set statistics ' || nullif(attstattarget, -1), 'set statistics -1'),
      ('', case when attnotnull then 'set not null' end, 'drop not null')) as property(reach, apply, revert)
  union all
  select format('alter table %s ', t.name), relowner, relnamespace, apply, revert from ${TABLES}, lateral (
    select format('add constraint %I %s', conname, pg_get_constraintdef(c.oid)), format('drop constraint %I', conname)
      from pg_constraint c where conrelid = t.oid and contype = 'c' and coninhcount = 0
    union all
    select format('set (%I = %L)', option_name, option_value), format('reset (%I)', option_name) from pg_options_to_table(reloptions)
    union all
    select 'force row level security', 'no force row level security' where relforcerowsecurity) as property(apply, revert)
  union all
  select format('alter domain %s ', y.oid::regtype), typowner, typnamespace, apply, revert from pg_type y, lateral (
    select format('add constraint %I %s', conname, pg_get_constraintdef(c.oid)), format('drop constraint %I', conname)
      from pg_constraint c where contypid = y.oid and contype = 'c'
    union all
    select 'set default ' || pg_get_expr(typdefaultbin, 0), 'drop default') as property(apply, revert)
   where typtype = 'd' and y.oid >= 16384`;

interface Property {
  readonly revert: string;
  readonly owner: string;
  /** Quoted. */
  readonly schema: string;
}

/** By the statement that applies each. */
export type Properties = ReadonlyMap<string, Property>;

export async function propertiesOf(client: Client): Promise<Properties> {
  const rows = await rowsOf(
    client,
    `select object || apply as apply, object || revert as revert, pg_get_userbyid(owner) as owner, schema::regnamespace::text as schema
       from (${PROPERTIES}) as property where apply is not null`,
  );
  return new Map(
    rows.map(({ apply, revert, owner, schema }) => [
      apply ?? "",
      { revert: revert ?? "", owner: owner ?? "", schema: schema ?? "" },
    ]),
  );
}

/** Both are from the same version of PostgreSQL. */
export function changesInPlace(current: Properties, expected: Properties): readonly OwnerStatement[] {
  const statement = (sql: string, { owner, schema }: Property) => ({
    sql,
    owner,
    privileges: () => [`usage on schema ${schema}`],
  });
  return [
    ...[...current].flatMap(([apply, property]) => (expected.has(apply) ? [] : statement(property.revert, property))),
    ...[...expected].flatMap(([apply, property]) => (current.has(apply) ? [] : statement(apply, property))),
  ];
}
