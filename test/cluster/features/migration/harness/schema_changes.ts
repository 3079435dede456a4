/** Schema changes that applications make during a migration. Each case has its own schema, set up by `INITIAL_SCHEMA`. */

export interface SchemaChange {
  readonly before?: string;
  /** Each step is one transaction. */
  readonly steps: readonly string[];
  /** The final name of table `t`. Set if the table need not be copied again when the source has an event trigger. */
  readonly keeps?: string;
}

export const INITIAL_SCHEMA = `
  create table t (id serial primary key, a int, b int, s varchar(3));
  insert into t (a, b, s) values (1, 2, 'one'), (3, 4, 'two')`;

const WRITE = "insert into t values (default, 5, 6)";
const PARTITIONS = `
  create table p (id int primary key, a int) partition by range (id); create index on p (a);
  create table p1 partition of p for values from (0) to (10); create table p2 partition of p for values from (10) to (20);
  insert into p values (1, 1), (11, 11)`;
const SWAP_TABLES = "alter table t rename to x; alter table u rename to t; alter table x rename to u";
const SWAP_COLUMNS = "alter table t rename a to x; alter table t rename b to a; alter table t rename x to b";
const SECOND_TABLE = "create table u (like t including all)";
const MOOD = "create type mood as enum ('sad', 'glad'); alter table t add m mood default 'sad'";

export const SCHEMA_CHANGES: Readonly<Record<string, SchemaChange>> = {
  untouched: { steps: [WRITE, "truncate t", WRITE], keeps: "t" },
  default_of_the_moment: { steps: ["alter table t add at timestamptz default now()", WRITE], keeps: "t" },
  default_dropped_as_by_django: {
    steps: ["alter table t add c text[] not null default '{\"it''s\", b}'; alter table t alter c drop default"],
    keeps: "t",
  },
  filled_then_required: {
    steps: [
      "alter table t add c int",
      WRITE,
      "update t set c = a",
      "alter table t alter c set not null, add check (s in ('one', 'two'))",
    ],
    keeps: "t",
  },
  volatile_default: {
    steps: ["alter table t add u uuid not null default gen_random_uuid()", WRITE, "alter table t alter u drop default"],
  },
  same_type_other_values: { steps: ["alter table t alter a type int using a * 100", WRITE] },
  twice_in_a_transaction: {
    steps: ["alter table t add c int default 1; alter table t alter c type int using c * 100"],
  },
  wider: { steps: ["alter table t alter s type text", "update t set s = 'longer now'"], keeps: "t" },
  wider_with_keys_and_views: {
    before:
      "create table u (id int primary key references t); insert into u values (1); create view v as select a from t",
    steps: ["alter table t alter id type bigint", "insert into t values (1e12)"],
  },
  column_again: {
    steps: [WRITE, "alter table t drop a, add a text default 'x'", "update t set a = 'y' where id = 1"],
    keeps: "t",
  },
  columns_swapped: { steps: [WRITE, SWAP_COLUMNS, WRITE], keeps: "t" },
  columns_swapped_and_back: { steps: [SWAP_COLUMNS, WRITE, SWAP_COLUMNS], keeps: "t" },
  tables_swapped: { before: SECOND_TABLE, steps: [WRITE, SWAP_TABLES, WRITE], keeps: "u" },
  tables_swapped_and_back: { before: SECOND_TABLE, steps: [SWAP_TABLES, WRITE, SWAP_TABLES], keeps: "t" },
  table_again: { steps: [WRITE, "drop table t", INITIAL_SCHEMA, "update t set a = 9"] },
  table_dropped: { steps: [WRITE, "drop table t"] },
  table_replaced: {
    steps: [
      "create table u as select * from t",
      "alter table t rename to old; alter table u rename to t",
      "update t set a = 0",
    ],
    keeps: "old",
  },
  odd_names: {
    steps: [
      'alter table t rename to "T; ""é"" %s"',
      'alter table "T; ""é"" %s" add "a\'b" int',
      'update "T; ""é"" %s" set a = 7',
    ],
    keeps: '"T; ""é"" %s"',
  },
  in_a_block: { steps: [`do $$ begin ${WRITE}; alter table t add c int default 7; ${WRITE}; end $$`], keeps: "t" },
  rules_dropped: {
    before: "alter table t alter s set not null, add constraint small check (a < 4); create unique index once on t (b)",
    steps: ["alter table t alter s drop not null, drop constraint small", "drop index once", WRITE, WRITE],
    keeps: "t",
  },
  other_key: { steps: ["alter table t drop constraint t_pkey, add primary key (a)", "update t set id = 1"] },
  computed: {
    steps: [
      "alter table t add c int generated always as (a + b) stored, add n int generated always as identity",
      WRITE,
    ],
  },
  new_enum: {
    steps: [MOOD, "alter type mood add value 'calm' before 'glad'", "update t set m = 'calm' where id = 1"],
    keeps: "t",
  },
  label_renamed: { before: MOOD, steps: [WRITE, "alter type mood rename value 'sad' to 'blue'", WRITE], keeps: "t" },
  new_domain: { steps: ["create domain price as int default 5 check (value > 0)", "alter table t add p price", WRITE] },
  partitions: {
    before: PARTITIONS,
    steps: [
      "alter table p add c int not null default 3",
      "create table p3 partition of p for values from (20) to (30); alter index p3_pkey rename to third",
      "alter table p detach partition p1",
      "insert into p values (12), (22); insert into p1 values (99)",
    ],
  },
  partitions_rewritten: {
    before: PARTITIONS,
    steps: ["alter table p alter a type text using 'n' || a", "insert into p values (2, 'x')"],
  },
  partitions_dropped: { before: PARTITIONS, steps: ["insert into p values (2)", "drop table p"] },
  children: {
    before: "create table u (own int) inherits (t); insert into u (a) values (8)",
    steps: ["alter table t add c int default 2", "alter table t rename a to z", "update t set b = 0"],
    keeps: "t",
  },
  loaded_without_its_key: {
    before: "create table u (id int primary key references t)",
    steps: [
      "alter table u drop constraint u_id_fkey",
      "truncate t",
      WRITE,
      "alter table u add foreign key (id) references t",
    ],
    keeps: "t",
  },
  name_of_a_view: {
    before: "create materialized view v as select 1",
    steps: ["drop materialized view v; alter table t rename to v"],
  },
  attribute_again: {
    before: "create type pair as (x int, y int); alter table t add p pair[]; update t set p = array[(1, 2)::pair]",
    steps: ["alter type pair drop attribute y", "alter type pair add attribute y int"],
  },
  logged: { before: "alter table t set unlogged", steps: ["alter table t set logged", WRITE] },
  all_else: {
    before: `
      create function f() returns int language sql as 'select 1'; create view v as select a, f() from t; grant all on t to guest;
      comment on table t is 'goes'; create index gone on t (a); create sequence n;
      create trigger g before update on t for each row execute function suppress_redundant_updates_trigger()`,
    steps: [
      "create or replace function f() returns int language sql as 'select 2'; revoke all on function f from public",
      "alter view v set (security_invoker); revoke delete on t from guest; grant select (a) on v to public",
      "comment on table t is null; comment on column t.a is 'comes'; drop index gone; create index on t (b) where a > 0",
      "alter table t disable trigger g, enable row level security, set (fillfactor = 70), alter a set default f()",
      "create policy own on t to guest using (a > 0); create statistics together on a, b from t; alter sequence n increment 5",
      "create type pair as (a int, b int); create materialized view m as select count(*) from t; create extension pg_trgm",
      "alter default privileges in schema all_else grant select on tables to guest",
    ],
    keeps: "t",
  },
};

/** Rows arrive under names that polling never observes. Without an event trigger, the whole copy must be restarted. */
export const CHANGES_NEEDING_EVENT_TRIGGER: Readonly<Record<string, SchemaChange>> = {
  column_for_a_while: {
    steps: [
      "alter table t add c bigint",
      "update t set c = a",
      "alter table t drop a; alter table t rename c to a",
      WRITE.replace("6", "'x'"),
    ],
    keeps: "t",
  },
  renamed_twice: {
    steps: [
      "alter table t rename to u",
      "update u set a = 0",
      "alter table u rename to w; alter table w owner to guest",
    ],
    keeps: "w",
  },
  schema_renamed: {
    steps: ["alter schema schema_renamed rename to other", "update other.t set a = 0"],
    keeps: "other.t",
  },
};
