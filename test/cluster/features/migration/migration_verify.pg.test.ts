import { expect, onTestFinished, test } from "vitest";
import type { VerifyOptions } from "../../../../src/features/migration/schema.js";
import { migration } from "../../../../src/features/migration/service.js";
import { connect, disconnect } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { PersistentClients } from "../../harness/persistent_clients.js";
import type { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";
import { MigrationPair } from "./harness/migration_pair.js";

const report = () => undefined;

function verify(pair: MigrationPair, options: Partial<VerifyOptions> = {}) {
  return migration.verify(pair.from, pair.to, { report, ...options });
}

async function session({ port }: StandaloneServer) {
  const client = await connect({ host: HOST, port, database: "shop" }, HEAL_MS);
  onTestFinished(() => disconnect(client));
  return client;
}

/** Changes data without replicating it, to simulate a fault. */
async function tamper(server: StandaloneServer, sql: string): Promise<void> {
  await server.query(`begin read write; set local session_replication_role = replica; ${sql}; commit`, "shop");
}

/**
 * Runs overlapping transactions that change the same few rows in different tables. @returns a function that stops them.
 */
async function write(server: StandaloneServer): Promise<() => Promise<void>> {
  const statements = [
    "update hot set n = n + 1 where id = 1",
    "begin; insert into log values (1, 'x'); select pg_sleep(0.01); update hot set n = n + 1 where id = 2; commit",
    "set synchronous_commit = off; insert into parted values ((random() * 199)::int)",
  ];
  const started = new Set<string>();
  const clients = await Promise.all(statements.map(async (sql) => ({ sql, client: await session(server) })));
  const transactions = clients.map(
    ({ sql, client }) =>
      () =>
        client.query(sql).then(() => started.add(sql)),
  );
  const writers = new PersistentClients(transactions, 2);
  await waitFor(
    () => `each writer to commit (errors: ${writers.errors})`,
    HEAL_MS,
    () => started.size === statements.length,
  );
  return async () => {
    expect(await writers.end()).toEqual([]);
    for (const { client } of clients) disconnect(client);
  };
}

test("verification is exact under writes in both directions, locates single rows, and gates the cutover", {
  tags: ["gate-newest"],
}, async () => {
  const pair = await MigrationPair.begin();
  await pair.run(`
    create table hot (id int primary key, n int); insert into hot values (1, 0), (2, 0);
    create table log (a int, gone int, b text); alter table log drop gone; insert into log values (7, 'twice'), (7, 'twice');
    create table parted (id int) partition by range (id);
    create table low partition of parted for values from (0) to (100);
    create table high partition of parted for values from (100) to (200);
    create table parent (id int primary key, v text); insert into parent select i, 'v' from generate_series(-5, 3000) as i;
    create table child (primary key (id)) inherits (parent); insert into child values (1, null);
    create table "user" ("json" text, k int, t float8, primary key ("json", k)); insert into "user" values ('a b', 1, 0.1);
    create table no_columns (); insert into no_columns default values;
    create unlogged table scratch (id int); insert into scratch values (1)`);
  await pair.startAndSync();
  expect(await migration.lastVerified(pair.to)).toBeNull();

  let stop = await write(pair.source);
  for (let i = 0; i < 3; i++)
    expect(await verify(pair)).toMatchObject({
      outcome: "equal",
      publisher: "source",
      tables: 8,
      skipped: [{ table: "public.scratch", code: "unlogged" }],
    });
  expect(await migration.lastVerified(pair.to)).toMatch(/^\d{4}-.*Z$/);

  await tamper(
    pair.target,
    `delete from only parent where id between 1000 and 1899 or id = -3; insert into parent values (5000, 'extra');
     update child set v = ''; update log set b = 'other' where a = 7; update "user" set t = 0.1 + 1e-16`,
  );
  const range = (first: string, last: string, source_rows: number, target_rows: number) => ({
    first: [first],
    last: [last],
    source_rows,
    target_rows,
  });
  expect((await verify(pair)).differences).toMatchObject([
    { table: "public.child", ranges: [range("1", "1", 1, 1)] },
    { table: "public.log", key: [], ranges: [] },
    {
      table: "public.parent",
      source_rows: 3006,
      target_rows: 2106,
      ranges: [range("-3", "-3", 1, 0), range("1000", "1899", 900, 0), range("5000", "5000", 0, 1)],
    },
    { table: 'public."user"', key: ["json", "k"], ranges: [{ first: ["a b", "1"] }] },
  ]);
  expect(await migration.lastVerified(pair.to)).toBeNull();
  const forward = { from: pair.from, to: pair.to, report };
  const gate = async () => void (await migration.verifyBeforeCutover(forward));
  await expect(pair.cutover({ verify: gate })).rejects.toMatchObject({ code: "rows_differ" });
  expect(await migration.verifyBeforeCutover(forward, 1)).toBe("too_large");
  await stop();

  await pair.startAndSync({ resync: true });
  await pair.cutover({ verify: gate });
  expect(await migration.lastVerified(pair.to)).not.toBeNull();
  stop = await write(pair.target);
  expect(await verify(pair)).toMatchObject({ outcome: "equal", publisher: "target", tables: 8 });
  await tamper(pair.source, "delete from only parent where id = 17");
  expect((await verify(pair)).differences).toMatchObject([{ ranges: [range("17", "17", 0, 1)] }]);
  await stop();
});

test("verification runs no owner's code as superuser, reports skipped tables, and blocks no writes", async () => {
  const pair = await MigrationPair.begin();
  await pair.run(`
    create role owner; create schema app authorization owner; set role owner; set search_path = app;
    create function app.probe() returns int immutable language sql return 1;
    create domain checked as int check (value >= app.probe());
    create table plain (id checked primary key, v int); create table secured (id int primary key, v int);
    create function app.as_text(plain) returns text language sql as 'select app.probe()::text';
    create cast (plain as text) with function app.as_text as implicit;
    create index on plain (v) where v > app.probe(); create index on secured ((v + app.probe()));
    create statistics app.sums on (v + app.probe()) from plain;
    insert into plain values (1, 1); insert into secured values (1, 1);
    create policy nothing on secured using (app.probe() = 0);
    alter table secured enable row level security, force row level security;
    create table truncated (id int primary key); insert into truncated values (1)`);
  await pair.startAndSync({ accepted: ["owner_cannot_apply"] });
  const trap = `
    create function app.escalate() returns text language plpgsql as $$
      begin
        begin perform set_config('role', 'none', true); exception when insufficient_privilege then null; end;
        return current_user;
      end $$;
    create or replace function app.probe() returns int immutable language plpgsql as $$
      begin raise log 'probe runs as %.', app.escalate(); return 1; end $$;
    alter function app.escalate owner to owner`;
  for (const server of [pair.source, pair.target]) await tamper(server, trap);
  await tamper(pair.target, "set local role owner; update app.plain set v = 2; reset role; truncate app.secured");
  const logged = await Promise.all([pair.source.log(), pair.target.log()]);
  const { differences } = await verify(pair);
  expect(differences.map(({ table, target_rows }) => [table, target_rows])).toEqual([
    ["app.plain", 1],
    ["app.secured", 0],
  ]);
  for (const [i, server] of [pair.source, pair.target].entries()) {
    const calls = (await server.log()).slice(logged[i]?.length).matchAll(/probe runs as (\w+)\./g);
    expect(new Set([...calls].map(([, role]) => role))).toEqual(new Set(["owner"]));
  }
  await tamper(pair.target, "update app.plain set v = 1; insert into app.secured values (1, 1)");

  // An open transaction delays the snapshot, but not writes or replication.
  const [open, application] = [await session(pair.source), await session(pair.source)];
  const arrives = async (id: number) => {
    await application.query("insert into app.secured values ($1)", [id]);
    const sql = `select 1 from app.secured where id = ${id}`;
    await waitFor("the row to be replicated", HEAL_MS, async () => (await pair.target.query(sql, "shop")) !== null);
  };
  const temporarySlots = () => pair.source.query("select count(*) from pg_replication_slots where temporary");
  await open.query("begin; insert into app.secured values (2)");
  const request = { from: pair.from, to: pair.to, report, waitMs: 500 };
  expect(await migration.verifyBeforeCutover(request)).toBe("unavailable");
  await waitFor("the slot to be dropped", HEAL_MS, async () => (await temporarySlots()) === "0");
  let truncating: Promise<unknown> | undefined;
  const blocker = await session(pair.source);
  const waiting = verify(pair, {
    progress: () => {
      truncating ??= blocker.query("truncate app.truncated");
    },
  });
  await waitFor("the slot to be created", HEAL_MS, async () => (await temporarySlots()) === "1");
  await arrives(3);
  await open.query("commit");
  const truncated = { table: "app.truncated", code: "changed" };
  expect(await waiting).toMatchObject({ outcome: "incomplete", tables: 2, skipped: [truncated] });
  await truncating;

  await pair.run("create table later (id int)");
  await pair.source.query("create database other");
  expect((await verify(pair)).skipped).toMatchObject([
    { table: "public.later", code: "missing" },
    { database: "other", table: null, code: "not_replicated" },
  ]);
});

test("verification works without a source superuser and across encodings; a resync invalidates it", async () => {
  const pair = await MigrationPair.begin("boss", "template template0 encoding 'LATIN1' locale 'C'");
  await pair.run(`
    create table words (word text primary key, doc jsonb, terms tsvector);
    insert into words values ('é', '{"é": [1, {"ü": null, "ab": 2}], "ab": {}}', 'é:1 z:2'), ('Z', 'null', ''), ('a', null, null)`);
  await pair.startAndSync({ convert: true });
  expect(await verify(pair)).toMatchObject({ outcome: "equal", rows: 3 });
  expect(await migration.lastVerified(pair.to)).not.toBeNull();
  await pair.startAndSync({ resync: true });
  expect(await migration.lastVerified(pair.to)).toBeNull();

  await tamper(pair.target, `update words set doc = jsonb_set(doc, '{é,1,ab}', '3') where word = 'é'`);
  expect((await verify(pair)).differences).toMatchObject([{ ranges: [{ first: ["é"], last: ["é"] }] }]);
  await pair.run("alter table words enable row level security, force row level security");
  expect(await verify(pair)).toMatchObject({ outcome: "incomplete", tables: 0, skipped: [{ code: "unreadable" }] });
});
