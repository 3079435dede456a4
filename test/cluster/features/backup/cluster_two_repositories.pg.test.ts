import { readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, type TestContext, test } from "vitest";
import { clusterState } from "../../../../src/core/status/cluster_state.js";
import { backupListShape } from "../../../../src/json_output/backup.js";
import { restoreShape } from "../../../../src/json_output/restore.js";
import { HOST, withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor, waitForValue } from "../../harness/waiting.js";
import {
  expectEverywhere,
  expectReplaced,
  prepareCopy,
  replaceData,
  runJson,
} from "../restore/harness/restore_commit.js";
import { backupJob, untilProblem } from "./harness/backup_commands.js";
import { addRepository, archiveAll, createStorage, needsRepository } from "./harness/backup_repository.js";

const LONG = { timeout: 1_200_000 };
const SUM = "select sum(n) from t";

/** A directory that keeps one full backup, and S3, which keeps two. The nodes are not started. */
async function create(context: TestContext) {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(3, { walSegment: "1MB", detect: "10s" }, withLastAsWitness),
  );
  cluster.losesCommits = true;
  const far = await createStorage(join(cluster.home.dir, "far"), "s3");
  const s3 = far.s3!;
  cluster.beforeRemoval.push(s3.stop);
  const { tool: _, ...location } = far.section;
  const second = { ...location, schedule: { full: "0 0 29 2 *", incremental: "off" }, retention: { full: 2 } };
  const { directory } = await addRepository(cluster, "directory", { second, retention: { full: 1 } });
  return { cluster, s3, directory };
}

async function untilBackedUp(cluster: TestCluster): Promise<string> {
  const { backup } = await cluster.untilStatus(
    "both backups",
    (status) => status.backup?.last != null && status.backup.second?.last != null,
  );
  expect(backup).toMatchObject({ next: null, second: { next: { type: "full" } } });
  const { leader } = await cluster.untilHealthy();
  expect(cluster.logEvents(leader, "backup_failed")).toEqual([]);
  await cluster.queryValue(leader, "create table t as select 1 as n");
  return leader;
}

async function insert(cluster: TestCluster, leader: string, n: number): Promise<void> {
  await cluster.queryValue(leader, `insert into t values (${n})`);
  await archiveAll(cluster, leader);
}

async function list(cluster: TestCluster) {
  const { code, stdout, stderr } = await runJson(cluster, "backup", "list");
  expect(stdout, stderr).not.toBe("");
  const [first, second] = backupListShape.parse(JSON.parse(stdout)).repositories?.map(({ contents }) => contents) ?? [];
  return { code, first, second };
}

async function restoredFrom(cluster: TestCluster, ...args: string[]) {
  const { code, stdout, stderr } = await runJson(cluster, "restore", "--on", "n1", ...args);
  expect(code, stdout + stderr).toBe(0);
  return restoreShape.parse(JSON.parse(stdout)).plan?.source;
}

describe("two repositories", await needsRepository("s3"), () => {
  test(
    "one that hangs stops nothing, catches up after a switchover, and shows WAL that is lost",
    LONG,
    async (context) => {
      const { cluster, s3, directory } = await create(context);
      cluster.startAll();
      const former = await untilBackedUp(cluster);
      const leader = former === "n1" ? "n2" : "n1";
      await archiveAll(cluster, former);
      let thaw = s3.freeze();
      await insert(cluster, former, 2);
      expect(clusterState(await untilProblem(cluster, "archive_suspended"))).toBe("degraded");
      expect(await list(cluster)).toMatchObject({ code: 1, first: { gaps: [] }, second: null });
      const metrics = await (await fetch(`http://${HOST}:${cluster.node(former).httpPort}/metrics`)).text();
      expect(metrics).toMatch(/^quorate_backup_failing\{repo="1".* 0\nquorate_backup_failing\{repo="2".* 1$/m);
      expect(await runJson(cluster, "switchover", "--to", leader)).toMatchObject({ code: 0 });
      await insert(cluster, leader, 4);
      expect(await restoredFrom(cluster, "--to", "latest")).toBe("backup");
      thaw();
      await waitFor("the missing WAL", HEAL_MS, () => cluster.logEvents(leader, "archive_caught_up").length > 0);
      const oldest = (await list(cluster)).second?.backups[0]?.label ?? "";
      expect(await backupJob(cluster, "verify", "--repo", "2", "--backup", oldest)).toMatchObject({
        ok: true,
        repo: 2,
      });

      // This time, the first repository expires the WAL before the second returns, and a backup to that one hangs.
      const hanging = backupJob(cluster, "now", "--repo", "2", "--type", "full");
      const sessions = "select count(*) from pg_stat_activity where application_name ~ '^pgBackRest'";
      await waitForValue(
        "the backup to begin",
        HEAL_MS,
        async () => (await cluster.queryValue(leader, sessions)) === "1" || null,
        50,
      );
      thaw = s3.freeze();
      for (const n of [8, 16]) await insert(cluster, leader, n);
      expect(await backupJob(cluster, "now", "--type", "full")).toMatchObject({ ok: true, repo: 1 });
      expect((await readdir(join(directory, "backup/tested"))).filter((name) => name.endsWith("F"))).toHaveLength(1);
      thaw();
      expect(await hanging).toMatchObject({ error: { code: "backup_repository_timeout" } });
      const afterGap = async () => {
        const listed = await list(cluster);
        return listed.second?.recoverable?.earlier?.length === 1 ? listed : null;
      };
      const { first, second } = await waitForValue("a range after the gap", HEAL_MS, afterGap, 3000);
      expect(first).toMatchObject({ gaps: [], recoverable: { earlier: [] } });
      expect(second?.gaps).toHaveLength(1);
      expect(second?.backups[0]?.label).toBe(oldest);
      expect(await restoredFrom(cluster, "--to", second?.backups[0]?.finished_at ?? "")).toBe("backup.second");
      await cluster.untilHealthy();
    },
  );

  test("restores the cluster, and recovers empty nodes, after the first is destroyed", LONG, async (context) => {
    const { cluster, directory } = await create(context);
    await rename(directory, `${directory}.aside`);
    cluster.startAll();
    expect(await untilProblem(cluster, "backup_repository_unreachable")).toMatchObject({
      leader: null,
      blocked: { code: "repository_unchecked" },
    });
    await rename(`${directory}.aside`, directory);
    let leader = await untilBackedUp(cluster);
    await cluster.queryValue(leader, "select pg_create_restore_point('early')");
    expect(await backupJob(cluster, "now", "--type", "full")).toMatchObject({
      ok: true,
      expired: [expect.any(String)],
    });
    expect(await restoredFrom(cluster, "--to-name", "early")).toBe("backup.second");

    await rm(directory, { recursive: true });
    await insert(cluster, leader, 2);
    expect(await backupJob(cluster, "now", "--repo", "2")).toMatchObject({ ok: true, repo: 2 });
    await cluster.queryValue(leader, "select pg_create_restore_point('before')");
    await insert(cluster, leader, 4);
    await expectReplaced(cluster, "--to-name", "before", "--commit");
    leader = await cluster.untilLeader();
    expect(await cluster.queryValue(leader, SUM)).toBe("3");
    await insert(cluster, leader, 8);

    await cluster.killNodes(cluster.ids);
    for (const id of cluster.ids) await rm(cluster.node(id).dataDir, { recursive: true });
    cluster.startAll();
    await cluster.untilStatus("the wait for a restore", ({ blocked }) => blocked?.code === "restore_required");
    expect(errorCode(await runJson(cluster, "restore", "--to", "latest"))).toBe("backup_repository_unreachable");
    await prepareCopy(cluster, "--to", "latest", "--repo", "2");
    expect(await replaceData(cluster, "--commit", "--yes")).toMatchObject({ ok: false, changed: false });
    await createStorage(directory, "directory");
    await expectReplaced(cluster, "--to", "latest", "--commit");
    await expectEverywhere(cluster, SUM, "11");
    await cluster.untilStatus("a backup in the new repository", ({ backup }) => backup?.last != null);
    expect(await backupJob(cluster, "verify")).toMatchObject({ ok: true, repo: 1 });
  });
});
