/**
 * The source captures the shapes of its tables and enums: what the target needs to apply a row. PostgreSQL finds the
 * table and the columns of a row by their names, so a new shape has to arrive in order with the rows. An event trigger
 * writes it into a published table, in the transaction that makes it.
 * design/migration.md#ddl-during-a-migration
 */

import type { Client } from "pg";
import { hasCode } from "../../../../platform/errors.js";
import { EVENT_TRIGGERS, RESTRICT_TO_READ_ONLY, SHAPES, USER_TABLES_SQL } from "../replication/publication.js";
import { firstValue } from "../session.js";

/**
 * On both clusters. *Stepwise:* a single command led from the previous version to this one. A dropped object has a null
 * shape.
 */
export const SHAPES_TABLE = `
  create table if not exists ${SHAPES} (
    id oid primary key, version int not null, stepwise boolean not null, depth int not null, shape jsonb)`;

/** Both clusters print a value in the same way, whatever the session has set. */
export const FIXED_SETTINGS = `
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO' set intervalstyle = 'postgres'
  set extra_float_digits = 3 set bytea_output = 'hex' set quote_all_identifiers = off set client_min_messages = warning`;

/** The value, as text, that a column has in rows that predate it (attmissingval). */
export const missingValueSql = (column: string): string => `(${column}.attmissingval::text::text[])[1]`;

/** The stamp changes with each command that touches the column, also within one transaction. */
const COLUMNS = `
  select jsonb_agg(jsonb_build_object(
           'n', a.attnum, 'name', a.attname, 'required', a.attnotnull, 'inherited', a.attinhcount > 0, 'computed', a.attgenerated <> '',
           'type', format_type(a.atttypid, a.atttypmod) || coalesce(' collate ' || nullif(a.attcollation, y.typcollation)::regcollation, ''),
           'type_id', concat_ws(' ', a.atttypid, a.atttypmod, a.attcollation), 'stamp', concat(a.xmin, a.ctid),
           'older', (select ${missingValueSql("m")} from pg_attribute m
                      where m.attrelid = any(array(select id from quorate_move.family(array[t.oid]) where t.relkind = 'p') || t.oid)
                        and m.attname = a.attname and m.atthasmissing limit 1)) order by a.attnum)
    from pg_attribute a join pg_type y on y.oid = a.atttypid
   where a.attrelid = t.oid and a.attnum > 0 and not a.attisdropped`;

const KEY = "(i.indisreplident or i.indisprimary and t.relreplident = 'd')";

/** What may reject a row. A foreign key checks no replicated row, but can reject a TRUNCATE. */
const RULES = `
  select jsonb_object_agg(id, rule) from (
    select c.oid, jsonb_build_array('constraint', c.conname) from pg_constraint c
     where c.conrelid = t.oid and c.contype in ('c', 'f', 'p', 'u', 'x') and c.coninhcount = 0
       and not exists (select from pg_index i where i.indexrelid = c.conindid and c.contype <> 'f' and ${KEY})
    union all
    select x.oid, jsonb_build_array('index', x.relname) from pg_index i join pg_class x on x.oid = i.indexrelid
     where i.indrelid = t.oid and not x.relispartition and not ${KEY}
       and not exists (select from pg_constraint c where c.conrelid = t.oid and c.conindid = x.oid and c.contype <> 'f')) as each(id, rule)`;

/**
 * Types and functions that determine which values the table stores and accepts. They can change without a command that
 * names the table.
 */
const USES = `
  with recursive types(id) as (
    select atttypid from pg_attribute where attrelid = t.oid and atttypid >= 16384
    union
    select part from types join pg_type y on y.oid = types.id,
           unnest(array[y.typelem, y.typbasetype] || array(select atttypid from pg_attribute where attrelid = y.typrelid)) as part
     where part >= 16384)
  select jsonb_object_agg(id, print) from (
    select y.oid, concat(y.typnotnull, array(select oid from pg_constraint where contypid = y.oid order by 1),
                         array(select attnum from pg_attribute where attrelid = y.typrelid and not attisdropped order by 1))
      from pg_type y where y.oid = any(array(table types))
    union all
    select p.oid, md5(concat(p.prosrc, p.prosqlbody))
      from (select tableoid, oid from pg_constraint where conrelid = t.oid and contype = 'c'
            union all
            select e.tableoid, e.oid from pg_attrdef e join pg_attribute on attrelid = adrelid and attnum = adnum
             where adrelid = t.oid and attgenerated <> '') as caller(catalog, id)
      join pg_depend d on d.classid = caller.catalog and d.objid = caller.id and d.refclassid = 'pg_proc'::regclass
      join pg_proc p on p.oid = d.refobjid) as each(id, print)`;

/**
 * The frame describes how a row is found, and where it may be. A table that is renamed gets a new row type, so a new
 * stamp.
 */
const TABLES = `
  select t.oid as id, jsonb_build_object(
           'schema', t.relnamespace::regnamespace, 'name', quote_ident(t.relname), 'file', t.relfilenode, 'width', t.relnatts,
           'stamp', (select xmin::text from pg_type where oid = t.reltype),
           'frame', concat_ws(' ', t.relreplident, (select min(i.indkey::text) from pg_index i where i.indrelid = t.oid and ${KEY}),
                      md5(t.relpartbound::text)),
           'parents', array(select inhparent::text from pg_inherits where inhrelid = t.oid order by inhseqno),
           'columns', coalesce((${COLUMNS}), '[]'), 'rules', coalesce((${RULES}), '{}'), 'uses', coalesce((${USES}), '{}')) as shape
    from (${USER_TABLES_SQL}) as t where t.oid = f.id and t.relkind in ('r', 'p') and t.relpersistence = 'p'`;

const ENUMS = `
  select y.oid, jsonb_build_object('schema', y.typnamespace::regnamespace, 'name', quote_ident(y.typname), 'labels',
           array(select jsonb_build_object('id', e.oid, 'label', e.enumlabel) from pg_enum e where e.enumtypid = y.oid order by e.enumsortorder))
    from pg_type y where y.oid = f.id and y.typtype = 'e' and y.typnamespace::regnamespace::text !~ '^pg_'
     and not exists (select from pg_depend d where d.classid = 'pg_type'::regclass and d.objid = y.oid and d.deptype = 'e')`;

const FAMILY = `
  create or replace function quorate_move.family(oid[]) returns table (id oid, depth int) stable rows 5 language sql ${FIXED_SETTINGS} as $body$
    with recursive below(id, depth) as (
      select unnest($1), 0 union select inhrelid, depth + 1 from pg_inherits join below on inhparent = id)
    select id, max(depth) from below group by id
  $body$`;

const EVERYTHING = `array(
  select oid from pg_catalog.pg_class where relkind in ('r', 'p') and oid >= 16384
  union select oid from pg_catalog.pg_type where typtype = 'e' union select id from ${SHAPES})`;

/**
 * Enums come before tables, and parents before their children. A capture by `quorate migrate` yields to a concurrent DDL
 * command.
 */
const CAPTURE = `
  create or replace function quorate_move.tell(touched oid[], by_command boolean) returns void language sql ${FIXED_SETTINGS} set jit = off as $body$
    insert into ${SHAPES} as s
    select f.id, coalesce(told.version, 0) + 1, by_command, case when now.shape ? 'labels' then -1 else f.depth end as depth, now.shape
      from quorate_move.family(touched) as f left join ${SHAPES} told using (id)
      left join lateral (${TABLES} union all ${ENUMS} limit 1) as now on true
     where now.shape is distinct from told.shape
     order by depth, f.id
        on conflict (id) do update
       set version = s.version + 1, stepwise = excluded.stepwise and s.version < excluded.version, depth = excluded.depth, shape = excluded.shape
     where by_command or s.version < excluded.version
  $body$`;

/**
 * Runs in the sessions of applications as the role of the migration, so it reads only catalogs and evaluates no
 * expression of a user.
 */
const WATCH = `
  create or replace function quorate_move.watch() returns event_trigger security definer language plpgsql ${FIXED_SETTINGS} as $body$
  declare
    touched oid[];
  begin
    if tg_event = 'sql_drop' then
      touched := array(select objid from pg_event_trigger_dropped_objects() where not is_temporary);
      if touched = '{}' then return; end if;
      touched := touched || array(select id from ${SHAPES} where shape->'rules' ?| touched::text[]);
    elsif tg_tag = 'ALTER SCHEMA' then
      touched := ${EVERYTHING};
    else
      touched := array(select objid from pg_event_trigger_ddl_commands() where schema_name <> 'pg_temp');
      if touched = '{}' then return; end if;
      -- The command that detaches a partition names only its parent.
      touched := touched || array(select id from ${SHAPES} where shape->'parents' ?| touched::text[]);
      if tg_tag = 'ALTER TYPE' then touched := touched || array(select oid from pg_class where reloftype <> 0); end if;
    end if;
    perform quorate_move.tell(touched, true);
  end $body$`;

const NOT_ALLOWED = "42501";

/** Without a superuser there is usually no event trigger, and only `captureTableShapes` captures shapes. */
export async function installDdlCapture(client: Client): Promise<void> {
  await client.query([SHAPES_TABLE, FAMILY, CAPTURE, WATCH, RESTRICT_TO_READ_ONLY].join(";"));
  const triggers = Object.entries(EVENT_TRIGGERS).map(
    ([event, name]) => `
      drop event trigger if exists ${name};
      create event trigger ${name} on ${event} execute function quorate_move.watch();
      alter event trigger ${name} enable always`,
  );
  await client.query(triggers.join(";")).catch((error: unknown) => {
    if (!hasCode(error, NOT_ALLOWED)) throw error;
  });
}

/** Captures what no event trigger has captured. @returns all shapes, as JSON for `ddl_apply.ts`. */
export async function captureTableShapes(client: Client): Promise<string> {
  // Shorter than `deadlock_timeout`: this session fails, and never an application's DDL.
  await client.query(`set local lock_timeout = '500ms'; select quorate_move.tell(${EVERYTHING}, false)`);
  return (await firstValue(client, `select pg_catalog.jsonb_agg(s order by depth, id) from ${SHAPES} s`)) ?? "[]";
}
