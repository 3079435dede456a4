import { mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, type TestContext, test } from "vitest";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser } from "../../../../src/platform/process/os_user.js";
import { NEEDS_ROOT } from "../../../support/runner/skip.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { followHint, untilHint, untilRepaired } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { SmallDisk } from "../../harness/small_disk.js";
import { waitFor, waitForValue } from "../../harness/waiting.js";
import { expectEverywhere, expectReplaced, runJson } from "../restore/harness/restore_commit.js";
import { copyFiles, queryCopy, restore, restoreCommand, restoreTo } from "../restore/harness/restored_copy.js";
import { backupJob, backupList, loseSegment, untilProblem } from "./harness/backup_commands.js";
import { addRepository, needsRepository, setSection } from "./harness/backup_repository.js";

const COUNT = "select count(*) from t";
const user = await chooseOsUser({});

/** Two data nodes and a witness. `start` takes a backup, and then creates 5000 rows. */
async function plan(context: TestContext, full: number) {
  const planned = await TestCluster.create(3, { walSegment: "1MB", detect: "6s" }, withLastAsWitness);
  const cluster = await dedicatedCluster(context, planned);
  const options = { "compress-type": "lz4", "repo1-bundle": "y", "job-retry": "0" };
  const repository = await addRepository(cluster, "directory", { options, retention: { full } });
  const start = async () => {
    cluster.startAll();
    await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
    const { leader } = await cluster.untilHealthy();
    await cluster.queryValue(
      leader,
      "create table t with (autovacuum_enabled = off) as select generate_series(1, 5000)",
    );
    return { leader, follower: leader === "n1" ? "n2" : "n1" };
  };
  const mount = async (path: string) => {
    const disk = new SmallDisk(path, 1024);
    cluster.beforeRemoval.push(async () => {
      await cluster.killNodes(cluster.ids);
      disk.unmount();
    });
    await chownToUser(user, path);
    return disk;
  };
  return { cluster, repository, start, mount };
}

describe("faults of backups", await needsRepository("directory"), () => {
  // Follows features/backup/decide/problems.ts: reinit
  test("a backup with a corrupt page is reported, replaces no other, and is avoided", async (context) => {
    const { cluster, start } = await plan(context, 2);
    const { leader, follower } = await start();
    for (const sql of ["vacuum freeze t", "checkpoint"]) await cluster.queryValue(leader, sql);
    const intact = (await backupJob(cluster, "now", "--type", "full")).backup?.label;
    const path = await cluster.queryValue(leader, "select pg_relation_filepath('t')");
    const file = await open(join(cluster.node(leader).dataDir, "pgdata", path!), "r+");
    await file.write("damaged!", 6000).finally(() => file.close());
    const damaged = await backupJob(cluster, "now", "--type", "full");
    expect(damaged).toMatchObject({ exitCode: 1, error: { code: "backup_damaged" } });
    expect(JSON.stringify(cluster.logEvents(leader, "backup_warning"))).toContain(path);
    const hint = await untilHint(cluster, "backup_damaged");
    expect(await backupJob(cluster, "expire")).toMatchObject({ exitCode: 1, error: { code: "backups_kept" } });
    const states = async () => (await backupList(cluster)).backups.map((backup) => backup.damaged);
    expect(await states()).toEqual([false, false, true]);

    const forced = await restore(cluster, "--to", "latest", "--on", follower, "--backup", damaged.backup!.label);
    expect(forced).toMatchObject({ ok: true, warnings: [{ code: "backup_damaged" }] });
    expect(await restoreTo(cluster, "--to", "latest", "--on", follower)).toMatchObject({ backup: intact });
    expect(await queryCopy(cluster, follower, COUNT)).toBe("5000");

    expect(await runJson(cluster, "switchover", "--to", follower)).toMatchObject({ code: 0 });
    await waitFor("an intact backup", HEAL_MS, () => cluster.logEvents(follower, "backups_expired").length > 0);
    expect(await states()).toEqual([false, true, false]);
    await untilHint(cluster, "corrupt_pages", leader);
    await cluster.stopSidecar(leader, "SIGHUP");
    await followHint(cluster, hint, "quorate reinit", `${leader} --yes`);
    cluster.start(leader);
    await expectEverywhere(cluster, COUNT, "5000");
  });

  test("a gap splits the range and causes a backup, and both ranges can be restored to their ends", async (context) => {
    const { cluster, repository, start } = await plan(context, 1);
    const { leader, follower } = await start();
    const createdAt = new Date().toISOString();
    await repository.archiveAll(leader);
    const isListed = async () => {
      await repository.archiveAll(leader);
      // The time of the last segment's file is listed only while it is the last.
      return Date.parse((await backupList(cluster)).recoverable!.to) > Date.parse(createdAt) + 5000;
    };
    await waitFor("the range to include the table", HEAL_MS, isListed, 2000);
    await cluster.queryValue(leader, "insert into t values (0)");
    const lostAt = new Date().toISOString();
    const { segment, gaps, ranges } = await loseSegment({ cluster, repository }, leader);
    expect([gaps, ranges.length]).toEqual([[{ first_segment: segment, last_segment: segment }], 2]);
    expect(cluster.logEvents(leader, "backup_started").at(-1)?.data.cause).toBe("archive_gap");
    for (const [index, { to }] of ranges.entries()) {
      expect(await restore(cluster, "--to", to, "--on", follower)).toMatchObject({ error: null });
      expect(await queryCopy(cluster, follower, COUNT)).toBe(String(5000 + index));
    }
    expect((await restore(cluster, "--to", lostAt, "--on", follower)).error?.code).toBe("target_not_reached");
    await cluster.untilHealthy();
  });

  // Follows postgres/backup_repository/pgbackrest/cli.ts: reload
  test("a stanza without archive.info has no recoverable range, and the hint restores archiving", async (context) => {
    const { cluster, repository, start } = await plan(context, 1);
    const { follower } = await start();
    for (const name of ["archive.info", "archive.info.copy"])
      await rm(join(repository.directory, "archive/tested", name));
    for (const options of [[], ["--new-repository"]])
      expect(await backupJob(cluster, "now", ...options)).toMatchObject({
        error: { code: "backup_repository_missing" },
      });
    const hint = await untilHint(cluster, "backup_repository_missing");
    expect((await cluster.status())?.backup).toMatchObject({ repository_up: false, recoverable: null });

    await setSection(cluster, "backup", { ...repository.section, schedule: "off", stanza: "unused" });
    await followHint(cluster, hint, "quorate reload --all --switchover");
    await cluster.untilStatus("a backup in the new stanza", ({ backup }) => backup?.recoverable != null);
    await untilRepaired(cluster, "backup_repository_missing");
    await restoreTo(cluster, "--to", "latest", "--on", follower);
    expect(await queryCopy(cluster, follower, COUNT)).toBe("5000");
  });

  test("an unmounted repository is not created again, except on request", async (context) => {
    const { cluster, repository, start } = await plan(context, 1);
    const { leader, follower } = await start();
    const { directory } = repository;
    const unmount = async () => {
      await rename(directory, `${directory}.real`);
      await mkdir(directory);
      await chownToUser(user, directory);
    };
    expect(await runJson(cluster, "backup", "list", "--node", follower)).toMatchObject({ code: 0 });
    await unmount();
    await cluster.queryValue(leader, "insert into t values (0)");
    expect(await runJson(cluster, "switchover", "--to", follower)).toMatchObject({ code: 0 });
    expect(await backupJob(cluster, "now")).toMatchObject({ error: { code: "backup_repository_missing" } });
    await untilProblem(cluster, "backup_repository_missing");
    expect(await readdir(directory)).toEqual([]);
    await rename(`${directory}.real`, directory);
    await repository.archiveAll(follower);
    await restoreTo(cluster, "--to", "latest", "--on", follower);
    expect(await queryCopy(cluster, follower, COUNT)).toBe("5001");

    await unmount();
    expect(await backupJob(cluster, "now", "--new-repository")).toMatchObject({
      exitCode: 0,
      backup: { type: "full" },
    });
    // The new stanza suffices after the loss of all disks, also for a time that no commit follows.
    await cluster.killNodes(cluster.ids);
    const quietAt = new Date().toISOString();
    const empty = await dedicatedCluster(
      context,
      await TestCluster.create(3, { walSegment: "1MB" }, withLastAsWitness),
    );
    await setSection(empty, "backup", { ...repository.section, schedule: "off" });
    empty.startAll();
    await empty.untilStatus("the refusal to bootstrap", (status) => status.blocked?.code === "restore_required");
    expect(await restore(empty, "--to", quietAt)).toMatchObject({ error: null, warnings: [{ code: "archive_ends" }] });
    await expectReplaced(empty, "--commit");
    await expectEverywhere(empty, COUNT, "5001");
  });

  test("a full repository is freed of the failed backup, and by a lower retention", NEEDS_ROOT, async (context) => {
    const { cluster, repository, start, mount } = await plan(context, 4);
    const disk = await mount(repository.directory);
    const { leader, follower } = await start();
    for (const type of ["incremental", "full"]) expect((await backupJob(cluster, "now", "--type", type)).ok).toBe(true);
    const labels = (await backupList(cluster)).backups.map(({ label }) => label);
    const stored = async () =>
      (await readdir(join(repository.directory, "backup/tested"))).filter((n) => /^\d/.test(n));
    disk.shrink(2);
    expect((await backupJob(cluster, "now", "--type", "full")).error).toMatchObject({ code: "backup_repository_full" });
    expect(await stored()).toEqual(labels);
    await setSection(cluster, "backup", { ...repository.section, schedule: "off", retention: { full: 1 } });
    disk.shrink(0);
    expect(await runJson(cluster, "reload", "--all")).toMatchObject({ code: 0 });
    expect(await backupJob(cluster, "expire")).toMatchObject({ error: null, expired: labels.slice(0, 2) });
    expect(await stored()).toEqual(labels.slice(2));
    await repository.archiveAll(leader);
    await restoreTo(cluster, "--to", "latest", "--on", follower);
    expect(await queryCopy(cluster, follower, COUNT)).toBe("5000");
  });

  test("too little disk space for the copy ends the restore, and loses nothing", NEEDS_ROOT, async (context) => {
    const { cluster, start, mount } = await plan(context, 1);
    const disk = await mount(cluster.node("n1").dataDir);
    await start();
    const args = ["--to", "latest", "--on", "n1", "--commit", "--yes"];
    disk.shrink(135);
    const refused = await restoreCommand(cluster, ...args);
    expect([refused.code, errorCode(refused)]).toEqual([4, "disk_full"]);
    disk.grow();
    const running = restore(cluster, ...args);
    await waitForValue("the restore to begin", HEAL_MS, async () => (await copyFiles(cluster, "n1"))[0], 10);
    disk.shrink(100);
    expect(await running).toMatchObject({ exitCode: 1, error: { code: "disk_full" } });
    expect(await copyFiles(cluster, "n1")).toEqual([]);
    disk.grow();
    await expectEverywhere(cluster, COUNT, "5000");
  });
});
