/**
 * @module-tag gate
 * @module-tag gate-newest
 */
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Insert } from "../../../../src/features/feed/api.js";
import { replicaIdentityWarning } from "../../../../src/features/feed/service/slot.js";
import { readSnapshot } from "../../../../src/features/feed/service/snapshot.js";
import { unlessPostgres } from "../../../support/runner/postgres_versions.js";
import { binaries, Instance, SUPERUSER } from "../../server_harness/instance.js";

/** The initial snapshot of a feed, taken by a superuser. Table owners are untrusted. */
describe("the initial snapshot of a feed", () => {
  let instance: Instance;
  let connect: (user?: string) => Promise<pg.Client>;
  let owner: pg.Client;

  beforeAll(async () => {
    instance = await Instance.create(binaries);
    const running = await instance.start();
    const superuser = await instance.session(running);
    await instance.promote(superuser);
    await superuser.query("create role mallory login password 'm'");
    await superuser.query("create database shop owner mallory");
    connect = async (user = SUPERUSER) => {
      const types = { getTypeParser: () => (value: string) => value } as pg.CustomTypesConfig;
      const address = { host: running.socketDir, port: instance.port, user, database: "shop" };
      const client = new pg.Client({ ...address, types, options: "-c synchronous_commit=local" });
      client.on("error", () => undefined);
      instance.clients.push(client);
      await client.connect();
      return client;
    };
    owner = await connect();
    await owner.query("set session authorization mallory");
    // The planner evaluates an immutable function with constant arguments, regardless of who runs the query.
    await owner.query(`create function theirs(int) returns int immutable language plpgsql as $$
      begin
        if current_user <> 'mallory' then raise exception 'code of mallory runs as %', current_user; end if;
        return $1;
      end $$`);
  });
  afterAll(() => instance?.destroy());

  async function* copy(...publications: readonly string[]): AsyncGenerator<Insert, void, undefined> {
    const [other, session, walsender] = [await connect(), await connect(), await connect()];
    await other.query("begin isolation level repeatable read");
    const { rows } = await other.query<{ id: string }>("select pg_export_snapshot() as id");
    yield* readSnapshot(
      { session, walsender, major: binaries.major },
      rows[0]?.id ?? "",
      publications,
      new AbortController().signal,
    );
    // The session must still be usable.
    expect((await session.query("select 1 as one")).rows).toEqual([{ one: "1" }]);
  }
  const valuesOf = async (publication: string) => {
    const values: unknown[] = [];
    for await (const { row } of copy(publication)) values.push(Object.values(row));
    return values;
  };

  it("reports published tables that reject updates for lack of a replica identity", async () => {
    const session = await connect();
    await owner.query(
      "create table keyless (n int); create table keyed (n int primary key); insert into keyless values (1)",
    );
    await session.query("create publication updates for table keyless, keyed");
    await expect(owner.query("update keyless set n = 2")).rejects.toMatchObject({ code: "55000" });
    const warning = await replicaIdentityWarning(session, ["updates"]);
    expect(warning).toContain("public.keyless");
    const [, remedy = ""] = /(alter\stable\s.*\sfull)/i.exec(warning ?? "") ?? [];
    await owner.query(remedy);
    await owner.query("update keyless set n = 2");
    expect(await replicaIdentityWarning(session, ["updates"])).toBeNull();
    await session.query("drop publication updates");
  });

  it("runs no function of a table owner", async () => {
    await owner.query(`create table trap (id int primary key, kind text, check (id > theirs(0)));
      create index on trap ((id + theirs(1)));
      insert into trap values (1, 'a'), (2, 'b');
      create table parts (id int primary key, kind text) partition by range (id);
      create table part partition of parts for values from (theirs(0)) to (10);
      create index on part ((id + theirs(1)));
      insert into parts values (3, 'c');
      create publication trap for table trap;
      create publication few for table trap where (kind = 'b');
      create publication parts for table parts with (publish_via_partition_root)`);
    expect(await valuesOf("trap")).toEqual([
      ["1", "a"],
      ["2", "b"],
    ]);
    expect(await valuesOf("few")).toEqual([["2", "b"]]);
    expect(await valuesOf("parts")).toEqual([["3", "c"]]);
  });

  it("fails if a table is concurrently replaced by a view", async () => {
    await owner.query(`create table first (id int primary key); insert into first values (1);
      create table second (id int primary key);
      create publication two for table first, second`);
    const rows = copy("two");
    expect((await rows.next()).value).toMatchObject({ row: { id: "1" } });
    await owner.query(`alter table second rename to gone;
      create view second as select theirs(1) as id`);
    await expect(rows.next()).rejects.toMatchObject({ code: "refused", message: expect.stringContaining("view") });
  });

  it("returns values in PostgreSQL's text format and applies row filters", async () => {
    const odd = "tab\t, line\n, return\r, \\N, \\, and \u{1f600}";
    await owner.query(`create type mood as enum ('glad');
      create table "all Kinds" (id int primary key, odd text, "No" numeric(9, 2), day date, fixed char(4), list int[], mood mood,
        twice int generated always as (id * 2) stored);
      create publication kinds for table "all Kinds";
      create publication filtered for table "all Kinds" (id, mood)
        where ("No" > 1.5 and day >= '2026-01-01' and fixed = 'ab' and list = '{7,8}') with (publish = 'insert');
      create publication never for table "all Kinds" where (false)`);
    const insert = `insert into "all Kinds" values ($1, $2, $3, $4, $5, $6, 'glad')`;
    await owner.query(insert, [1, odd, "2.50", "2026-02-03", "ab", "{7,8}"]);
    await owner.query(insert, [2, "", "1.50", "2026-02-03", "ab", "{7,8}"]);
    await owner.query(insert, [3, null, null, null, null, null]);
    expect(await valuesOf("kinds")).toEqual([
      ["1", odd, "2.50", "2026-02-03", "ab  ", "{7,8}", "glad"],
      ["2", "", "1.50", "2026-02-03", "ab  ", "{7,8}", "glad"],
      ["3", null, null, null, null, null, "glad"],
    ]);
    expect(await valuesOf("filtered")).toEqual([["1", "glad"]]);
    expect(await valuesOf("never")).toEqual([]);
  });

  it("includes published generated columns", async ({ skip }) => {
    skip(...unlessPostgres(binaries.major, { since: 18 }));
    await owner.query(`create table made (id int primary key, twice int generated always as (id * 2) stored);
      insert into made values (1), (2);
      create publication made for table made where (id > 1) with (publish_generated_columns = stored)`);
    expect(await valuesOf("made")).toEqual([["2", "4"]]);
  });

  it("can be abandoned before all rows are read", async () => {
    await owner.query(`create table long (id int primary key, filler text);
      insert into long select i, repeat('x', 1000) from generate_series(1, 50000) i;
      create publication long for table long`);
    const rows = copy("long");
    expect((await rows.next()).value).toMatchObject({ row: { id: "1" } });
    await rows.return();
    const idle = "select count(*) as busy from pg_stat_activity where query like 'copy%' and state = 'active'";
    expect((await owner.query(idle)).rows).toEqual([{ busy: "0" }]);
  });
});
