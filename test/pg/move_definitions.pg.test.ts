import { describe, expect, test } from "vitest";
import { connect, hangUp } from "../../src/demo/client.js";
import { HOST } from "../../src/demo/plan.js";
import { finish } from "../../src/migration/finish.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { MigrationPair } from "./cluster/migration_pair.js";
import { BEGINNING, MIGRATIONS, type Migration, NEED_A_TRIGGER } from "./cluster/migrations.js";
import { HAS_DUMP } from "./cluster/moving.js";
import { waitFor } from "./cluster/waiting.js";

type Migrations = readonly (readonly [schema: string, Migration])[];

const ALL: Migrations = Object.entries({ ...MIGRATIONS, ...NEED_A_TRIGGER });

async function prepare(sides: MigrationPair, migrations: Migrations): Promise<void> {
  await sides.run("create table last (n int primary key)");
  for (const [schema, { before = "" }] of migrations)
    await sides.run(`create schema ${schema}; set search_path = ${schema}; ${BEGINNING}; ${before}`);
}

async function migrate(sides: MigrationPair, migrations: Migrations): Promise<void> {
  for (const [schema, { steps }] of migrations)
    await sides.run(...steps.map((sql) => `set search_path = ${schema}; ${sql}`));
  await sides.run("insert into last values (1)");
}

/** The new side is as a dump and a restore would have made it, and nothing of the move is left. */
async function endsEqual(sides: MigrationPair): Promise<void> {
  await sides.switch();
  // A superuser of the service clears the old side, which has to be compared.
  await finish(sides.to, { ...sides.from, uri: sides.source.uri });
  expect(await sides.rowsOf(sides.target)).toEqual(await sides.rowsOf(sides.source));
  const definitions = sides.definitionsOf(sides.target);
  const unnamed = (script: string) => script.replaceAll(/CONSTRAINT \S+ NOT NULL/g, "NOT NULL");
  expect(unnamed(definitions)).toBe(unnamed(await sides.restoredDefinitions()));
  expect(definitions).not.toMatch(/quorate|REPLICA IDENTITY/);
  for (const side of [sides.source, sides.target])
    expect(await side.ask("select count(*) from pg_replication_slots")).toBe("0");
}

describe.skipIf(!HAS_DUMP)("definitions that change during a move", () => {
  test("never stop the rows, and cost a second copy only of tables whose rows they change", async () => {
    const sides = await MigrationPair.begin();
    await prepare(sides, ALL);
    await sides.follow();
    const copies = async (name: (keeps: string) => string) => {
      const oids: string[] = [];
      for (const [schema, { keeps }] of ALL)
        if (keeps !== undefined)
          oids.push(
            `${schema} ${await sides.target.ask(`set search_path = ${schema}; select '${name(keeps)}'::regclass::oid`, "shop")}`,
          );
      return oids;
    };
    const before = await copies(() => "t");
    await migrate(sides, ALL);
    const errors = () => sides.target.ask("select apply_error_count from pg_stat_subscription_stats");
    const hasLast = async () => (await sides.target.ask("select n from last", "shop")) === "1";
    await waitFor("the last row, or an error", HEAL_MS, async () => (await hasLast()) || (await errors()) !== "0");
    expect(await errors()).toBe("0");
    await expect(sides.switch()).rejects.toThrow(/next: quorate move start brings/);
    await sides.follow();
    expect(await copies((keeps) => keeps)).toEqual(before);
    await endsEqual(sides);
  });

  test("arrive also if they change during the first copy, and a start dies halfway", async () => {
    const sides = await MigrationPair.begin();
    await prepare(sides, ALL);
    await sides.start();
    await migrate(sides, ALL);
    const say = (line: string) => {
      if (line.includes("creating table t in")) throw new Error("dies");
    };
    await expect(sides.start({ report: say })).rejects.toThrow("dies");
    await expect(sides.switch()).rejects.toThrow(/next: quorate move start brings/);
    await sides.follow();
    await endsEqual(sides);
  });

  test("of one table do not stop for good the long first copy of another one", async () => {
    const sides = await MigrationPair.begin();
    const { target: fresh } = sides;
    await fresh.ask("create role gate");
    await sides.run(
      BEGINNING,
      `create function passes() returns boolean language plpgsql as $$ begin
         while exists (select from pg_roles where rolname = 'gate') loop perform pg_sleep(0.05); end loop; return true; end $$`,
      "create table large (n int primary key check (passes())); insert into large values (1)",
    );
    await sides.start();
    const until = (sql: string) => waitFor(sql, HEAL_MS, async () => (await fresh.ask(sql, "shop")) !== null);
    await until("select 1 from pg_stat_activity where wait_event = 'PgSleep'");
    await sides.run("update t set a = 0", "alter table t rename to u");
    await until("select to_regclass('u')");
    await fresh.ask("drop role gate");
    await sides.follow();
    expect(sides.reported).toContain("shop: creating table large in public");
    await endsEqual(sides);
  });

  test("arrive from a service that allows no event trigger", async () => {
    const sides = await MigrationPair.begin("boss");
    await prepare(sides, Object.entries(MIGRATIONS));
    await sides.follow();
    await migrate(sides, Object.entries(MIGRATIONS));
    await sides.follow();
    await endsEqual(sides);
  });

  test("that stop the rows for good are answered by a refusal, and by a new copy", async () => {
    const sides = await MigrationPair.begin("boss");
    await sides.run(BEGINNING);
    await sides.follow();
    await sides.run("alter table t add c int", "update t set c = 1", "alter table t drop c");
    await expect(sides.start()).rejects.toThrow(/do not arrive.*--anew/);
    await sides.follow({ resync: true });
    await endsEqual(sides);
  });

  test("cost no table that the new side alone has", async () => {
    const sides = await MigrationPair.begin();
    await sides.run(BEGINNING);
    await sides.follow();
    await sides.target.ask(
      "begin read write; create schema mine; create table mine.notes as select 1 as n; commit",
      "shop",
    );
    await sides.run("create index on t (a)");
    await expect(sides.start()).rejects.toThrow(/the new side has rows in mine\.notes/);
    await sides.run("create schema mine; create table mine.notes (n int)");
    await expect(sides.start()).rejects.toThrow(/the new side has rows of its own in mine\.notes/);
    expect(await sides.target.ask("select n from mine.notes", "shop")).toBe("1");
  });

  test("are found also where no command names their table, or the new side has changed", async () => {
    const sides = await MigrationPair.begin();
    const times = (n: number) => `create or replace function f(int) returns int immutable return $1 * ${n}`;
    await sides.run(
      `${BEGINNING}; ${times(2)}; create domain small as int check (value < 5); create table u (n small primary key)`,
      "alter table t add g int generated always as (f(a)) stored, owner to guest; create unique index once on t (a)",
    );
    await sides.follow();
    for (const change of [
      () => sides.run("alter role guest rename to host"),
      () => sides.run("grant execute on function pg_ls_waldir() to host"),
      () => sides.target.ask("begin read write; drop index once; commit", "shop"),
      () =>
        sides.run(
          times(3),
          "update t set a = -a",
          "alter domain small drop constraint small_check",
          "insert into u values (9)",
        ),
    ]) {
      await change();
      await expect(sides.switch()).rejects.toThrow(/next: quorate move start brings/);
      await sides.follow();
    }
    await endsEqual(sides);
  });

  test("are told by tables that an application can dump, and cannot write", async () => {
    const sides = await MigrationPair.begin();
    await sides.run(
      "alter default privileges grant all on tables to guest; grant pg_write_all_data to boss",
      BEGINNING,
    );
    await sides.follow();
    for (const side of [sides.source, sides.target]) {
      expect(sides.definitionsOf(side, "shop?user=guest")).toContain("public.t");
      const write = (role: string) =>
        side.ask("begin read write; update quorate_move.shapes set shape = null", "shop", role);
      await expect(write("guest")).rejects.toThrow(/permission denied/);
      await expect(write("boss")).rejects.toThrow(/violates check constraint/);
    }
  });

  test("on the new side are left behind only on purpose; temporary tables and upkeep are none", async () => {
    const sides = await MigrationPair.begin();
    await sides.run(BEGINNING);
    await sides.follow();
    const client = await connect({ host: HOST, port: sides.source.port, database: "shop", user: "guest" });
    await client.query("create temp table scratch (id serial primary key, n text check (n <> ''))");
    await sides.run("vacuum full analyze t", "reindex table t");
    await sides.switch().finally(() => hangUp(client));
    await sides.target.ask("create index on t (a); alter table t alter a type int using a * 100", "shop");
    await expect(sides.back()).rejects.toThrow(/index public\.t_a_idx.*--leave-definitions/);
    await sides.back({ ignoreSchemaChanges: true });
    await expect(sides.switch()).rejects.toThrow(/table public\.t/);
    await sides.follow();
    expect(await sides.rowsOf(sides.target)).toEqual(await sides.rowsOf(sides.source));
    await sides.run("alter table t rename a to z", "update t set b = z");
    await sides.follow();
    await endsEqual(sides);
  });
});

describe.skipIf(!HAS_DUMP)("a switch brings what Postgres does not replicate", () => {
  test("restarted sequences, large objects, the rows of views, roles and settings", async () => {
    const sides = await MigrationPair.begin();
    const { source: old, target: fresh } = sides;
    await sides.run(
      BEGINNING,
      "create materialized view m as select sum(a) from t; create materialized view k as table m",
      "select lo_from_bytea(7000, 'x'); grant select on large object 7000 to guest",
      "create role leaver login; grant pg_monitor to guest; alter database shop set work_mem = '5MB'",
    );
    await sides.follow();
    await sides.run(
      "select setval('t_id_seq', 500, false)",
      "drop role leaver; revoke pg_monitor from guest; alter role guest password 'new'",
      "alter database shop reset work_mem; alter database shop set search_path = app, public",
      "alter database shop connection limit 50",
    );
    await sides.switch();
    for (const sql of [
      "select string_agg(concat(rolname, rolpassword), ' ') from pg_authid where rolname in ('guest', 'leaver')",
      "select concat(pg_has_role('guest', 'pg_monitor', 'member'), current_setting('work_mem'), current_setting('search_path'))",
    ])
      expect(await fresh.ask(sql, "shop")).toBe(await old.ask(sql, "shop"));
    expect(await fresh.ask("select datconnlimit from pg_database where datname = 'shop'")).toBe("50");
    expect(await fresh.ask("select lo_get(7000)", "shop", "guest")).toBe("x");
    expect(await fresh.ask("select lo_unlink(7000); insert into t (a) values (10) returning id", "shop")).toBe("500");
    await sides.back();
    expect(await old.ask("select sum || ' ' || (select count(*) from pg_largeobject_metadata) from k", "shop")).toBe(
      "14 0",
    );
  });

  test.for([
    [false, "LATIN1"],
    [true, "UTF8"],
  ] as const)("the letters of a database in LATIN1; converted: %s", async ([convert, encoding]) => {
    const sides = await MigrationPair.begin(
      "postgres",
      "template template0 encoding 'LATIN1' locale_provider libc locale 'C'",
    );
    await sides.run("create table größen (name text primary key default 'café'); insert into größen values ('süß')");
    await sides.follow({ convert });
    await sides.switch();
    await sides.target.ask("insert into größen default values", "shop");
    await sides.back();
    expect(await sides.target.ask("show server_encoding", "shop")).toBe(encoding);
    for (const side of [sides.source, sides.target])
      expect(await side.ask("select string_agg(name, ' ' order by name) from größen", "shop")).toBe("café süß");
  });
});
