import { describe, expect, type TestContext, test } from "vitest";
import { EXIT } from "../../../../src/admin_client/errors.js";
import { SOURCE, TARGET } from "../../../../src/features/migration/schema.js";
import { migration } from "../../../../src/features/migration/service.js";
import { HOST, LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { pauseCutoverAt } from "./harness/paused_cutover.js";
import { NEEDS_DUMP, RunningMigration } from "./harness/running_migration.js";

async function startMigration(context: TestContext) {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.bootstrap({ settings: { ...LOW_MEMORY_SETTINGS, wal_level: "logical" } }),
  );
  return { cluster, running: await RunningMigration.startAndSync(cluster) };
}

/**
 * Force-removes the node, because the others cannot lead until then. The command is refused while the node might still
 * be reachable.
 */
async function forceRemove(cluster: TestCluster, id: string): Promise<void> {
  let output = "";
  const isDone = async () => {
    const { code, stderr } = await quorate(["force-remove", id, "--yes", "-c", cluster.home.config], HEAL_MS);
    output = stderr;
    return code === 0;
  };
  await waitFor(() => `${id} to be force-removed: ${output}`, HEAL_MS, isDone);
  await cluster.untilLeader([id]);
}

function endpointsOf(cluster: TestCluster, running: RunningMigration) {
  const hosts = cluster.plan.nodes.map(({ pgPort }) => `${HOST}:${pgPort}`);
  return {
    from: { ...SOURCE, uri: running.uri, logins: null },
    to: { ...TARGET, uri: `postgresql://postgres@${hosts.join()}/`, logins: null },
  };
}

async function expectResync(cluster: TestCluster, running: RunningMigration): Promise<void> {
  const status = await running.run("status", "-o", "json");
  expect([status.code, JSON.parse(status.stdout).move.broken]).toEqual([EXIT.failed, expect.any(String)]);
  await running.expectSuccess("start");
  const noop = async () => undefined;
  const options = { deadlineMs: HEAL_MS, force: false, ignoreSchemaChanges: false, binDirs: [] };
  const cutover = migration.cutover({
    ...endpointsOf(cluster, running),
    ...options,
    settleLeaders: noop,
    report: noop,
  });
  await expect(cutover).rejects.toMatchObject({ code: "subscriber_failover" });
  await running.expectSuccess("start", "--resync");
  await running.expectSuccess("status", "--wait");
}

async function expectCutover(running: RunningMigration): Promise<void> {
  await running.expectSuccess("switch");
  await running.application.expectProgress();
  await running.expectAllRows();
}

describe("a migration whose target permanently loses its leader", NEEDS_DUMP, () => {
  test("needs a resync if that happens before the cutover", async (context) => {
    const { cluster, running } = await startMigration(context);
    const leader = await cluster.leader();
    await cluster.killNode(leader);
    await running.application.expectProgress();
    await forceRemove(cluster, leader);
    await expectResync(cluster, running);
    await expectCutover(running);
  });

  test("cancels the cutover and needs a resync if that happens while writes are blocked", async (context) => {
    const { cluster, running } = await startMigration(context);
    const { leader, ended } = await pauseCutoverAt(cluster, "shut");
    await cluster.killNode(leader);
    expect(await ended).toMatch(/^4 /);
    await running.application.expectProgress();
    await forceRemove(cluster, leader);
    await expectResync(cluster, running);
    await expectCutover(running);
  });

  test("has all rows on the new leader if that happens after the decision", async (context) => {
    const { cluster, running } = await startMigration(context);
    const { leader, ended } = await pauseCutoverAt(cluster, "decided");
    await cluster.killNode(leader);
    expect(await ended).toMatch(/^[14] /);
    await forceRemove(cluster, leader);
    await expectCutover(running);
  });

  test("can be cancelled on the source alone", async (context) => {
    const { cluster, running } = await startMigration(context);
    const leader = await cluster.leader();
    await cluster.killNode(leader);
    expect((await running.run("cancel")).code).toBe(EXIT.unreachable);
    await running.expectSuccess("cancel", running.uri);
    const leftovers = "select (select count(*) from pg_replication_slots) + (select count(*) from pg_publication)";
    expect(await running.source.query(leftovers, "shop")).toBe("0");
    expect(await running.source.query("select to_regrole('quorate_move')")).toBeNull();
    cluster.start(leader);
    await cluster.untilHealthy();
    const { from, to } = endpointsOf(cluster, running);
    await expect(migration.progressOf(from, to)).rejects.toMatchObject({ code: "cancel_incomplete" });
    await running.expectSuccess("cancel");
    expect(await running.queryTarget("select count(*) from pg_subscription")).toBe("0");
    await cluster.killNode(leader);
    await cluster.untilLeader([leader]);
  });
});
