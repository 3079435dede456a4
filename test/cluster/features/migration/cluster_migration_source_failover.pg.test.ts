import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, onTestFinished, type TestContext, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST, LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster, sharedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { pauseCutoverAt } from "./harness/paused_cutover.js";
import { Application, countMissingSql, NEEDS_DUMP } from "./harness/running_migration.js";

const SETTINGS = { ...LOW_MEMORY_SETTINGS, wal_level: "logical" };
/** The first version that preserves a logical slot across a failover. */
const SLOT_SYNC_MIN_MAJOR = 17;

/** A sidecar checks every second whether its database accepts connections. */
const SIDECAR_CHECK_MS = 2_500;

/** A table whose initial copy blocks while the role `gate` exists on the target. */
const SLOW_TABLE = `
  create function passes() returns boolean language plpgsql set search_path = pg_catalog as $$ begin
    while exists (select from pg_roles where rolname = 'gate') loop perform pg_sleep(0.05); end loop; return true; end $$;
  create table slow (n int primary key check (passes())); insert into slow values (1)`;

async function queryLeader(cluster: TestCluster, sql: string, database = "postgres"): Promise<string> {
  const client = await connect(
    { host: HOST, port: cluster.node(await cluster.untilLeader()).pgPort, database },
    LONG_CONNECT_TIMEOUT_MS,
  );
  // A multi-statement query returns an array of results.
  const result = await client.query<[unknown]>({ text: sql, rowMode: "array" }).finally(() => disconnect(client));
  return String([result].flat().at(-1)?.rows[0]?.[0]);
}

const until = (cluster: TestCluster, sql: string, database?: string) =>
  waitFor(sql, HEAL_MS, async () => (await queryLeader(cluster, sql, database)) === "true");

describe("a migration whose source is a Quorate cluster", NEEDS_DUMP, () => {
  const shared = sharedCluster({ settings: SETTINGS, cluster: "next" });

  async function begin(context: TestContext, database: string, extraArgs = "") {
    const [source, target] = [
      await dedicatedCluster(context, await TestCluster.bootstrap({ settings: SETTINGS })),
      shared(),
    ];
    if (database !== "postgres") await queryLeader(source, `create database ${database}`);
    await queryLeader(
      source,
      `create table orders (n int primary key); create table log_no_key (n int); ${extraArgs}`,
      database,
    );
    const portsOf = ({ plan }: TestCluster) => plan.nodes.map(({ pgPort }) => pgPort);
    const run = (...args: readonly string[]) => quorate(["migrate", ...args, "-c", target.home.config], HEAL_MS);
    const runMigration = async (...args: readonly string[]) => {
      const { code, stdout, stderr } = await run(...args);
      expect(code, `quorate migrate ${args.join(" ")}: ${stdout}${stderr}`).toBe(0);
    };
    const application = new Application(() => [...portsOf(target), ...portsOf(source)], database);
    onTestFinished(async () => {
      await application.end();
      for (const end of ["cancel", "end"]) await run(end);
      await queryLeader(target, "drop database if exists shop with (force)");
    });
    await application.expectProgress();
    const hosts = portsOf(source).map((port) => `${HOST}:${port}`);
    await runMigration("start", `postgresql://postgres@${hosts.join(",")}/`);
    const syncsSlots = Number(await queryLeader(source, "show server_version_num")) >= SLOT_SYNC_MIN_MAJOR * 10_000;

    /**
     * Waits for slot synchronization. PostgreSQL needs a few seconds for it, and the sidecars as long to detect that it
     * is pending.
     */
    const waitForSlotSync = async () => {
      const { leader } = await source.untilHealthy();
      const syncedSql =
        "select count(*) from pg_replication_slots where synced and not temporary and slot_name !~ '_sync_'";
      for (const id of syncsSlots ? source.others(leader) : [])
        await waitFor(`${id} to have the slot`, HEAL_MS, async () => (await source.queryValue(id, syncedSql)) === "1");
      return leader;
    };
    const resumeReplication = async () => {
      if (!syncsSlots)
        expect(JSON.parse((await run("status", "-o", "json")).stdout).move.broken).toEqual(expect.any(String));
      await runMigration("start", ...(syncsSlots ? [] : ["--resync"]));
      await runMigration("status", "--wait");
    };
    const expectNoRowLost = async () => {
      await application.expectProgress();
      const sql = countMissingSql(await application.end());
      expect(await queryLeader(target, sql, database)).toBe("0");
      await until(source, `select (${sql}) = 0`, database);
    };
    return { source, target, application, run, runMigration, waitForSlotSync, resumeReplication, expectNoRowLost };
  }

  test("continues after a source failover during the initial copy, or resynchronizes if the slot is lost", async (context) => {
    await queryLeader(shared(), "create role gate");
    const { source, target, application, runMigration, waitForSlotSync, resumeReplication, expectNoRowLost } =
      await begin(context, "shop", SLOW_TABLE);
    await until(target, "select count(*) = 1 from pg_subscription_rel where srsubstate <> 'r'", "shop");
    const leader = await waitForSlotSync();
    await source.killNode(leader);
    await application.expectProgress();
    source.start(leader);
    await queryLeader(target, "drop role gate");
    await resumeReplication();
    await runMigration("switch");
    await expectNoRowLost();
    expect(await queryLeader(target, "select count(*) from slow", "shop")).toBe("1");
  });

  test("cancels the cutover if the source leader dies during the write block, and completes it after the decision", async (context) => {
    const { source, target, application, run, runMigration, waitForSlotSync, resumeReplication, expectNoRowLost } =
      await begin(context, "shop");
    await runMigration("status", "--wait");
    const first = await waitForSlotSync();
    const blocked = await pauseCutoverAt(target, "shut");
    await source.killNode(first);
    blocked.resume();
    expect(await blocked.ended).toMatch(/^4 /);
    await application.expectProgress();
    source.start(first);
    await resumeReplication();

    const second = await source.leader();
    const decided = await pauseCutoverAt(target, "decided");
    await source.killNode(second);
    decided.resume();
    await application.expectProgress();
    const ended = await decided.ended;
    expect(ended).toMatch(/^0 /);
    await source.untilLeader([second]);
    // The next leader of the source may have been elected too late for this command.
    const { move: status } = JSON.parse((await run("status", "-o", "json")).stdout);
    expect(status.serves).toBe("new");
    if (status.broken !== null) await runMigration("switch");
    await expectNoRowLost();
  });

  test("blocks writes in database postgres too, if the application has tables in it", async (context) => {
    const { target, application, runMigration, expectNoRowLost } = await begin(context, "postgres");
    await runMigration("status", "--wait");
    const { resume, ended } = await pauseCutoverAt(target, "shut", "60s");
    await delay(SIDECAR_CHECK_MS);
    resume();
    expect(await ended).toMatch(/^0 /);
    await application.expectProgress();
    await runMigration("back");
    await application.expectProgress();
    await runMigration("switch");
    await expectNoRowLost();
  });
});
