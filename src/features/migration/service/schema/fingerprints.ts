/**
 * Detects which objects of a database have changed. Every catalog counts, including those of later versions, unless
 * excluded here.
 */

import type { Client } from "pg";
import { TRUNCATE_TRIGGER } from "../replication/truncate.js";
import { firstValue, rowsOf } from "../session.js";
import type { MigratedDatabase } from "../state.js";

/**
 * The name of the table triggers and the event trigger of cutover/write_triggers.ts, which are no part of the user's
 * schema.
 */
export const WRITE_TRIGGER = "quorate_move_write_block";

/**
 * Excludes large objects, statistics, what is derived from other catalogs, and logical replication, which is not
 * migrated.
 */
const CATALOGS = `
  select relname as name, exists (select from pg_attribute where attrelid = c.oid and attname = 'oid')::text as numbered
    from pg_catalog.pg_class c
   where relnamespace = 'pg_catalog'::regnamespace and relkind = 'r' and not relisshared and has_table_privilege(oid, 'select')
     and relname !~ '^pg_(largeobject|publication|subscription|(statistic|statistic_ext_data|depend|init_privs)$)' order by 1`;

const ofTable = (column: string) => `'pg_class'::regclass, ${column}`;

/** For rows that are a part of something else: its catalog, and its oid. */
const PART_OF: ReadonlyMap<string, string> = new Map([
  ["pg_aggregate", "'pg_proc'::regclass, aggfnoid::oid"],
  ["pg_attrdef", ofTable("adrelid")],
  ["pg_attribute", ofTable("attrelid")],
  [
    "pg_constraint",
    "(case conrelid when 0 then 'pg_type' else 'pg_class' end)::regclass, greatest(conrelid, contypid)",
  ],
  ["pg_description", "classoid::regclass, objoid"],
  ["pg_enum", "'pg_type'::regclass, enumtypid"],
  ["pg_foreign_table", ofTable("ftrelid")],
  ["pg_index", ofTable("indexrelid")],
  ["pg_inherits", ofTable("inhrelid")],
  ["pg_partitioned_table", ofTable("partrelid")],
  ["pg_policy", ofTable("polrelid")],
  ["pg_range", "'pg_type'::regclass, rngtypid"],
  ["pg_rewrite", ofTable("ev_class")],
  ["pg_seclabel", "classoid::regclass, objoid"],
  ["pg_sequence", ofTable("seqrelid")],
  ["pg_trigger", ofTable("tgrelid")],
  ["pg_ts_config_map", "'pg_ts_config'::regclass, mapcfg"],
  [
    "pg_type",
    `(case typrelid when 0 then 'pg_type' else 'pg_class' end)::regclass,
     case when typrelid <> 0 then typrelid when typarray <> 0 then oid end`,
  ],
]);

/**
 * Other catalogs use the whole row. VACUUM and TRUNCATE modify pg_class. A column that is changed back to its original
 * type, or a table to its original name, has the same definition as before, but its rows may differ.
 */
const CONTENT: ReadonlyMap<string, string> = new Map([
  [
    "pg_class",
    `row(oid, relname, relnamespace, reloftype, relowner, relam, reltablespace, relpersistence, relrowsecurity, relforcerowsecurity,
         relreplident, relacl, reloptions, relpartbound)`,
  ],
  ["pg_attribute", "row(attnum, xmin)"],
  ["pg_type", "row(oid, xmin)"],
]);

/** The schema `public` is the only built-in object that users change. */
const PUBLIC = "'pg_namespace'::regclass, 2200::oid";

/**
 * Catalogs refer to roles by OID, which a rename does not change. pg_shdepend also lists grants on built-in objects.
 */
const ROLES = `
  select classid::regclass, objid, pg_get_userbyid(refobjid)::text from pg_catalog.pg_shdepend
   where dbid = (select oid from pg_catalog.pg_database where datname = current_database()) and refclassid = 'pg_authid'::regclass
     and classid::regclass::text !~ '^pg_(largeobject|publication|subscription)'`;

/** By the kind and the name of each object. */
export type Fingerprints = ReadonlyMap<string, string>;

export async function fingerprintsOf(client: Client): Promise<Fingerprints> {
  const parts = (await rowsOf(client, CATALOGS)).map(({ name, numbered }) => {
    const object = PART_OF.get(name ?? "") ?? (numbered === "true" ? "tableoid::regclass, oid" : PUBLIC);
    const filter = name === "pg_trigger" ? `where tgname not in ('${TRUNCATE_TRIGGER}', '${WRITE_TRIGGER}')` : "";
    return `select ${object}, (${CONTENT.get(name ?? "") ?? "c"})::text from pg_catalog.${name} c ${filter}`;
  });
  const rows = await rowsOf(
    client,
    `select type || ' ' || identity as name, print
       from (select catalog, id, sum(hashtextextended(content collate "C", 0))::text as print
               from (select * from (${parts.join(" union all ")}) as part(catalog, id, content)
                      where id >= 16384 or (catalog, id) = (${PUBLIC}) union all ${ROLES}) as part
              group by catalog, id) as object,
            pg_catalog.pg_identify_object(catalog, id, 0)
      where identity is not null and (type, identity) <> ('event trigger', '${WRITE_TRIGGER}')
        and case type when 'schema' then name else coalesce(schema, '') end !~ '^(pg_temp|pg_toast|quorate$|quorate_move$)'`,
  );
  return new Map(rows.map(({ name, print }) => [name ?? "", print ?? ""]));
}

/**
 * While this value stays the same, the schema has not changed. It takes milliseconds where the fingerprints of a large
 * schema take a second.
 */
export async function catalogVersion(client: Client): Promise<string> {
  const sums = (await rowsOf(client, CATALOGS)).map(
    ({ name }) => `(select count(*) || ' ' || sum(xmin::text::bigint) from pg_catalog.${name})`,
  );
  return (await firstValue(client, `select array[${sums.join(", ")}]::text`)) ?? "";
}

/** The objects that were created, changed or dropped. */
export function differing(before: Fingerprints, now: Fingerprints): readonly string[] {
  return [...new Set([...before.keys(), ...now.keys()])].filter((name) => before.get(name) !== now.get(name)).sort();
}

/**
 * @param state the state database of the same cluster. @param fingerprints from when both clusters had the same schema.
 */
export async function recordFingerprints(
  state: Client,
  { name }: MigratedDatabase,
  fingerprints: Fingerprints,
): Promise<void> {
  await state.query(
    "insert into quorate_move.definitions values ($1, $2) on conflict (database) do update set state = excluded.state",
    [name, JSON.stringify([...fingerprints])],
  );
}

/** Without stored fingerprints, everything counts as changed. */
export async function changedIn(state: Client, client: Client, { name }: MigratedDatabase): Promise<readonly string[]> {
  const stored = await firstValue(state, "select state from quorate_move.definitions where database = $1", [name]);
  return differing(new Map(JSON.parse(stored ?? "[]") as [string, string][]), await fingerprintsOf(client));
}
