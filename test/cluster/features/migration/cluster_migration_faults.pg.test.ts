import { describe, expect, test } from "vitest";
import { LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { sharedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { pauseCutoverAt } from "./harness/paused_cutover.js";
import { NEEDS_DUMP, RunningMigration, untilProblem } from "./harness/running_migration.js";

/** Set `QUORATE_TEST_ROUNDS=20` for more kills. */
const KILLS = Number(process.env.QUORATE_TEST_ROUNDS ?? 3);

describe("a migration under faults", NEEDS_DUMP, () => {
  const shared = sharedCluster({ settings: { ...LOW_MEMORY_SETTINGS, wal_level: "logical" } });

  test("refuses the cutover while the schemas differ, and the next start synchronizes them", async () => {
    const migration = await RunningMigration.startAndSync(shared());
    const { source, application } = migration;
    for (const sql of [
      "create table later (n int primary key)",
      "insert into later values (7)",
      "alter table orders add column note text default 'none'",
      "create index on orders (note)",
      "alter table kinds alter column kind type text using 'kind ' || kind",
      "create extension pg_trgm",
      "create domain price as int default 5 check (value > 0)",
      "create type sum as (price price, unit text)",
      "create policy own on orders using (note <> '')",
      "grant select on orders to pg_monitor",
      "create statistics together on id, n from orders",
    ])
      await source.query(sql, "shop");
    const { code, stderr } = await migration.run("switch");
    expect([code, stderr]).toEqual([4, expect.stringContaining("public.later")]);
    const { stdout } = await migration.run("status");
    for (const what of ["extension pg_trgm", "type public.price", "table public.orders"])
      expect(stdout).toContain(what);
    await migration.expectSuccess("start");
    await migration.expectSuccess("status", "--wait");
    await migration.expectSuccess("switch");
    await application.expectProgress();
    const row = "select l.n || note || kind from later l, kinds, orders limit 1";
    expect(await migration.queryTarget(row)).toBe("7nonekind 1");
    expect(await migration.queryTarget("select count(*) from pg_indexes where tablename = 'orders'")).toBe("3");
    const privilegesSql = "has_table_privilege('pg_monitor', 'orders', 'select') and polname = 'own' from pg_policy";
    expect(
      await migration.queryTarget(
        `select row(7::price, 'kg')::sum::text || similarity('a', 'a') || (select ${privilegesSql})`,
      ),
    ).toBe("(7,kg)1true");
    await migration.expectAllRows();
  });

  const sourceState = ({ source }: RunningMigration) =>
    source.query("select state from quorate_move.door", "quorate_move");

  async function expectCancelled(migration: RunningMigration, ended: Promise<string>): Promise<void> {
    const output = await ended;
    expect(output).toMatch(/^4 /);
    expect(errorCode({ stderr: output })).not.toBe("outcome_unknown");
    expect(await sourceState(migration)).toBe("open");
  }

  async function expectCutover(migration: RunningMigration): Promise<void> {
    await migration.expectSuccess("switch");
    await migration.application.expectProgress();
    await migration.expectAllRows();
  }

  test("rolls back if the command dies during the write block, and completes if it dies after the decision", async () => {
    const migration = await RunningMigration.startAndSync(shared());
    await (await pauseCutoverAt(shared(), "shut")).kill();
    await migration.application.expectProgress();
    await (await pauseCutoverAt(shared(), "decided")).kill();
    expect(JSON.parse((await migration.run("status", "-o", "json")).stdout).move).toMatchObject({
      phase: "undecided",
      serves: null,
    });
    await expectCutover(migration);
    await untilProblem(shared(), "move_under_way");
  });

  test("rolls back if the target leader fails during the write block, and completes after the decision", async () => {
    const cluster = shared();
    const migration = await RunningMigration.startAndSync(cluster);
    const frozen = await pauseCutoverAt(cluster, "shut");
    const thaw = cluster.freezeNode(frozen.leader);
    await expectCancelled(migration, frozen.ended);
    await migration.application.expectProgress();
    thaw();
    frozen.resume();
    await cluster.untilHealthy();

    const blocked = await pauseCutoverAt(cluster, "shut");
    await cluster.killPostmaster(blocked.leader);
    await expectCancelled(migration, blocked.ended);
    await migration.application.expectProgress();
    await cluster.untilHealthy();

    const decided = await pauseCutoverAt(cluster, "decided");
    await cluster.killPostmaster(decided.leader);
    expect(await decided.ended).toMatch(/^[14] /);
    expect(await sourceState(migration)).toBe("follows");
    await cluster.untilHealthy();
    await expectCutover(migration);
  });

  test("rolls back once a standalone source that died during the write block is reachable again", async () => {
    const migration = await RunningMigration.startAndSync(shared());
    const { resume, ended } = await pauseCutoverAt(shared(), "shut");
    await migration.source.kill();
    resume();
    await migration.source.run();
    await expectCancelled(migration, ended);
    await migration.application.expectProgress();
    await expectCutover(migration);
  });

  test("tolerates a network outage: rolls back during the write block, and completes after the decision", async () => {
    const cluster = shared();
    const migration = await RunningMigration.startAndSync(cluster);
    const { network, application } = migration;
    network.cut = true;
    await application.expectProgress();
    network.cut = false;
    await migration.expectSuccess("status", "--wait");

    const blocked = await pauseCutoverAt(cluster, "shut");
    network.cut = true;
    // The source lifts the write block by itself, because the command cannot reach it.
    await application.expectProgress();
    blocked.resume();
    network.cut = false;
    await expectCancelled(migration, blocked.ended);

    const decided = await pauseCutoverAt(cluster, "decided");
    network.cut = true;
    decided.resume();
    // The target has all rows and can accept writes without reaching the source.
    await application.expectProgress();
    expect(await decided.ended).toMatch(/^0 .*"noWayBack": ?"[^\n]*migrate switch/s);
    network.cut = false;
    await expectCutover(migration);
  });

  test(
    "loses no row when the target's postmaster is killed repeatedly during replication",
    async () => {
      const cluster = shared();
      const migration = await RunningMigration.startAndSync(cluster);
      for (let kill = 1; kill <= KILLS; kill++) {
        const { leader } = await cluster.untilHealthy();
        await migration.application.expectProgress();
        // A kill can lose rows only while they are being applied.
        const lastRowSql = `select count(*) from orders where n = ${migration.application.acked.at(-1)}`;
        await waitFor(
          `rows to arrive before kill ${kill}`,
          HEAL_MS,
          async () => (await migration.queryTarget(lastRowSql)) === "1",
        );
        await cluster.killPostmaster(leader);
        expect((await cluster.untilHealthy()).leader).toBe(leader);
      }
      await expectCutover(migration);
    },
    (KILLS + 5) * 60_000,
  );
});
