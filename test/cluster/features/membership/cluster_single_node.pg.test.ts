/** A cluster with one member: docs/operations/nodes.md#single-node-clusters */
import { appendFile, readFile, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { configText } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { dedicatedCluster, loadOn } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { startUnmanagedWithStandbys } from "../adoption/harness/unmanaged.js";
import { addRepository, needsRepository } from "../backup/harness/backup_repository.js";
import { Bouncer, NEEDS_PGBOUNCER } from "../pooler/harness/bouncer.js";
import { expectEverywhere, expectReplaced, runJson } from "../restore/harness/restore_commit.js";
import { changeMembership } from "./harness/membership_request.js";

const LONG = { timeout: 5 * HEAL_MS };

async function succeed(cluster: TestCluster, ...args: string[]) {
  const { code, stdout, stderr } = await runJson(cluster, ...args);
  expect(code, stdout + stderr).toBe(0);
  return JSON.parse(stdout) as Record<string, unknown>;
}

async function restartSidecar(cluster: TestCluster, id: string): Promise<void> {
  await cluster.stopSidecar(id);
  cluster.start(id);
}

test("one node grows to three, fails over and shrinks to one, under writes", {
  ...LONG,
}, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  cluster.startAll();
  await cluster.untilHealthy();
  for (const id of [await cluster.addNode(), await cluster.addNode()]) cluster.start(id);
  await cluster.untilStatus("the new nodes", ({ nodes }) => nodes.length === 3);
  expect(await changeMembership(cluster, "join", "n2")).toMatchObject({
    code: 4,
    refusal: { code: "invalid_ruleset" },
  });
  const load = await loadOn(cluster);
  await appendFile(cluster.home.config, "founded: true\n");
  await restartSidecar(cluster, "n1");
  await cluster.untilHealthy();
  for (const id of ["n2", "n3"]) expect(await changeMembership(cluster, "join", id)).toMatchObject({ code: 0 });

  // n1 keeps its outdated file, which must not make it a single node again.
  const outdated = `${cluster.home.config}.single.yaml`;
  await writeFile(outdated, await readFile(cluster.home.config));
  cluster.configs.set("n1", outdated);
  await writeFile(cluster.home.config, configText(cluster.plan));
  await cluster.untilHealthy();
  await cluster.killNode("n1");
  const leader = await cluster.untilLeader(["n1"]);
  await load.expectProgress();
  cluster.start("n1");
  expect((await cluster.untilHealthy()).ruleset?.cohort).toEqual(["n1", "n2", "n3"]);

  await succeed(cluster, "remove", "n1");
  expect(await changeMembership(cluster, "remove", leader)).toMatchObject({
    code: 4,
    refusal: { code: "not_enforceable" },
  });
  await succeed(cluster, "remove", leader, "--single-node");
  const last = await cluster.untilLeader([leader]);
  await cluster.killNodes(cluster.ids);
  cluster.start(last);
  await load.expectProgress();
  await load.stopAndVerifyOn([last], last);
});

test("a single node applies settings and survives crashes, behind a pooler", {
  ...LONG,
  ...NEEDS_PGBOUNCER,
}, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  cluster.startAll();
  const load = await loadOn(cluster);
  const bouncer = await Bouncer.start(cluster);
  for (const value of ["77", "66"]) {
    await succeed(cluster, "config", "set", `max_locks_per_transaction=${value}`, "--restart", "--yes");
    expect(await cluster.queryValue("n1", "show max_locks_per_transaction")).toBe(value);
  }
  await succeed(cluster, "reload", "--all");
  const { term } = await cluster.untilHealthy();
  await cluster.killPostmaster("n1");
  await cluster.untilLeaderAfter(term);
  await load.expectProgress();
  await cluster.killSidecar("n1");
  cluster.start("n1");
  await load.stopAndVerify();
  expect(await (await bouncer.client()).query("create table pooled ()")).toMatchObject({ command: "CREATE" });
});

test("a single node is backed up, restored, and the restore undone", {
  ...LONG,
  ...(await needsRepository("directory")),
}, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1, { walSegment: "1MB" }));
  cluster.losesCommits = true;
  await addRepository(cluster);
  cluster.startAll();
  await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
  await cluster.queryValue("n1", "create table t as select 1 as n");
  await waitFor("the backup to end", HEAL_MS, () => cluster.logEvents("n1", "backup_completed").length > 0);
  const xid = await cluster.queryValue("n1", "update t set n = 2 returning pg_current_xact_id()::text");
  const afterUpdate = new Date().toISOString();
  await expectReplaced(cluster, "--to-xid", String(xid), "--before", "--commit");
  await expectEverywhere(cluster, "select n from t", "1");
  expect(await succeed(cluster, "restore", "--to", afterUpdate, "--dry-run")).toMatchObject({
    warnings: [{ code: "target_before_restore" }],
  });
  await expectReplaced(cluster, "--undo");
  await expectEverywhere(cluster, "select n from t", "2");
});

test("a single server is adopted", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  await startUnmanagedWithStandbys(cluster, []);
  cluster.startAll();
  await waitFor("an adoption plan", HEAL_MS, async () => (await runJson(cluster, "adopt", "--dry-run")).code === 0);
  expect(await succeed(cluster, "adopt", "--yes")).toMatchObject({ leader: "n1" });
  await cluster.untilHealthy();
  await cluster.queryValue("n1", "create table added ()");
  await expectEverywhere(cluster, "select count(*) from kept", "1000");
});
