/**
 * The target applies the table shapes that the source captures, inside the worker that applies the rows. It keeps the
 * rows of a table only through changes that are known to preserve them. After any other change an empty *stand-in*
 * takes the place of the table: rows for it are skipped, all others go on, and the next `quorate migrate start` copies it
 * again.
 */
import type { Client } from "pg";
import { createMigrationSchema, RESTRICT_TO_READ_ONLY, SHAPES } from "../replication/publication.js";
import { firstValue, rowsOf } from "../session.js";
import { FIXED_SETTINGS, missingValueSql, SHAPES_TABLE } from "./ddl_capture.js";

/** The shape that each copy has. *Aligned:* the rest of its schema matches the source too. */
const HELD = `
  create table quorate_move.held (id oid primary key, version int not null, shape jsonb not null, aligned boolean not null)`;

const nameIn = (shape: string) => `((${shape}->>'schema') || '.' || (${shape}->>'name'))`;
const columnsIn = (shape: string, as: string) => `
  jsonb_to_recordset(${shape}->'columns')
    as ${as}(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text)`;
const namesIn = (shape: string) => `array(select c.name from ${columnsIn(shape, "c")})`;
const namesOf = (table: string) =>
  `array(select attname::text from pg_attribute where attrelid = ${table} and attnum > 0 and not attisdropped)`;
const BOTH = `${columnsIn("was", "a")} full join ${columnsIn("now", "b")} using (n)`;

/** The name of the column that identifies a stand-in, regardless of the table's column types. */
const STAND_IN = "quorate_move: stands in until the next start";

const routine = (head: string, variables: string, body: string) =>
  `create or replace function quorate_move.${head} language plpgsql ${FIXED_SETTINGS} as $body$ declare ${variables} begin ${body} end $body$`;

/** Runs with the privileges of its caller. @returns the number of rows. */
const RUN = routine(
  "run(statement text) returns bigint",
  "found_rows bigint;",
  "execute statement; get diagnostics found_rows = row_count; return found_rows;",
);

/**
 * For every statement that may evaluate a user's expression: a domain constraint, a cast, a check constraint, or an
 * index predicate that the planner folds. The worker is a superuser, and code can undo SET ROLE. REFRESH MATERIALIZED
 * VIEW switches to the view's owner in a security-restricted operation, which also reverts settings and forbids work
 * that is deferred to the commit.
 */
const AS_OWNER = routine(
  "as_owner(copy regclass, statement text) returns bigint",
  "name text := 'quorate_move.as_owner_' || pg_backend_pid(); found_rows bigint;",
  `execute format('create materialized view %1$s as select quorate_move.run(%2$L) with no data;
     alter materialized view %1$s owner to %3$s; refresh materialized view %1$s',
     name, statement, (select relowner::regrole from pg_class where oid = copy));
   execute format('table %s', name) into found_rows;
   execute format('drop materialized view %s', name);
   return found_rows;`,
);

/**
 * PostgreSQL cannot drop a table that is waiting for its initial copy, and the only command that removes a table from a
 * subscription cannot run in a transaction. The slot of that copy remains until `dropCopySlots`.
 */
const REMOVE = routine(
  "remove(copy regclass) returns void",
  "child record; row_security_forced boolean := (select relforcerowsecurity from pg_class where oid = copy);",
  `if copy is null then return; end if;
   if exists (select from pg_class where oid = copy and relkind = 'r')
      and not exists (select from pg_subscription_rel where srrelid = copy)
      and not exists (select from quorate_move.held where to_regclass(${nameIn("shape")}) = copy) then
     if pg_relation_size(copy) > 0 and (row_security_forced or quorate_move.as_owner(copy, format('select from only %s limit 1', copy)) > 0) then
       raise 'the target cluster has rows of its own in %, and the source cluster now uses that name: save the rows and drop the table', copy;
     end if;
   end if;
   for child in select relnamespace::regnamespace::text as schema, quote_ident(relname) as name
                  from pg_inherits join pg_class on oid = inhrelid where inhparent = copy and relkind in ('r', 'p') loop
     perform quorate_move.stand_in(to_jsonb(child), '{}');
   end loop;
   perform pg_terminate_backend(pid, 10000) from pg_stat_subscription where relid = copy;
   delete from pg_subscription_rel where srrelid = copy and srsubstate <> 'r';
   execute format('drop %s %s cascade', (pg_identify_object('pg_class'::regclass, copy, 0)).type, copy);`,
);

/** PostgreSQL looks up the columns of a row before it checks whether the table is part of the subscription. */
const CREATE_STAND_IN = routine(
  "stand_in(shape jsonb, names text[]) returns void",
  `copy regclass := to_regclass(${nameIn("shape")});`,
  `names := names || ${namesOf("copy")} || array['${STAND_IN}'];
   perform quorate_move.remove(copy);
   execute format('create schema if not exists %s; create table %s (%s)', shape->>'schema', ${nameIn("shape")},
     (select string_agg(distinct format('%I text', name), ', ') from unnest(names) as name));`,
);

/**
 * Whether the existing rows remain valid. If a shape arrives out of order, rows of both shapes must fit the same table.
 * If intermediate shapes are missing, two columns or tables may have swapped names and swapped back, so at most one
 * column may have been modified.
 */
const PRESERVES_ROWS = routine(
  "keeps_rows(was jsonb, now jsonb, stepwise boolean, in_order boolean) returns boolean",
  "columns record;",
  `select count(*) filter (where a.stamp is distinct from b.stamp) as touched,
          count(*) filter (where a.name is null) as added,
          count(*) filter (where a.name is not null and (a.name, a.type_id) is distinct from (b.name, b.type_id)) as changed,
          count(*) filter (where coalesce(a.computed, false) <> b.computed) as computed
     into columns from ${BOTH};
   return was->'frame' = now->'frame' and was->'parents' = now->'parents' and columns.computed = 0
      and (was->'file' = now->'file' or columns.touched = 0)
      and not exists (select from jsonb_each(was->'uses') where value <> now->'uses'->key)
      and (in_order or columns.changed = 0 and ${nameIn("was")} = ${nameIn("now")})
      and (stepwise or columns.touched <= 1 and was->'stamp' = now->'stamp' and (now->'width')::int = (was->'width')::int + columns.added);`,
);

const RENAME = routine(
  "rename(kind text, was jsonb, now jsonb) returns void",
  "",
  `if was->'name' <> now->'name' then execute format('alter %s %s rename to %s', kind, ${nameIn("was")}, now->>'name'); end if;
   if was->'schema' <> now->'schema' then
     execute format('create schema if not exists %4$s; alter %1$s %2$s.%3$s set schema %4$s', kind, was->>'schema', now->>'name', now->>'schema');
   end if;`,
);

/**
 * Applies only what rows need: a new constraint or index waits for the next start. So does the default of a new column,
 * because rows that predate the column may still arrive. Inherited columns are changed through the parent.
 */
const RESHAPE = routine(
  "reshape(copy regclass, was jsonb, now jsonb) returns void",
  "rule jsonb; change record;",
  `for rule in select value from jsonb_each(was->'rules') where value is distinct from now->'rules'->key loop
     if rule->>0 = 'index' then execute format('drop index if exists %s.%I cascade', was->>'schema', rule->>1);
     else execute format('alter table %s drop constraint if exists %I cascade', copy, rule->>1);
     end if;
   end loop;
   perform quorate_move.rename('table', was, now);
   for change in
     select step.sql, step.rank in (3, 4) as evaluates from ${BOTH}, lateral (values
       (1, b.name is null, 'drop column if exists ' || quote_ident(a.name) || ' cascade'),
       (2, not b.inherited and a.name <> b.name, 'rename column ' || quote_ident(a.name) || ' to ' || quote_ident(b.name)),
       (3, not b.inherited and a.type_id <> b.type_id, 'alter column ' || quote_ident(b.name) || ' type ' || b.type),
       (4, not b.inherited and a.name is null, 'add column ' || quote_ident(b.name) || ' ' || b.type || ' default ' || quote_nullable(b.older)),
       (5, a.required and not b.required, 'alter column ' || quote_ident(b.name) || ' drop not null')) as step(rank, due, sql)
      where step.due order by step.rank, n
   loop
     if change.evaluates then perform quorate_move.as_owner(copy, format('alter table %s %s', copy, change.sql));
     else execute format('alter table %s %s', copy, change.sql);
     end if;
   end loop;
   if exists (select from ${BOTH} left join pg_attribute m on m.attrelid = copy and m.attname = b.name
               where b.name is not null and (m.attname is null
                  or a.name is null and now->>'file' <> '0' and ${missingValueSql("m")} is distinct from b.older))
   then raise 'its columns differ from those on the source cluster'; end if;`,
);

/**
 * A table that is catching up after its initial copy receives rows from another worker, not ordered with the shapes.
 */
const FOLLOW_TABLE = routine(
  "follow_table(was jsonb, now jsonb, stepwise boolean, in_order boolean) returns void",
  `copy regclass := to_regclass(${nameIn("was")}); names text[] := ${namesIn("was")} || ${namesIn("now")};`,
  `if now is null and in_order then perform quorate_move.remove(copy); return; end if;
   if copy is not null and '${STAND_IN}' <> all(${namesOf("copy")}) and quorate_move.keeps_rows(was, now, stepwise, in_order) then
     begin
       perform quorate_move.reshape(copy, was, now);
       if quorate_move.keeps_rows(was, now, stepwise, false)
          or not exists (select from pg_subscription_rel where srrelid = copy and srsubstate not in ('i', 'd', 'r')) then return; end if;
       raise 'it changed during its initial copy';
     exception when others then
       raise warning 'quorate migrate start will copy % again: %', copy, sqlerrm;
     end;
   end if;
   if in_order and ${nameIn("was")} <> ${nameIn("now")} then perform quorate_move.remove(copy);
   else perform quorate_move.stand_in(was, names);
   end if;
   if now is not null then perform quorate_move.stand_in(now, names); end if;`,
);

const labelsIn = (shape: string, as: string) =>
  `rows from (jsonb_to_recordset(${shape}->'labels') as (id oid, label text)) with ordinality as ${as}(id, label, place)`;

/** An enum that differs afterwards is recreated by the next start, and so are the tables that use it. */
const FOLLOW_ENUM = routine(
  "follow_enum(was jsonb, now jsonb, in_order boolean) returns void",
  "one record;",
  `if now is null then
     if in_order then execute format('drop type if exists %s', ${nameIn("was")}); end if;
     return;
   end if;
   if in_order and was is not null then
     perform quorate_move.rename('type', was, now);
     for one in select a.label as before, b.label from ${labelsIn("was", "a")} join ${labelsIn("now", "b")} using (id) where a.label <> b.label loop
       execute format('alter type %s rename value %L to %L', ${nameIn("now")}, one.before, one.label);
     end loop;
   end if;
   if to_regtype(${nameIn("now")}) is null then
     execute format('create schema if not exists %s; create type %s as enum (%s)', now->>'schema', ${nameIn("now")},
       (select string_agg(quote_literal(label), ', ' order by place) from ${labelsIn("now", "b")}));
   end if;
   for one in select label, lead(label) over (order by place) as next from ${labelsIn("now", "b")} order by place desc loop
     execute format('alter type %s add value if not exists %L%s', ${nameIn("now")}, one.label, ' before ' || quote_literal(one.next));
   end loop;
   exception when others then raise warning 'quorate migrate start will recreate %: %', ${nameIn("coalesce(now, was)")}, sqlerrm;`,
);

/** No rows arrive for a table that is not in `quorate_move.held` yet. */
const FOLLOW = routine(
  `follow(told ${SHAPES}) returns void`,
  "was quorate_move.held; stepwise boolean; in_order boolean;",
  `select * into was from quorate_move.held where id = told.id for update;
   if was.version >= told.version then return; end if;
   stepwise := told.stepwise and told.version = coalesce(was.version, 0) + 1;
   in_order := stepwise and exists (select from pg_stat_subscription where pid = pg_backend_pid() and relid is null);
   if coalesce(told.shape, was.shape) ? 'labels' then perform quorate_move.follow_enum(was.shape, told.shape, in_order);
   elsif was.id is null then return;
   else perform quorate_move.follow_table(was.shape, told.shape, stepwise, in_order);
   end if;
   if told.shape is null then delete from quorate_move.held where id = told.id; return; end if;
   insert into quorate_move.held values (told.id, told.version, told.shape, false)
       on conflict (id) do update set version = excluded.version, shape = excluded.shape, aligned = false;`,
);

const APPLY_TRIGGER = [
  routine("hear() returns trigger", "", "perform quorate_move.follow(new); return null;"),
  `create trigger hear after insert or update on ${SHAPES} for each row execute function quorate_move.hear()`,
  `alter table ${SHAPES} enable replica trigger hear`,
];

const ROUTINES = [
  ...[RUN, AS_OWNER, REMOVE, CREATE_STAND_IN, PRESERVES_ROWS, RENAME, RESHAPE, FOLLOW_TABLE, FOLLOW_ENUM, FOLLOW],
  // Default privileges may withhold it.
  "grant execute on function quorate_move.run to public",
];

/** Replaces routines that were installed without `as_owner`. */
export async function upgradeDdlApply(client: Client): Promise<void> {
  const outdated =
    "select 1 where to_regproc('quorate_move.follow') is not null and to_regproc('quorate_move.as_owner') is null";
  if ((await firstValue(client, outdated)) !== null) await client.query(ROUTINES.join(";"));
}

const CAPTURED = `pg_catalog.jsonb_populate_recordset(null::${SHAPES}, $1) as told`;

/** @param shapes of the source, captured before its schema was dumped. */
export async function installDdlApply(client: Client, shapes: string): Promise<void> {
  await client.query("drop schema if exists quorate_move cascade");
  await createMigrationSchema(client);
  await client.query([SHAPES_TABLE, HELD, ...ROUTINES, ...APPLY_TRIGGER, RESTRICT_TO_READ_ONLY].join(";"));
  await recordSynchronized(client, shapes);
}

export async function recordSynchronized(client: Client, shapes: string): Promise<void> {
  await client.query(
    `insert into quorate_move.held select id, version, shape, true from ${CAPTURED} where shape is not null
         on conflict (id) do update set aligned = held.version = excluded.version`,
    [shapes],
  );
}

/**
 * Applies shapes that are queued behind a row which needs them. A start that was interrupted may have left a table
 * missing.
 */
export async function applyTableShapes(client: Client, shapes: string): Promise<void> {
  await client.query(`select quorate_move.follow(told) from ${CAPTURED}`, [shapes]);
  await client.query(`
    select quorate_move.stand_in(shape, ${namesIn("shape")}) from quorate_move.held
     where not ${namesIn("shape")} <@ ${namesOf(`to_regclass(${nameIn("shape")})`)}`);
}

/**
 * Drops tables whose rows may be wrong: those without a recorded shape, and those whose changes the source has not
 * published.
 */
export async function dropUnverifiedTables(
  client: Client,
  shapes: string,
  unpublished: readonly string[],
): Promise<void> {
  await client.query(
    `select quorate_move.remove(oid) from pg_catalog.pg_class where relkind in ('r', 'p') and oid in (
       select to_regclass(${nameIn("shape")}) from ${CAPTURED} where shape ? 'columns' and id not in (select id from quorate_move.held)
       union select to_regclass(name) from unnest($2::text[]) as name) order by relkind desc`,
    [shapes, unpublished],
  );
}

/**
 * A table synchronization worker reads the changes of all tables while it catches up, and needs the names that they had
 * at the time. It therefore fails permanently once the apply worker has dropped or renamed one. @returns whether any
 * synchronization was abandoned.
 */
export async function abandonTableSyncs(client: Client): Promise<boolean> {
  const { rowCount } = await client.query(`
    update quorate_move.held set aligned = false
     where to_regclass(${nameIn("shape")}) in (select srrelid from pg_subscription_rel where srsubstate = 'f')
    returning quorate_move.stand_in(shape, '{}')`);
  return rowCount !== 0;
}

/**
 * The next start copies these tables again.
 * @param changed objects that changed on the target only, as `fingerprints.ts` names it.
 */
export async function markForResync(client: Client, changed: readonly string[]): Promise<void> {
  await client.query(
    `update quorate_move.held set version = 0, aligned = false, shape = shape || '{"frame": "unknown"}'
      where 'table ' || to_regclass(${nameIn("shape")}) = any($1)`,
    [changed],
  );
}

export async function unsynchronizedTables(client: Client): Promise<readonly string[]> {
  const kind = "case when shape ? 'labels' then 'type ' else 'table ' end";
  const sql = `select ${kind} || ${nameIn("shape")} as name from quorate_move.held where not aligned`;
  return (await rowsOf(client, sql)).map(({ name }) => name ?? "");
}
