import { describe, expect, onTestFinished, test } from "vitest";
import type { WorkerFailure } from "../../../../src/features/migration/schema.js";
import { WaitReporter } from "../../../../src/features/migration/service/waits.js";
import { migration } from "../../../../src/features/migration/service.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../harness/cluster.js";
import type { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";
import { MigrationPair } from "./harness/migration_pair.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

/** Partitioned and unlogged tables are not published, and reference tables that are. */
const SCHEMA = `
  create table shops (id int primary key);
  create table batches (id int primary key, shop int references shops);
  create table lines (batch int references batches, day int primary key) partition by range (day);
  create table lines_a partition of lines for values from (0) to (10);
  create table lines_b partition of lines default partition by range (day);
  create table lines_b1 partition of lines_b default;
  create table remarks (day int primary key references lines);
  create table taxes (day int primary key references lines) partition by hash (day);
  create table taxes_a partition of taxes for values with (modulus 1, remainder 0);
  create table users (id int primary key);
  create table admins (primary key (id)) inherits (users);
  create unlogged table sessions (who int references users);
  create table rounds (n int primary key)`;

const reload = (n: number) => `
  truncate shops, users cascade;
  insert into shops values (${n}); insert into batches values (${n}, ${n}); insert into lines values (${n}, 1), (${n}, 20);
  truncate lines_a cascade;
  insert into remarks values (20); insert into taxes values (20); insert into admins values (${n});
  insert into rounds values (${n})`;

/** Runs a statement on the read-only cluster, as an administrator would to repair it. */
const repair = (server: StandaloneServer, sql: string) =>
  server.query(`begin read write; set local session_replication_role = replica; ${sql}; commit`, "shop");

const until = (server: StandaloneServer, sql: string) =>
  waitFor(sql, HEAL_MS, async () => (await server.query(sql, "shop")) === "true");

async function failureOf(pair: MigrationPair, expected: Partial<WorkerFailure>): Promise<void> {
  const failure = async () => (await pair.progress())?.databases[0]?.failure;
  await expect.poll(failure, { timeout: HEAL_MS, interval: 500 }).toMatchObject(expected);
}

describe("the subscription workers of a migration", NEEDS_DUMP, () => {
  test("replicate TRUNCATE CASCADE in both directions, and foreign keys stay enforced", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(SCHEMA, reload(1));
    const schema = pair.dumpSchema(source);
    await pair.startAndSync();
    const truncates = async (publisher: StandaloneServer, subscriber: StandaloneServer, n: number) => {
      await publisher.query(reload(n), "shop");
      await publisher.query(`set session_replication_role = replica; ${reload(n + 1)}`, "shop");
      await until(subscriber, `select exists (select from rounds where n = ${n + 1})`);
      expect(await pair.rowsOf(subscriber)).toEqual(await pair.rowsOf(publisher));
      expect((await pair.progress())?.databases).toMatchObject([{ errors: 0, failure: null, changed: [] }]);
    };
    const enforcesKeys = async (server: StandaloneServer) => {
      for (const sql of [
        "delete from shops",
        "delete from batches",
        "delete from lines",
        "insert into lines values (0, 2)",
      ])
        await expect(server.query(sql, "shop")).rejects.toMatchObject({ code: "23503" });
    };
    await truncates(source, target, 2);
    await pair.cutover();
    await enforcesKeys(target);
    await truncates(target, source, 4);
    await pair.rollBack();
    await enforcesKeys(source);

    // Simulate a migration that was started without the triggers.
    await pair.run(
      "alter table lines disable trigger quorate_move_truncate",
      "alter table taxes disable trigger quorate_move_truncate",
    );
    await pair.run("truncate batches cascade");
    await failureOf(pair, { worker: "apply", cause: "truncate" });
    await pair.start();
    await truncates(source, target, 6);
    const keys = "select count(*) from pg_constraint where contype = 'f' and conparentid = 0 and convalidated";
    expect(await target.query(keys, "shop")).toBe(await source.query(keys, "shop"));
    await migration.finish(pair.from, pair.to);
    expect(pair.dumpSchema(source)).toEqual(schema);
  });

  test("have their errors reported by status, start, cutover and rollback", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(
      "create function allowed() returns boolean language sql set search_path = public as $$ select not exists (select from pg_roles where rolname = 'gate') $$",
      "create table t (id int primary key); create table checked (id int primary key check (allowed())); insert into checked values (1)",
    );
    await target.query("create role gate");
    await pair.start();
    const copy = { worker: "table_sync", table: "checked", error: expect.stringContaining("checked_check") } as const;
    await failureOf(pair, copy);
    await expect(pair.start()).rejects.toMatchObject({ code: "worker_failed", failure: copy });
    await target.query("drop role gate");
    await pair.startAndSync();

    const conflict = { worker: "apply", cause: "conflict", error: expect.stringContaining("(id)=(1)") } as const;
    const failsUntilRepaired = async (
      publisher: StandaloneServer,
      subscriber: StandaloneServer,
      cutover: () => Promise<unknown>,
    ) => {
      await repair(subscriber, "insert into t values (1)");
      await publisher.query("insert into t values (1)", "shop");
      await failureOf(pair, conflict);
      await expect(cutover()).rejects.toMatchObject({ code: "worker_failed", failure: conflict });
      await repair(subscriber, "delete from t");
      await publisher.query("delete from t", "shop");
      await cutover();
    };
    await failsUntilRepaired(source, target, () => pair.cutover());
    await failsUntilRepaired(target, source, () => pair.rollBack());
    expect((await pair.progress())?.databases).toMatchObject([{ failure: null }]);

    const subscription = await target.query("select subname from pg_subscription");
    await repair(target, `alter subscription ${subscription} disable`);
    await expect(pair.start()).rejects.toMatchObject({ code: "worker_failed", failure: { cause: "disabled" } });
  });

  test("wait for an open transaction, which start and status report", async () => {
    const pair = await MigrationPair.begin();
    await pair.run("create table t (id int primary key)");
    const client = await connect({ host: HOST, port: pair.source.port, database: "shop" }, LONG_CONNECT_TIMEOUT_MS);
    onTestFinished(() => disconnect(client));
    await client.query("set application_name = forgotten; begin; insert into t values (1)");
    const pid = (await client.query("select pg_backend_pid() as pid")).rows[0].pid;
    const blocker = expect.stringMatching(new RegExp(`${pid}\\b.*postgres.*forgotten.*\\d+ s`));

    const lines: string[] = [];
    const reporter = new WaitReporter((line) => lines.push(line), "start");
    onTestFinished(() => reporter.stop());
    reporter.watch(pair.from, pair.to);
    const started = pair.start().catch((error: unknown) => error);
    await expect.poll(() => lines, { timeout: HEAL_MS }).toContainEqual(blocker);
    expect(await pair.progress()).toMatchObject({ start_running: true, broken: null, waits: [blocker] });

    // To the servers, this is indistinguishable from a killed command.
    await pair.target.query(
      "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'quorate_move'",
    );
    expect(await started).toBeInstanceOf(Error);
    expect(await pair.progress()).toMatchObject({ start_running: false, broken: expect.any(String) });
    await client.query("commit");
    await pair.startAndSync();
    expect(await pair.progress()).toMatchObject({ start_running: false, broken: null, waits: [] });
  });
});
