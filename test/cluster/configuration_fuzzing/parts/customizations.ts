import type { Rng } from "../../../simulation/world/prng.js";
import { literal, type Names, type Part, quoted, type Statement, tableOf } from "../part.js";

type After = (names: Names) => readonly Statement[];

const inPostgres =
  (...all: readonly string[]): After =>
  () =>
    all.map((sql) => ({ sql, database: "postgres" }));
const inShop =
  (...all: readonly string[]): After =>
  () =>
    all.map((sql) => ({ sql }));

const TRIGGER = (body: string) =>
  `create function public.on_ddl() returns event_trigger language plpgsql as $$ begin ${body}; end $$`;
const REJECT_DDL = TRIGGER(
  "if current_setting('app.migration', true) is distinct from 'on' then raise 'no DDL outside of a migration'; end if",
);
const CREATE_DDL_LOG =
  "create table public.ddl_log (at timestamptz default now(), who text default current_user, tag text)";
const LOG_DDL = TRIGGER("insert into public.ddl_log (tag) values (tg_tag)");

/** Valid customizations of databases and roles that administrators and migrations make in practice. */
const CUSTOMIZATIONS: Readonly<Record<string, After>> = {
  "an event trigger rejects DDL in postgres": inPostgres(
    REJECT_DDL,
    "create event trigger guard on ddl_command_start execute function public.on_ddl()",
  ),
  "an event trigger that is always enabled rejects DDL in postgres": inPostgres(
    REJECT_DDL,
    "create event trigger guard on ddl_command_start execute function public.on_ddl()",
    "alter event trigger guard enable always",
  ),
  "an event trigger logs all DDL in postgres": inPostgres(
    CREATE_DDL_LOG,
    LOG_DDL,
    "create event trigger noted on ddl_command_end execute function public.on_ddl()",
  ),
  "an event trigger rejects DDL in the application's database": inShop(
    REJECT_DDL,
    "create event trigger guard on ddl_command_start execute function public.on_ddl()",
  ),
  "all tables in postgres are published": inPostgres("create publication everything for all tables"),
  "all tables of the application are published": inShop("create publication everything for all tables"),
  "only superusers may connect to postgres": inPostgres("revoke connect on database postgres from public"),
  "postgres has a connection limit of 0": inPostgres("alter database postgres connection limit 0"),
  "schema public is dropped in postgres": inPostgres("drop schema public cascade"),
  "the application's database has no schema public": ({ schema }) =>
    schema === "public" ? [] : [{ sql: "drop schema public cascade" }],
  "functions require an explicit grant": inPostgres(
    "revoke execute on function pg_read_file(text) from public",
    "alter default privileges revoke execute on functions from public",
  ),
  "new tables grant nothing to public": inPostgres("alter default privileges revoke all on tables from public"),
  "template1 is dropped": inPostgres("alter database template1 is_template false", "drop database template1"),
  "the superuser's password has expired": inPostgres("alter role postgres valid until '2020-01-01'"),
  "the superuser has NOREPLICATION": inPostgres("alter role postgres noreplication"),
  "the superuser has a connection limit of 1": inPostgres("alter role postgres connection limit 1"),
  "the superuser's sessions switch to another role": inPostgres(
    "create role dba nologin",
    "grant dba to postgres",
    "alter role postgres set role dba",
  ),
  "prepared transactions are enabled": ({ role }) => [
    { sql: "alter system set max_prepared_transactions = 10" },
    { sql: `comment on role ${quoted(role)} is 'prepares its transactions'` },
  ],
  "the application's table has a trigger that always fires": (names) => [
    { sql: "create function public.touched() returns trigger language plpgsql as $$ begin return new; end $$" },
    { sql: `create trigger touched before insert on ${tableOf(names)} for each row execute function public.touched()` },
    { sql: `alter table ${tableOf(names)} enable always trigger touched` },
  ],
  "the application's table has row security": (names) => [
    { sql: `alter table ${tableOf(names)} enable row level security` },
    { sql: `create policy everybody on ${tableOf(names)} using (true)` },
  ],
  "the application's table has a generated column": (names) => [
    { sql: `alter table ${tableOf(names)} add total bigint generated always as (n * 2) stored` },
  ],
  "the application's table has dropped and added columns": (names) => [
    { sql: `alter table ${tableOf(names)} add gone text default 'x'` },
    { sql: `alter table ${tableOf(names)} drop gone, add "Größe, in cm" numeric(5, 2) default 1.50` },
  ],
  "the application's table has no primary key": (names) => [
    {
      sql: `do $$ begin execute (select format('alter table %s drop constraint %I', conrelid::regclass, conname)
      from pg_constraint where conrelid = ${literal(tableOf(names))}::regclass and contype = 'p'); end $$`,
    },
  ],
  "the application's table is partitioned": (names) => [
    { sql: `drop table ${tableOf(names)}` },
    { sql: `create table ${tableOf(names)} (n bigint primary key) partition by hash (n)` },
    ...[0, 1].map((rest) => ({
      sql: `create table ${quoted(names.schema)}."part ${rest}" partition of ${tableOf(names)}
        for values with (modulus 2, remainder ${rest})`,
    })),
    { sql: `grant select, insert on ${tableOf(names)} to ${quoted(names.role)}` },
  ],
  "the database postgres is dropped": inShop("drop database postgres"),
  "the database postgres is renamed": inShop('alter database postgres rename to "Old & gone"'),
  "the database postgres allows no connections": inShop("alter database postgres allow_connections false"),
  "there are many databases": inPostgres(...Array.from({ length: 12 }, (_, i) => `create database "customer ${i}"`)),
  "a database allows no connections": inPostgres(
    "create database closed",
    "alter database closed allow_connections false",
  ),
  "a role is called quorate": inPostgres("create role quorate login", "create role quorate_app login"),
  "objects in schema public shadow catalog names": inPostgres(
    "create view public.pg_stat_activity as select 1 as pid",
    "create function public.now() returns text language sql as $$ select 'never' $$",
  ),
  "postgres terminates idle sessions after five seconds": inPostgres(
    "alter database postgres set idle_session_timeout = '5s'",
    "alter database postgres set idle_in_transaction_session_timeout = '5s'",
  ),
  "the superuser has an MD5 password": inPostgres("alter role postgres password 'md53175bce1d3201d16594cebf9d7eb3f9d'"),
};

export function drawCustomizations(rng: Rng, count: number): readonly Part[] {
  const drawn = new Set(Array.from({ length: count }, () => rng.pick(Object.keys(CUSTOMIZATIONS))));
  return [...drawn].map((what) => ({
    description: what,
    after: CUSTOMIZATIONS[what] ?? (() => []),
    problemKeywords: problemKeywordsOf(what),
  }));
}

/** The strings by which a reported problem may refer to the customization. */
function problemKeywordsOf(what: string): readonly string[] {
  if (what.startsWith("the database postgres")) return ["database postgres"];
  return what.startsWith("an event trigger") ? ["event trigger", "no DDL outside"] : [];
}
