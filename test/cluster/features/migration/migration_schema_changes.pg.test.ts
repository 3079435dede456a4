import { describe, expect, test } from "vitest";
import { creatingText } from "../../../../src/features/migration/service/schema/synchronize.js";
import { migration } from "../../../../src/features/migration/service.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { waitFor } from "../../harness/waiting.js";
import { MigrationPair } from "./harness/migration_pair.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";
import {
  CHANGES_NEEDING_EVENT_TRIGGER,
  INITIAL_SCHEMA,
  SCHEMA_CHANGES,
  type SchemaChange,
} from "./harness/schema_changes.js";

type SchemaChanges = readonly (readonly [schema: string, SchemaChange])[];

const ALL: SchemaChanges = Object.entries({ ...SCHEMA_CHANGES, ...CHANGES_NEEDING_EVENT_TRIGGER });

const NEEDS_START = { code: expect.stringMatching(/^(new_tables|schema_changed)$/) };
const changed = (object: string) => ({ code: "schema_changed", reason: expect.stringContaining(object) });

async function prepare(pair: MigrationPair, changes: SchemaChanges): Promise<void> {
  await pair.run("create table last (n int primary key)");
  for (const [schema, { before = "" }] of changes)
    await pair.run(`create schema ${schema}; set search_path = ${schema}; ${INITIAL_SCHEMA}; ${before}`);
}

async function applyChanges(pair: MigrationPair, changes: SchemaChanges): Promise<void> {
  for (const [schema, { steps }] of changes)
    await pair.run(...steps.map((sql) => `set search_path = ${schema}; ${sql}`));
  await pair.run("insert into last values (1)");
}

/**
 * Cuts over and checks that the target equals a plain dump and restore of the source, with no migration objects left.
 */
async function finishAndCompare(pair: MigrationPair): Promise<void> {
  await pair.cutover();
  // Clean up the source as a superuser, so that it can be compared.
  await pair.source.query("reassign owned by boss to postgres", "quorate_move");
  expect(await migration.finish(pair.to, { ...pair.from, uri: pair.source.uri })).toMatchObject({ left: null });
  expect(await pair.rowsOf(pair.target)).toEqual(await pair.rowsOf(pair.source));
  const schemaDump = pair.dumpSchema(pair.target);
  const unnamed = (script: string) => script.replaceAll(/CONSTRAINT \S+ NOT NULL/g, "NOT NULL");
  expect(unnamed(schemaDump)).toBe(unnamed(await pair.restoredSchema()));
  expect(schemaDump).not.toMatch(/quorate|REPLICA IDENTITY/);
  for (const server of [pair.source, pair.target])
    expect(await server.query("select count(*) from pg_replication_slots")).toBe("0");
}

describe("schema changes during a migration", NEEDS_DUMP, () => {
  test("never stop replication, and only tables whose rows are rewritten are copied again", async () => {
    const pair = await MigrationPair.begin();
    await prepare(pair, ALL);
    await pair.startAndSync();
    const tableOids = async (name: (keeps: string) => string) => {
      const oids: string[] = [];
      for (const [schema, { keeps }] of ALL)
        if (keeps !== undefined)
          oids.push(
            `${schema} ${await pair.target.query(`set search_path = ${schema}; select '${name(keeps)}'::regclass::oid`, "shop")}`,
          );
      return oids;
    };
    const before = await tableOids(() => "t");
    await applyChanges(pair, ALL);
    const errors = () => pair.target.query("select apply_error_count from pg_stat_subscription_stats");
    const hasLast = async () => (await pair.target.query("select n from last", "shop")) === "1";
    await waitFor("the last row or an apply error", HEAL_MS, async () => (await hasLast()) || (await errors()) !== "0");
    expect(await errors()).toBe("0");
    await expect(pair.cutover()).rejects.toMatchObject(NEEDS_START);
    await pair.startAndSync();
    expect(await tableOids((keeps) => keeps)).toEqual(before);
    await finishAndCompare(pair);
  });

  test("are replicated if made during the initial copy, even when a start is interrupted", async () => {
    const pair = await MigrationPair.begin();
    await prepare(pair, ALL);
    await pair.start();
    await applyChanges(pair, ALL);
    const report = (line: string) => {
      if (line.includes(creatingText("table t "))) throw new Error("dies");
    };
    await expect(pair.start({ report })).rejects.toThrow("dies");
    await expect(pair.cutover()).rejects.toMatchObject(NEEDS_START);
    await pair.startAndSync();
    await finishAndCompare(pair);
  });

  test("to one table do not block the long initial copy of another", async () => {
    const pair = await MigrationPair.begin();
    const { target } = pair;
    await target.query("create role gate");
    await pair.run(
      INITIAL_SCHEMA,
      `create function passes() returns boolean language plpgsql set search_path = '' as $$ begin
         while exists (select from pg_roles where rolname = 'gate') loop perform pg_sleep(0.05); end loop; return true; end $$`,
      "create table large (n int primary key check (passes())); insert into large values (1)",
    );
    await pair.start();
    const until = (sql: string) => waitFor(sql, HEAL_MS, async () => (await target.query(sql, "shop")) !== null);
    await until("select 1 from pg_stat_activity where wait_event = 'PgSleep'");
    await pair.run("update t set a = 0", "alter table t rename to u");
    await until("select to_regclass('u')");
    await target.query("drop role gate");
    await pair.startAndSync();
    expect(pair.reported).toContainEqual(expect.stringContaining(creatingText("table large")));
    await finishAndCompare(pair);
  });

  test("are replicated from a managed service that allows no event trigger", async () => {
    const pair = await MigrationPair.begin("boss");
    await prepare(pair, Object.entries(SCHEMA_CHANGES));
    await pair.startAndSync();
    await applyChanges(pair, Object.entries(SCHEMA_CHANGES));
    await pair.startAndSync();
    await finishAndCompare(pair);
  });

  test("that stop replication are reported, and a resync repairs them", async () => {
    const pair = await MigrationPair.begin("boss");
    await pair.run(INITIAL_SCHEMA);
    await pair.startAndSync();
    await pair.run("alter table t add c int", "update t set c = 1", "alter table t drop c");
    await expect(pair.start()).rejects.toMatchObject({ code: "worker_failed" });
    await pair.startAndSync({ resync: true });
    await finishAndCompare(pair);
  });

  test("never drop a nonempty table that exists only on the target", async () => {
    const pair = await MigrationPair.begin();
    await pair.run(INITIAL_SCHEMA);
    await pair.startAndSync();
    await pair.target.query(
      "begin read write; create schema mine; create table mine.notes as select 1 as n; commit",
      "shop",
    );
    await pair.run("create index on t (a)");
    await expect(pair.start()).rejects.toMatchObject({ code: "target_only_table" });
    await pair.run("create schema mine; create table mine.notes (n int)");
    await expect(pair.start()).rejects.toThrow(/mine\.notes/);
    expect(await pair.target.query("select n from mine.notes", "shop")).toBe("1");
  });

  test("are detected even if no command names their table, or if the target was changed", async () => {
    const pair = await MigrationPair.begin();
    const times = (n: number) => `create or replace function f(int) returns int immutable return $1 * ${n}`;
    await pair.run(
      `${INITIAL_SCHEMA}; ${times(2)}; create domain small as int check (value < 5); create table u (n small primary key)`,
      "alter table t add g int generated always as (f(a)) stored, owner to guest; create unique index once on t (a)",
    );
    await pair.startAndSync();
    for (const change of [
      () => pair.run("alter role guest rename to host"),
      () => pair.run("grant execute on function pg_ls_waldir() to host"),
      () => pair.target.query("begin read write; drop index once; commit", "shop"),
      () =>
        pair.run(
          times(3),
          "update t set a = -a",
          "alter domain small drop constraint small_check",
          "insert into u values (9)",
        ),
    ]) {
      await change();
      await expect(pair.cutover()).rejects.toMatchObject(NEEDS_START);
      await pair.startAndSync();
    }
    await finishAndCompare(pair);
  });

  test("are captured in tables that an application can dump but not write", async () => {
    const pair = await MigrationPair.begin();
    await pair.run(
      "alter default privileges grant all on tables to guest; grant pg_write_all_data to boss",
      INITIAL_SCHEMA,
    );
    await pair.startAndSync();
    for (const server of [pair.source, pair.target]) {
      expect(pair.dumpSchema(server, "shop?user=guest")).toContain("public.t");
      const write = (role: string) =>
        server.query("begin read write; update quorate_move.shapes set shape = null", "shop", role);
      await expect(write("guest")).rejects.toMatchObject({ code: "42501" });
      await expect(write("boss")).rejects.toMatchObject({ code: "23514" });
    }
  });

  test("on the target are discarded only on request; temporary tables and maintenance are ignored", async () => {
    const pair = await MigrationPair.begin();
    await pair.run(INITIAL_SCHEMA);
    await pair.startAndSync();
    const client = await connect(
      { host: HOST, port: pair.source.port, database: "shop", user: "guest" },
      LONG_CONNECT_TIMEOUT_MS,
    );
    await client.query("create temp table scratch (id serial primary key, n text check (n <> ''))");
    await pair.run("vacuum full analyze t", "reindex table t");
    await pair.cutover().finally(() => disconnect(client));
    await pair.target.query("create index on t (a); alter table t alter a type int using a * 100", "shop");
    await expect(pair.rollBack()).rejects.toMatchObject(changed("index public.t_a_idx"));
    await pair.rollBack({ ignoreSchemaChanges: true });
    await expect(pair.cutover()).rejects.toMatchObject(changed("table public.t"));
    await pair.startAndSync();
    expect(await pair.rowsOf(pair.target)).toEqual(await pair.rowsOf(pair.source));
    await pair.run("alter table t rename a to z", "update t set b = z");
    await pair.startAndSync();
    await finishAndCompare(pair);
  });
});

describe("a cutover copies what PostgreSQL does not replicate", NEEDS_DUMP, () => {
  test("restarted sequences, large objects, materialized views, roles and settings", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(
      INITIAL_SCHEMA,
      "create materialized view m as select sum(a) from t; create materialized view k as table m",
      "select lo_from_bytea(7000, 'x'); grant select on large object 7000 to guest",
      "create role leaver login; grant pg_monitor to guest; alter database shop set work_mem = '5MB'",
    );
    await pair.startAndSync();
    await pair.run(
      "select setval('t_id_seq', 500, false)",
      "drop role leaver; revoke pg_monitor from guest; alter role guest password 'new'",
      "alter database shop reset work_mem; alter database shop set search_path = app, public",
      "alter database shop connection limit 50",
    );
    await pair.cutover();
    for (const sql of [
      "select string_agg(concat(rolname, rolpassword), ' ') from pg_authid where rolname in ('guest', 'leaver')",
      "select concat(pg_has_role('guest', 'pg_monitor', 'member'), current_setting('work_mem'), current_setting('search_path'))",
    ])
      expect(await target.query(sql, "shop")).toBe(await source.query(sql, "shop"));
    expect(await target.query("select datconnlimit from pg_database where datname = 'shop'")).toBe("50");
    expect(await target.query("select lo_get(7000)", "shop", "guest")).toBe("x");
    expect(await target.query("select lo_unlink(7000); insert into t (a) values (10) returning id", "shop")).toBe(
      "500",
    );
    await pair.rollBack();
    expect(
      await source.query("select sum || ' ' || (select count(*) from pg_largeobject_metadata) from k", "shop"),
    ).toBe("14 0");
  });

  test.for([
    [false, "LATIN1"],
    [true, "UTF8"],
  ] as const)("non-ASCII characters in a LATIN1 database (converted: %s)", async ([convert, encoding]) => {
    const pair = await MigrationPair.begin(
      "postgres",
      "template template0 encoding 'LATIN1' locale_provider libc locale 'C'",
    );
    await pair.run("create table größen (name text primary key default 'café'); insert into größen values ('süß')");
    await pair.startAndSync({ convert });
    await pair.cutover();
    await pair.target.query("insert into größen default values", "shop");
    await pair.rollBack();
    expect(await pair.target.query("show server_encoding", "shop")).toBe(encoding);
    for (const server of [pair.source, pair.target])
      expect(await server.query("select string_agg(name, ' ' order by name) from größen", "shop")).toBe("café süß");
  });
});
