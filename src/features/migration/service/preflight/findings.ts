/** Catalog queries on one source database: what would stop a migration, or would not be migrated. */

import type { Client } from "pg";
import { connectionErrorMessage, hasCode } from "../../../../platform/errors.js";
import { PUBLICATION, RESERVED_SCHEMA_TABLES, USER_TABLES_SQL, WITHOUT_KEY } from "../replication/publication.js";
import { TRUNCATE_TRIGGER } from "../replication/truncate.js";
import { rowsOf } from "../session.js";
import type { Problem } from "./problem.js";

interface CatalogCheck extends Pick<Problem, "kind" | "code" | "blocks" | "acceptable"> {
  /**
   * Returns the columns `what` and `next`, and optionally `object`. It must not read or plan a user's table. A statement
   * in `next` names the source, and has its names quoted by PostgreSQL.
   */
  readonly sql: string;
}

const BY_ALL_COLUMNS = `
  select name, oid from (${USER_TABLES_SQL}) as t
   where relreplident = 'f' and not exists (select from pg_catalog.pg_index where indrelid = t.oid and indisprimary)`;
/**
 * A row without a key is found by comparing all its columns. An array, a domain or a composite type has the equality of
 * its parts. Any other type needs a default B-tree or hash operator class, of its own or by a binary cast. The catalogs
 * decide: to plan a query would evaluate the owner's index predicates and domain constraints.
 */
const INCOMPARABLE = `
  with recursive part(name, attname, declared, type) as (
    select b.name, attname, atttypid, atttypid
      from (select name, oid from (${WITHOUT_KEY}) as b union ${BY_ALL_COLUMNS}) as b
      join pg_catalog.pg_attribute on attrelid = b.oid and attnum > 0 and not attisdropped
    union
    select name, part.attname, declared, inside.type from part join pg_catalog.pg_type t on t.oid = part.type, lateral (
      select t.typbasetype where t.typtype = 'd'
      union all select t.typelem where t.typtype = 'b' and t.typsubscript = 'pg_catalog.array_subscript_handler'::pg_catalog.regproc
      union all select atttypid from pg_catalog.pg_attribute where attrelid = t.typrelid and attnum > 0 and not attisdropped) as inside(type))
  select distinct name as object, 'give the table a primary key' as next,
         pg_catalog.format('table %s has no primary key, and its column %I has type %s, which has no equality operator: an update or delete would stop replication',
           name, attname, pg_catalog.format_type(declared, null)) as what
    from part join pg_catalog.pg_type t on t.oid = part.type
   where t.typtype = 'b' and t.typsubscript <> 'pg_catalog.array_subscript_handler'::pg_catalog.regproc and not exists (
     select from pg_catalog.pg_opclass join pg_catalog.pg_am m on m.oid = opcmethod and amname in ('btree', 'hash')
      where opcdefault and (opcintype = t.oid or exists (
        select from pg_catalog.pg_cast where castsource = t.oid and casttarget = opcintype and castmethod = 'b' and castcontext = 'i')))`;
/** Functions whose body is text, and is resolved by the caller's search_path. */
const PATH_DEPENDENT = `
  select p.oid, pronamespace from pg_catalog.pg_proc p join pg_catalog.pg_language l on l.oid = prolang and lanname not in ('c', 'internal')
   where p.oid >= 16384 and prosqlbody is null and not coalesce(proconfig::text ~ 'search_path', false)`;
const SET_SEARCH_PATH =
  "pg_catalog.format('on the source, run: alter function %s set search_path = %s, pg_temp;', p.oid::pg_catalog.regprocedure, p.pronamespace::pg_catalog.regnamespace)";
const LARGE_OBJECTS_MAX = 100 * 1024 ** 2;

const CATALOG_CHECKS: readonly CatalogCheck[] = [
  // Harmless for a table that only gets inserts.
  { kind: "stop", code: "incomparable_column", blocks: "copy", acceptable: true, sql: INCOMPARABLE },
  {
    kind: "stop",
    code: "reserved_schema",
    sql: `select pg_catalog.format('%s is in schema quorate, which is reserved and is not migrated', name) as what,
                 'on the source, run: alter schema quorate rename to quorate_renamed;' as next from (${RESERVED_SCHEMA_TABLES}) as t`,
  },
  {
    kind: "stop",
    code: "schema_name_taken",
    blocks: "copy",
    sql: `select pg_catalog.format('schema quorate_move belongs to %I, and the migration needs that name', rolname) as what,
                 'run the migration as that role, or on the source, run: alter schema quorate_move rename to quorate_move_renamed;' as next
            from pg_catalog.pg_namespace join pg_catalog.pg_roles r on r.oid = nspowner
           where nspname = 'quorate_move' and not rolsuper and rolname <> current_user`,
  },
  {
    kind: "stop",
    code: "not_owner",
    blocks: "copy",
    sql: `select pg_catalog.format('this role cannot migrate objects that %I owns', r.rolname) as what,
                 pg_catalog.format('on the source, run: grant %I to %I;', r.rolname, current_user) as next
            from pg_catalog.pg_roles r
           where not pg_catalog.pg_has_role(r.oid, 'usage') and r.oid in (
             select datdba from pg_catalog.pg_database where datname = pg_catalog.current_database()
             union select relowner from (${USER_TABLES_SQL}) as t)`,
  },
  {
    kind: "stop",
    code: "row_security",
    sql: `select pg_catalog.format('row security hides rows of %s from this role, and the copy would lack them', name) as what,
                 pg_catalog.format('on the source, run either of: alter role %I bypassrls; alter table %s no force row level security;', current_user, name) as next
            from (${USER_TABLES_SQL}) as t where relkind = 'r' and pg_catalog.row_security_active(oid)`,
  },
  {
    kind: "stop",
    code: "generated_identity",
    sql: `select pg_catalog.format('rows of %s are identified by the generated column %I: PostgreSQL 18 rejects their updates during a migration', name, attname) as what,
                 'give the table a primary key without that column, and replica identity default' as next
            from (${USER_TABLES_SQL}) as t join pg_catalog.pg_attribute on attrelid = t.oid and attgenerated <> '' and not attisdropped
           where relkind = 'r' and relpersistence = 'p' and not exists (
             select from pg_catalog.pg_index where indrelid = t.oid and attnum <> all(indkey)
                and (indisreplident or indisprimary and indimmediate and relreplident = 'd'))`,
  },
  {
    kind: "stop",
    code: "publication_all_tables",
    blocks: "copy",
    acceptable: true,
    sql: `select pg_catalog.format('the publication %I is for all tables, including those in schema quorate_move: a subscriber that lacks them would stop', pubname) as what,
                 pubname::text as object,
                 'publish tables or schemas by name, unless its consumers accept any table' as next
            from pg_catalog.pg_publication where puballtables`,
  },
  {
    kind: "note",
    code: "publication_not_migrated",
    sql: `select pg_catalog.format('publication %I is not migrated', pubname) as what, 'create it on the target after the cutover' as next
            from pg_catalog.pg_publication where pubname <> '${PUBLICATION}'`,
  },
  {
    kind: "stop",
    code: "replica_trigger",
    sql: `select pg_catalog.format('trigger %I on %s also fires for replicated rows, so it would run again on the target', tgname, t.name) as what,
                 pg_catalog.format('until the migration has ended, on the source, run: alter table %s enable trigger %I;', t.name, tgname) as next
            from pg_catalog.pg_trigger g join (${USER_TABLES_SQL}) as t on t.oid = g.tgrelid
           where g.tgenabled in ('A', 'R') and tgname <> '${TRUNCATE_TRIGGER}' and not g.tgisinternal`,
  },
  {
    kind: "stop",
    code: "replica_event_trigger",
    acceptable: true,
    sql: `select pg_catalog.format('event trigger %I is enabled %s, so it fires for the migration''s own DDL: rows that it writes would exist on one cluster only',
                   evtname, case evtenabled when 'A' then 'always' else 'replica' end) as what, evtname::text as object,
                 pg_catalog.format('until the migration has ended, on the source, run: alter event trigger %I %s;', evtname,
                   case evtenabled when 'A' then 'enable' else 'disable' end) as next
            from pg_catalog.pg_event_trigger join pg_catalog.pg_proc p on p.oid = evtfoid
           where evtenabled in ('A', 'R') and pronamespace::pg_catalog.regnamespace::text <> 'quorate_move'`,
  },
  {
    kind: "stop",
    code: "sequences_unreadable",
    blocks: "cutover",
    sql: `select pg_catalog.format('this role cannot read sequence %s, whose value the cutover copies', name) as what, name as object,
                 pg_catalog.format('on the source, run: grant select on sequence %s to %I;', name, current_user) as next
            from (${USER_TABLES_SQL}) as t where case when relkind = 'S' then not pg_catalog.has_sequence_privilege(oid, 'select') end`,
  },
  {
    kind: "stop",
    code: "constraint_not_valid",
    blocks: "copy",
    acceptable: true,
    sql: `select pg_catalog.format('%s is not valid: a row that violates it would stop the copy', pg_catalog.pg_describe_object(tableoid, oid, 0)) as what,
                 'validate the constraint, or drop it until the migration has ended' as next
            from pg_catalog.pg_constraint
           where not convalidated and contype <> 'f' and coninhcount = 0 and (contypid <> 0 or conrelid in (select oid from (${USER_TABLES_SQL}) as t))`,
  },
  {
    kind: "stop",
    code: "function_search_path",
    blocks: "copy",
    acceptable: true,
    sql: `select distinct pg_catalog.format('%s uses the function %s, which may depend on search_path. Replication workers run with an empty search_path',
                   pg_catalog.pg_describe_object(d.classid, d.objid, d.objsubid), p.oid::pg_catalog.regprocedure) as what,
                 ${SET_SEARCH_PATH} as next
            from pg_catalog.pg_depend d
            join (${PATH_DEPENDENT}) as p on d.refclassid = 'pg_catalog.pg_proc'::pg_catalog.regclass and d.refobjid = p.oid
           where (d.classid = 'pg_catalog.pg_class'::pg_catalog.regclass and exists (select from (${USER_TABLES_SQL}) as t where t.oid = d.objid and t.relkind = 'i')
               or d.classid = 'pg_catalog.pg_constraint'::pg_catalog.regclass
               or d.classid = 'pg_catalog.pg_attrdef'::pg_catalog.regclass and d.objid in (
                 select e.oid from pg_catalog.pg_attrdef e join pg_catalog.pg_attribute on attrelid = adrelid and attnum = adnum where attgenerated <> ''))`,
  },
  {
    kind: "stop",
    code: "prepared_transactions",
    blocks: "cutover",
    sql: `select pg_catalog.count(*) || ' prepared transactions are open, and the cutover cannot end them' as what,
                 'let their transaction manager finish them on the source; pg_prepared_xacts lists them' as next
            from pg_catalog.pg_prepared_xacts where database = pg_catalog.current_database() having pg_catalog.count(*) > 0`,
  },
  {
    kind: "stop",
    code: "large_objects_size",
    blocks: "cutover",
    acceptable: true,
    sql: `select 'large objects of ' || pg_catalog.pg_size_pretty(pg_catalog.sum(pg_catalog.octet_length(data))) || ' are scanned for changes during the write pause' as what,
                 'keep them in a bytea column, or migrate this database by pg_dump' as next
            from pg_catalog.pg_largeobject having pg_catalog.sum(pg_catalog.octet_length(data)) > ${LARGE_OBJECTS_MAX}`,
  },
  {
    kind: "note",
    code: "large_objects",
    sql: `select pg_catalog.count(*) || ' large objects are not replicated: migrate start and migrate switch copy them, and the write pause copies '
                   || case when pg_catalog.has_table_privilege('pg_catalog.pg_largeobject', 'select') then 'those that changed last'
                           else 'those that changed last, for which a role that is no superuser has to read all of them' end as what,
                 'cut over when few large objects are written' as next
            from pg_catalog.pg_largeobject_metadata having pg_catalog.count(*) > 0`,
  },
  {
    kind: "stop",
    code: "incoming_subscription",
    blocks: "cutover",
    sql: `select pg_catalog.format('subscription %I writes to this database: its changes would no longer arrive after the cutover', subname) as what,
                 subname::text as object,
                 'just before the cutover, disable it, set slot_name = none and drop it; afterwards create it on the target with the same slot and copy_data = false' as next
            from pg_catalog.pg_subscription
           where subdbid = (select oid from pg_catalog.pg_database where datname = pg_catalog.current_database()) and subname !~ '^quorate_move_'`,
  },
  {
    kind: "note",
    code: "materialized_view_search_path",
    sql: `select distinct t.name as object,
                 pg_catalog.format('materialized view %s uses the function %s, which may depend on search_path. PostgreSQL 17 and later refresh it with only pg_catalog in the path, and the cutover is refused if that fails',
                   t.name, p.oid::pg_catalog.regprocedure) as what, ${SET_SEARCH_PATH} as next
            from (${USER_TABLES_SQL}) as t join pg_catalog.pg_rewrite r on r.ev_class = t.oid and t.relkind = 'm' and t.relispopulated
            join pg_catalog.pg_depend d on d.classid = r.tableoid and d.objid = r.oid
            join (${PATH_DEPENDENT}) as p on d.refclassid = 'pg_catalog.pg_proc'::pg_catalog.regclass and d.refobjid = p.oid`,
  },
  {
    kind: "note",
    code: "no_primary_key",
    sql: `select pg_catalog.format('table %s (%s) has no primary key: each update and delete scans the whole table on the target', name,
                   pg_catalog.pg_size_pretty(pg_catalog.pg_total_relation_size(oid))) as what,
                 'give it a primary key, if it is large and changes often' as next
            from (${WITHOUT_KEY}) as b`,
  },
  {
    kind: "note",
    code: "unlogged_table",
    sql: `select pg_catalog.format('unlogged table %s is empty on the target', name) as what, 'fill it on the target after the cutover' as next
            from (${USER_TABLES_SQL}) as t where relkind = 'r' and relpersistence = 'u'`,
  },
  {
    kind: "note",
    code: "role_read_only_setting",
    sql: `select pg_catalog.format('%s has the role setting default_transaction_read_only, which overrides that of the database', coalesce(r.rolname, 'a role')) as what,
                 'give this role only the address of the serving cluster: target_session_attrs=read-write may choose the other one, which rejects its writes' as next
            from pg_catalog.pg_db_role_setting s join pg_catalog.pg_roles r on r.oid = s.setrole, unnest(s.setconfig) as each
           where each like 'default_transaction_read_only=%'`,
  },
  {
    kind: "note",
    code: "slot_not_migrated",
    sql: `select pg_catalog.format('replication slot %I is not migrated: its consumer loses its position', slot_name) as what, 'create the slot on the target after the cutover' as next
            from pg_catalog.pg_replication_slots
           where slot_type = 'logical' and database = pg_catalog.current_database() and slot_name !~ '^quorate_move_'`,
  },
  {
    kind: "note",
    code: "extension_table",
    sql: `select pg_catalog.format('rows that an application changes in %s, a table of the extension %I, are not migrated', c.oid::pg_catalog.regclass, e.extname) as what,
                 'copy them yourself, if there are any' as next
            from pg_catalog.pg_class c join pg_catalog.pg_depend d on d.classid = 'pg_catalog.pg_class'::pg_catalog.regclass and d.objid = c.oid and d.deptype = 'e'
            join pg_catalog.pg_extension e on e.oid = d.refobjid where c.relkind = 'r' and pg_catalog.pg_relation_size(c.oid) > 0`,
  },
];

const INSUFFICIENT_PRIVILEGE = "42501";

export async function problemsIn(
  client: Client,
  database: string,
  filter: (check: CatalogCheck) => boolean,
): Promise<readonly Problem[]> {
  const problems: Problem[] = [];
  for (const { sql, ...check } of CATALOG_CHECKS.filter(filter))
    try {
      for (const { what, next, object } of await rowsOf(client, sql))
        problems.push({
          ...check,
          database,
          ...(object == null ? {} : { object }),
          what: what ?? "",
          next: next ?? "",
        });
    } catch (error) {
      // Only a superuser can read pg_largeobject.
      if (!hasCode(error, INSUFFICIENT_PRIVILEGE)) throw error;
      const what = `could not check for ${check.code}: ${connectionErrorMessage(error)}`;
      problems.push({
        kind: "note",
        code: "not_visible",
        database,
        what,
        next: "connect as a superuser, if there is one",
      });
    }
  return problems;
}
