import { describe, expect, onTestFinished, test } from "vitest";
import { connect, hangUp } from "../../src/demo/client.js";
import { HOST } from "../../src/demo/plan.js";
import type { WorkerFailure } from "../../src/migration/api.js";
import { WaitReporter } from "../../src/migration/waits.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { MigrationPair } from "./cluster/migration_pair.js";
import { HAS_DUMP } from "./cluster/moving.js";
import type { OldSide } from "./cluster/old_side.js";

/** As an administrator repairs the cluster that does not serve. */
const repair = (server: OldSide, sql: string) =>
  server.ask(`begin read write; set local session_replication_role = replica; ${sql}; commit`, "shop");

async function failureOf(pair: MigrationPair, expected: Partial<WorkerFailure>): Promise<void> {
  const failure = async () => (await pair.progress())?.databases[0]?.failure;
  await expect.poll(failure, { timeout: HEAL_MS }).toMatchObject(expected);
}

describe.skipIf(!HAS_DUMP)("the subscription workers of a migration", () => {
  test("that fail are reported with their error by status, start, switch and back", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(
      "create function allowed() returns boolean language sql set search_path = public as $$ select not exists (select from pg_roles where rolname = 'gate') $$",
      "create table t (id int primary key); create table checked (id int primary key check (allowed())); insert into checked values (1)",
    );
    await target.ask("create role gate");
    await pair.start();
    const copy = { worker: "table_sync", table: "checked", error: expect.stringContaining("checked_check") } as const;
    await failureOf(pair, copy);
    await expect(pair.start()).rejects.toMatchObject({ code: "worker_failed", failure: copy });
    await target.ask("drop role gate");
    await pair.follow();

    const conflict = { worker: "apply", cause: "conflict", error: expect.stringContaining("(id)=(1)") } as const;
    const failsUntilRepaired = async (publisher: OldSide, subscriber: OldSide, cutover: () => Promise<unknown>) => {
      await repair(subscriber, "insert into t values (1)");
      await publisher.ask("insert into t values (1)", "shop");
      await failureOf(pair, conflict);
      await expect(cutover()).rejects.toMatchObject({ code: "worker_failed", failure: conflict });
      await repair(subscriber, "delete from t");
      await publisher.ask("delete from t", "shop");
      await cutover();
    };
    await failsUntilRepaired(source, target, () => pair.switch());
    await failsUntilRepaired(target, source, () => pair.back());
    expect((await pair.progress())?.databases).toMatchObject([{ failure: null }]);

    const subscription = await target.ask("select subname from pg_subscription");
    await repair(target, `alter subscription ${subscription} disable`);
    await expect(pair.start()).rejects.toMatchObject({ code: "worker_failed", failure: { cause: "disabled" } });
  });

  test("wait for an open transaction, which start and status name", async () => {
    const pair = await MigrationPair.begin();
    await pair.run("create table t (id int primary key)");
    const client = await connect({ host: HOST, port: pair.source.port, database: "shop" });
    onTestFinished(() => hangUp(client));
    await client.query("set application_name = forgotten; begin; insert into t values (1)");
    const pid = (await client.query("select pg_backend_pid() as pid")).rows[0].pid;
    const blocker = expect.stringMatching(new RegExp(`pid ${pid} .*postgres.*forgotten.*age \\d+ s`));

    const lines: string[] = [];
    const reporter = new WaitReporter((line) => lines.push(line), "start");
    onTestFinished(() => reporter.stop());
    reporter.watch(pair.from, pair.to);
    const started = pair.start();
    await expect.poll(() => lines, { timeout: HEAL_MS }).toContainEqual(blocker);
    expect(await pair.progress()).toMatchObject({ start_running: true, broken: null, waits: [blocker] });

    // To the clusters, that is what a killed command looks like.
    await pair.target.ask(
      "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'quorate_move'",
    );
    await expect(started).rejects.toThrow();
    expect(await pair.progress()).toMatchObject({ start_running: false, broken: expect.any(String) });
    await client.query("commit");
    await pair.follow();
    expect(await pair.progress()).toMatchObject({ start_running: false, broken: null, waits: [] });
  });
});
