/** Plain subscriptions in both directions, across a failover: docs/connecting/cdc.md */
import { describe, expect, type TestContext, test } from "vitest";
import { HOST, LOW_MEMORY_SETTINGS } from "../../../src/local_cluster/plan.js";
import { unlessPostgres } from "../../support/runner/postgres_versions.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { StandaloneServer } from "../harness/standalone_server.js";
import { installModule, NEEDS_COMPILER } from "../server_harness/commit_guard.js";

const TABLE = "create table ev (n int primary key)";
const ROWS = "select string_agg(n::text, ' ' order by n) from ev";
const WAITING = "select count(*) from pg_stat_activity where wait_event = 'SyncRep'";
const SOON = { timeout: HEAL_MS };

async function start(context: TestContext) {
  await installModule();
  const plan = { commitGuard: true, settings: { ...LOW_MEMORY_SETTINGS, wal_level: "logical" } };
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, plan));
  cluster.startAll();
  const other = await StandaloneServer.start(cluster.home.dir, { conf: ["wal_retrieve_retry_interval = 200ms"] });
  const { leader, term } = await cluster.untilHealthy();
  await Promise.all([cluster.queryValue(leader, TABLE), other.query(TABLE)]);
  /** No more WAL reaches the followers. */
  const cutReplication = async () => {
    const senders = "select string_agg(pid::text, ' ') from pg_stat_replication where application_name like 'n_@%'";
    for (const pid of (await cluster.queryValue(leader, senders))?.split(" ") ?? [])
      process.kill(Number(pid), "SIGSTOP");
  };
  return { cluster, other, leader, term, cutReplication };
}

describe("with the commit guard", NEEDS_COMPILER, () => {
  test("a plain subscription confirms only what a quorum has", { tags: ["gate-tools"] }, async (context) => {
    const { cluster, other, leader, term, cutReplication } = await start(context);
    await other.query("create publication p for table ev");
    await other.query("insert into ev values (1)");
    await cluster.queryValue(leader, `create subscription s connection '${other.uri}postgres' publication p`);
    const isReady = "select count(*) from pg_subscription_rel where srsubstate = 'r'";
    await expect.poll(() => cluster.queryValue(leader, isReady), SOON).toBe("1");

    await cutReplication();
    for (const n of [2, 3]) await other.query(`insert into ev values (${n})`);
    await expect.poll(() => cluster.queryValue(leader, WAITING), SOON).toBe("1");
    await cluster.killNode(leader);
    const next = await cluster.untilLeaderAfter(term);
    await other.query("insert into ev values (4)");
    await expect.poll(() => cluster.queryValue(next, ROWS), SOON).toBe("1 2 3 4");
    cluster.start(leader);
    await cluster.untilHealthy();
    const status = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
    expect(status.stdout).not.toContain("subscription_");
  });

  test("a plain subscriber keeps its slot, and gets no row that the failover loses", {
    tags: ["gate-tools"],
  }, async (context) => {
    context.skip(...unlessPostgres((await clusterBinaries()).major, { since: 17 }));
    const { cluster, other, leader, term, cutReplication } = await start(context);
    await cluster.queryValue(leader, "create publication p for table ev");
    await cluster.queryValue(leader, "insert into ev values (1)");
    const hosts = cluster.ids.map((id) => `${HOST}:${cluster.node(id).pgPort}`).join();
    const uri = `postgresql://postgres@${hosts}/postgres?target_session_attrs=read-write`;
    await other.query(`create subscription s connection '${uri}' publication p`);
    await expect.poll(() => other.query("select srsubstate from pg_subscription_rel"), SOON).toBe("r");
    const synced = "select string_agg(slot_name, ' ') from pg_replication_slots where synced and not temporary";
    for (const id of cluster.others(leader)) await expect.poll(() => cluster.queryValue(id, synced), SOON).toBe("s");
    expect(await other.query("select apply_error_count from pg_stat_subscription_stats")).toBe("0");

    await cutReplication();
    const unacknowledged = expect(cluster.queryValue(leader, "insert into ev values (2)")).rejects.toThrow();
    await expect.poll(() => cluster.queryValue(leader, WAITING), SOON).toBe("1");
    const isHeld = "select count(*) from pg_stat_activity where wait_event = 'WaitForStandbyConfirmation'";
    await expect.poll(() => cluster.queryValue(leader, isHeld), SOON).toBe("1");
    await cluster.killNode(leader);
    await unacknowledged;
    const next = await cluster.untilLeaderAfter(term);
    await cluster.queryValue(next, "insert into ev values (3)");
    await expect.poll(() => other.query(ROWS), SOON).toBe("1 3");
    expect(await cluster.queryValue(next, ROWS)).toBe("1 3");
  });
});
