/** What would stop a move, or not come along: questions to one database of the old side. */

import type { Client } from "pg";
import type { Finding } from "../api.js";
import { MigrationRefused } from "../error.js";
import { NAMESAKES, OWN_TABLES, PUBLICATION, WITHOUT_KEY } from "../replication/publication.js";
import { hasCode, messageOf, type Row, rowsOf } from "../session.js";

interface Question {
  readonly kind: Finding["kind"];
  readonly code: string;
  /** Rows would be wrong or missing without any error, or applications would fail, so no move begins. */
  readonly spoils?: true;
  /** Columns `what` and `next`. */
  readonly sql: string;
}

const BY_ALL_COLUMNS = `
  select name, oid from (${OWN_TABLES}) as t
   where relreplident = 'f' and not exists (select from pg_catalog.pg_index where indrelid = t.oid and indisprimary)`;
const LARGE_OBJECTS_MAX = 100 * 1024 ** 2;

const QUESTIONS: readonly Question[] = [
  {
    kind: "stop",
    code: "reserved_schema",
    spoils: true,
    sql: `select pg_catalog.format('%s is in a schema that has the name of Quorate''s own, which does not move', name) as what,
                 'alter schema quorate rename to another name' as next from (${NAMESAKES}) as t`,
  },
  {
    kind: "stop",
    code: "not_owner",
    sql: `select pg_catalog.format('this role may not move what belongs to %I', r.rolname) as what,
                 pg_catalog.format('grant %I to %I', r.rolname, current_user) as next
            from pg_catalog.pg_roles r
           where not pg_catalog.pg_has_role(r.oid, 'usage') and r.oid in (
             select datdba from pg_catalog.pg_database where datname = pg_catalog.current_database()
             union select relowner from (${OWN_TABLES}) as t)`,
  },
  {
    kind: "stop",
    code: "row_security",
    spoils: true,
    sql: `select pg_catalog.format('row security hides rows of %s from this role, and the copy would lack them', name) as what,
                 pg_catalog.format('alter role %I bypassrls, or alter table %s no force row level security', current_user, name) as next
            from (${OWN_TABLES}) as t where relkind = 'r' and pg_catalog.row_security_active(oid)`,
  },
  {
    kind: "stop",
    code: "generated_identity",
    spoils: true,
    sql: `select pg_catalog.format('rows of %s are identified by the generated column %I: Postgres 18 refuses their updates during a move', name, attname) as what,
                 'give the table a primary key without that column, and replica identity default' as next
            from (${OWN_TABLES}) as t join pg_catalog.pg_attribute on attrelid = t.oid and attgenerated <> '' and not attisdropped
           where relkind = 'r' and relpersistence = 'p' and not exists (
             select from pg_catalog.pg_index where indrelid = t.oid and attnum <> all(indkey)
                and (indisreplident or indisprimary and indimmediate and relreplident = 'd'))`,
  },
  {
    kind: "stop",
    code: "publication_all_tables",
    sql: `select pg_catalog.format('the publication %I is for all tables, so also for those of the move: a subscriber that lacks them stops', pubname) as what,
                 'publish tables or schemas by name; a consumer that takes any table may stay' as next
            from pg_catalog.pg_publication where puballtables`,
  },
  {
    kind: "note",
    code: "publication_not_migrated",
    sql: `select pg_catalog.format('the publication %I does not come along', pubname) as what, 'make it on the new side, after the switch' as next
            from pg_catalog.pg_publication where pubname <> '${PUBLICATION}'`,
  },
  {
    kind: "stop",
    code: "replica_trigger",
    spoils: true,
    sql: `select pg_catalog.format('trigger %I on %s fires for replicated rows too, so a second time on the new side', tgname, t.name) as what,
                 pg_catalog.format('alter table %s enable trigger %I, until the move is over', t.name, tgname) as next
            from pg_catalog.pg_trigger g join (${OWN_TABLES}) as t on t.oid = g.tgrelid
           where g.tgenabled in ('A', 'R') and not g.tgisinternal`,
  },
  {
    kind: "stop",
    code: "constraint_not_valid",
    sql: `select pg_catalog.format('%s is not valid: a row that breaks it stops the copy', pg_catalog.pg_describe_object(tableoid, oid, 0)) as what,
                 'validate the constraint, or drop it until the move is over' as next
            from pg_catalog.pg_constraint
           where not convalidated and contype <> 'f' and coninhcount = 0 and (contypid <> 0 or conrelid in (select oid from (${OWN_TABLES}) as t))`,
  },
  {
    kind: "stop",
    code: "function_search_path",
    sql: `select distinct pg_catalog.format('%s uses the function %s, which may find others by the search path. That is empty when rows arrive',
                   pg_catalog.pg_describe_object(d.classid, d.objid, d.objsubid), p.oid::pg_catalog.regprocedure) as what,
                 pg_catalog.format('alter function %s set search_path = %s, pg_temp', p.oid::pg_catalog.regprocedure, p.pronamespace::pg_catalog.regnamespace) as next
            from pg_catalog.pg_depend d
            join pg_catalog.pg_proc p on d.refclassid = 'pg_catalog.pg_proc'::pg_catalog.regclass and d.refobjid = p.oid
            join pg_catalog.pg_language l on l.oid = p.prolang and l.lanname not in ('c', 'internal')
           where p.oid >= 16384 and p.prosqlbody is null and not coalesce(p.proconfig::text ~ 'search_path', false)
             and (d.classid = 'pg_catalog.pg_class'::pg_catalog.regclass and exists (select from (${OWN_TABLES}) as t where t.oid = d.objid and t.relkind = 'i')
               or d.classid = 'pg_catalog.pg_constraint'::pg_catalog.regclass
               or d.classid = 'pg_catalog.pg_attrdef'::pg_catalog.regclass and d.objid in (
                 select e.oid from pg_catalog.pg_attrdef e join pg_catalog.pg_attribute on attrelid = adrelid and attnum = adnum where attgenerated <> ''))`,
  },
  {
    kind: "stop",
    code: "prepared_transactions",
    sql: `select pg_catalog.count(*) || ' prepared transactions are open, and cannot be ended at the switch' as what,
                 'commit prepared, or rollback prepared' as next
            from pg_catalog.pg_prepared_xacts where database = pg_catalog.current_database() having pg_catalog.count(*) > 0`,
  },
  {
    kind: "stop",
    code: "large_objects_size",
    sql: `select 'large objects of ' || pg_catalog.pg_size_pretty(pg_catalog.sum(pg_catalog.octet_length(data))) || ' are copied while writes wait' as what,
                 'keep them in a bytea column, or move this database by pg_dump' as next
            from pg_catalog.pg_largeobject having pg_catalog.sum(pg_catalog.octet_length(data)) > ${LARGE_OBJECTS_MAX}`,
  },
  {
    kind: "stop",
    code: "incoming_subscription",
    sql: `select pg_catalog.format('the subscription %I brings rows into this database: they would stop at the switch', subname) as what,
                 'drop it before the switch, and make it on the new side' as next
            from pg_catalog.pg_subscription
           where subdbid = (select oid from pg_catalog.pg_database where datname = pg_catalog.current_database()) and subname !~ '^quorate_move_'`,
  },
  {
    kind: "note",
    code: "no_primary_key",
    sql: `select pg_catalog.format('table %s (%s) has no primary key: each update and delete searches all of it on the new side', name,
                   pg_catalog.pg_size_pretty(pg_catalog.pg_total_relation_size(oid))) as what,
                 'give it a primary key, if it is large and changes often' as next
            from (${WITHOUT_KEY}) as b`,
  },
  {
    kind: "note",
    code: "unlogged_table",
    sql: `select pg_catalog.format('the unlogged table %s arrives empty', name) as what, 'fill it on the new side' as next
            from (${OWN_TABLES}) as t where relkind = 'r' and relpersistence = 'u'`,
  },
  {
    kind: "note",
    code: "role_read_only_setting",
    sql: `select pg_catalog.format('%s has the role setting default_transaction_read_only, which beats that of the database', coalesce(r.rolname, 'a role')) as what,
                 'see that this role writes nothing on the side that follows' as next
            from pg_catalog.pg_db_role_setting s join pg_catalog.pg_roles r on r.oid = s.setrole, unnest(s.setconfig) as each
           where each like 'default_transaction_read_only=%'`,
  },
  {
    kind: "note",
    code: "slot_not_migrated",
    sql: `select pg_catalog.format('the consumer of the slot %I begins anew on the new side', slot_name) as what, 'make its slot there, after the switch' as next
            from pg_catalog.pg_replication_slots
           where slot_type = 'logical' and database = pg_catalog.current_database() and slot_name !~ '^quorate_move_'`,
  },
  {
    kind: "note",
    code: "extension_table",
    sql: `select pg_catalog.format('rows that an application changes in %s, a table of the extension %I, do not come along', c.oid::pg_catalog.regclass, e.extname) as what,
                 'copy them yourself, if there are any' as next
            from pg_catalog.pg_class c join pg_catalog.pg_depend d on d.classid = 'pg_catalog.pg_class'::pg_catalog.regclass and d.objid = c.oid and d.deptype = 'e'
            join pg_catalog.pg_extension e on e.oid = d.refobjid where c.relkind = 'r' and pg_catalog.pg_relation_size(c.oid) > 0`,
  },
];

export async function findingsIn(client: Client, database: string): Promise<readonly Finding[]> {
  const found: Finding[] = [];
  for (const { kind, code, sql } of QUESTIONS)
    for (const { what, next } of await rowsOf(client, sql).catch(notAllowed))
      found.push({
        kind: what?.startsWith(UNSEEN) === true ? "note" : kind,
        code: what?.startsWith(UNSEEN) === true ? "not_visible" : code,
        database,
        what: what ?? "",
        next: next ?? "",
      });
  return [...found, ...(await incomparable(client, database))];
}

/** A row without a key is found by comparing all its columns. */
const COMPARED = `
  select b.name, pg_catalog.quote_ident(attname) as column, pg_catalog.format_type(atttypid, null) as type,
         pg_catalog.format('select distinct %I from only %s limit 0', attname, b.name) as trial
    from (select name, oid from (${WITHOUT_KEY}) as b union ${BY_ALL_COLUMNS}) as b
    join pg_catalog.pg_attribute on attrelid = b.oid and attnum > 0 and not attisdropped
   where pg_catalog.has_table_privilege(b.oid, 'select') and pg_catalog.has_schema_privilege(
           (select relnamespace from pg_catalog.pg_class where oid = b.oid), 'usage')
   order by b.name, attnum`;
const NO_OPERATOR = "42883";

/** Only a try tells: arrays, domains and composite types have the equality of their parts, and extensions bring types. */
async function incomparable(client: Client, database: string): Promise<readonly Finding[]> {
  const compares = new Map<unknown, boolean>();
  const found: Finding[] = [];
  for (const { name, column, type, trial } of await rowsOf(client, COMPARED)) {
    if (!compares.has(type)) compares.set(type, await client.query(trial ?? "").then(() => true, lacksOperator));
    if (compares.get(type) === true) continue;
    const what = `table ${name} has no primary key, and its column ${column} is of type ${type}, which cannot be compared: an update or delete would stop the move`;
    found.push({ kind: "stop", code: "incomparable_column", database, what, next: "give the table a primary key" });
  }
  return found;
}

function lacksOperator(error: unknown): false {
  if (hasCode(error, NO_OPERATOR)) return false;
  throw error;
}

/** For those who have not typed `quorate move check`, or not since the last migration. */
export async function requireReplicableRows(client: Client): Promise<void> {
  for (const { code, sql } of QUESTIONS.filter(({ spoils }) => spoils)) {
    const [found] = await rowsOf(client, sql);
    if (found !== undefined) throw new MigrationRefused(`${client.database}: ${found.what}`, found.next ?? "", code);
  }
}

const UNSEEN = "this role cannot see everything";

/** Only a superuser sees how large the large objects are. */
function notAllowed(error: unknown): readonly Row[] {
  if (!hasCode(error, "42501")) throw error;
  return [{ what: `${UNSEEN}: ${messageOf(error)}`, next: "check as a superuser, if there is one" }];
}
