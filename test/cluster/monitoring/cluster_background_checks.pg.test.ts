import { chmod, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parseDocument } from "yaml";
import { HOST, withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { backupJob } from "../features/backup/harness/backup_commands.js";
import { addRepository, needsRepository } from "../features/backup/harness/backup_repository.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

/** The checks whose last success is at least this old. */
async function olderThan(seconds: number, cluster: TestCluster, id: string): Promise<string[]> {
  const text = await (await fetch(`http://${HOST}:${cluster.node(id).httpPort}/metrics`)).text();
  const ages = [...text.matchAll(/^quorate_check_age_seconds\{.*check="(\w+)".*\} (\d+)$/gm)];
  expect(ages).not.toEqual([]);
  return ages.flatMap(([, name, age]) => (Number(age) >= seconds ? name! : []));
}

test("every check succeeds with TLS, automatic reload and a delayed standby", { timeout: 600_000 }, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { detect: "8s" }));
  const document = parseDocument(await readFile(cluster.home.config, "utf8"));
  document.setIn(["automatic", "reload"], true);
  document.setIn(["nodes", "n3", "observer"], true);
  document.setIn(["nodes", "n3", "postgres", "settings", "recovery_min_apply_delay"], "1h");
  await writeFile(cluster.home.config, document.toString());
  cluster.startAll();
  await cluster.untilStatus("both standbys", ({ nodes }) => nodes.filter(({ streaming }) => streaming).length === 2);
  await cluster.queryValue(await cluster.leader(), "create table t ()");
  // A check that never succeeds is as old as this wait.
  const startedMs = performance.now();
  const limit = () => (performance.now() - startedMs) / 1000 - 30;
  const stale = () => Promise.all(cluster.ids.map((id) => olderThan(limit(), cluster, id)));
  await expect.poll(stale, { timeout: 90_000 + HEAL_MS, interval: 1000 }).toEqual([[], [], []]);
});

describe("background checks", await needsRepository("directory"), () => {
  test("failures survive a restart and a switchover, and end with a success", { timeout: 600_000 }, async (context) => {
    const planned = await TestCluster.create(3, { walSegment: "1MB", detect: "8s" }, withLastAsWitness);
    const cluster = await dedicatedCluster(context, planned);
    const options = { "compress-type": "lz4", "repo1-bundle": "y", "job-retry": "0" };
    const backups = join((await addRepository(cluster, "directory", { options })).directory, "backup/tested");
    cluster.startAll();
    await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
    const { leader } = await cluster.untilHealthy();
    const follower = leader === "n1" ? "n2" : "n1";
    const untilReports = (id: string, problem: string) =>
      cluster.untilStatus(`${problem} on ${id}`, ({ nodes }) =>
        nodes.some((node) => node.id === id && node.troubles?.some(({ code }) => code === problem)),
      );

    // A file cannot be renamed over a directory.
    const positions = join(cluster.node(leader).dataDir, "state/positions.json");
    await expect
      .poll(() => rm(positions, { force: true }).then(() => mkdir(positions)), { timeout: HEAL_MS })
      .toBeUndefined();
    await cluster.queryValue(leader, "create table t ()");
    await chmod(backups, 0o555);
    expect(await backupJob(cluster, "now", "--type", "full")).toMatchObject({ exitCode: 1 });
    await untilReports(leader, "backup_failed");
    await waitFor("the overdue check", 60_000 + HEAL_MS, () => cluster.logEvents(leader, "check_overdue").length > 0);
    // All other checks succeed, also those with a longer limit.
    const stale = () => Promise.all([leader, follower, "n3"].map((id) => olderThan(60, cluster, id)));
    await expect.poll(stale, { timeout: HEAL_MS, interval: 1000 }).toEqual([["positions"], [], []]);

    // The leader switches over as it stops.
    await cluster.stopSidecar(leader);
    await untilReports(follower, "backup_failed");
    cluster.start(leader);
    await waitFor("the next sidecar", HEAL_MS, () => cluster.logEvents(leader, "check_overdue").length > 1);
    await untilReports(leader, "check_overdue");
    await rm(positions, { recursive: true });
    await waitFor("the recovery", HEAL_MS, () => cluster.logEvents(leader, "check_recovered").length > 0);

    await untilReports(follower, "backup_failed");
    await chmod(backups, 0o750);
    expect(await backupJob(cluster, "now")).toMatchObject({ exitCode: 0 });
    await cluster.untilHealthy();
  });
});
