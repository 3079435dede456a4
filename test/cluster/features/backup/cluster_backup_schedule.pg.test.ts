import { existsSync } from "node:fs";
import { open, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { describe, expect, type TestContext, test } from "vitest";
import { SETTLE_MS } from "../../../../src/features/backup/service/leadership.js";
import { HOST, withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { isStillRunning, sendSignal } from "../../../../src/local_cluster/proc_files.js";
import { skipUnless } from "../../../support/runner/skip.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor, waitForValue } from "../../harness/waiting.js";
import { backupJob, backupList, untilProblem } from "./harness/backup_commands.js";
import { addRepository, needsRepository, setSection } from "./harness/backup_repository.js";

/** PostgreSQL from npm lacks it. */
const hasPgChecksums = existsSync(join((await clusterBinaries()).binDir, "pg_checksums"));

/** Two data nodes and a witness, with the first backup taken. */
async function clusterWithBackup(context: TestContext, keys = {}) {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { detect: "6s" }, withLastAsWitness));
  const repository = await addRepository(cluster, "directory", keys);
  cluster.startAll();
  const { backup } = await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
  const { leader } = await cluster.untilHealthy();
  const follower = leader === "n1" ? "n2" : "n1";
  const command = (...args: string[]) => quorate([...args, "-c", cluster.home.config, "--json"]);
  const job = (...args: string[]) => backupJob(cluster, ...args);
  const list = () => backupList(cluster);
  const scratch = join(cluster.node(follower).dataDir, "pgdata.verify");
  return { cluster, repository, leader, follower, first: backup?.last?.label ?? "", command, job, list, scratch };
}

async function findFile(directory: string, matches: (path: string) => boolean): Promise<string> {
  const path = (await readdir(directory, { recursive: true })).find(matches);
  if (path === undefined) throw new Error(`no matching file in ${directory}`);
  return join(directory, path);
}

/** Returns the original contents. */
async function damage(path: string, offset: number): Promise<Buffer> {
  const original = await readFile(path);
  const file = await open(path, "r+");
  await file.write(Buffer.alloc(16, 0x5a), 0, 16, offset).finally(() => file.close());
  return original;
}

describe("backups with pgBackRest", await needsRepository("directory"), () => {
  test("the leader takes a first backup, which a follower verifies", { tags: ["gate"] }, async (context) => {
    const { cluster, repository, leader, follower, first, job, list, scratch } = await clusterWithBackup(context);
    await cluster.queryValue(leader, "create table orders as select generate_series(1, 1000) as n");
    await repository.archiveAll(leader);
    const verified = await job("verify");
    expect(verified).toMatchObject({ exitCode: 0, ok: true, node: follower, backup: { label: first } });
    expect(verified.checks.map(({ result }) => result)).toEqual([
      ...Array(4).fill("passed"),
      hasPgChecksums ? "passed" : "skipped",
    ]);
    expect(existsSync(scratch)).toBe(false);
    const { backups, recoverable } = await list();
    expect(backups).toMatchObject([{ label: first, type: "full", node: leader, usable: true }]);
    expect(recoverable?.from).toBe(backups[0]?.finished_at);
    for (const id of cluster.ids)
      await waitFor(`the age of the backup in the metrics of ${id}`, HEAL_MS, async () => {
        const response = await fetch(`http://${HOST}:${cluster.node(id).httpPort}/metrics`);
        return /^quorate_backup_age_seconds\{/m.test(await response.text());
      });
  });

  test("a backup succeeds before the first checkpoint after a promotion has finished", async (context) => {
    const { cluster, leader, follower, command, job } = await clusterWithBackup(context);
    // This overrides the sidecar's value, which would end that checkpoint within seconds.
    await cluster.queryValue(follower, "alter system set checkpoint_completion_target = 0.9");
    await cluster.queryValue(follower, "select pg_reload_conf()");
    await cluster.queryValue(leader, "create table dirty with (fillfactor = 10) as select generate_series(1, 50000)");
    await command("switchover", "--to", follower);
    const { term } = await cluster.untilHealthy();
    const timeline = await cluster.queryValue(follower, "select timeline_id from pg_control_checkpoint()");
    expect(Number(timeline)).toBeLessThan(Number(term));
    expect(await job("now")).toMatchObject({ ok: true, node: follower });
  });

  test("a scheduled backup is taken exactly once across two leader changes", async (context) => {
    const setup = await clusterWithBackup(context);
    const { cluster, repository, leader, follower, first, command, job, list } = setup;
    const slot = new Date(Math.floor(Date.now() / 1000) * 1000);
    const daily = `${slot.getUTCSeconds()} ${slot.getUTCMinutes()} ${slot.getUTCHours()} * * *`;
    const keys = { schedule: { full: daily, incremental: "off" }, retention: { full: 2 } };
    await setSection(cluster, "backup", { ...repository.section, ...keys });
    expect(await command("reload", "--all")).toMatchObject({ code: 0 });
    const scheduled = (id: string) => cluster.logEvents(id, "backup_started").filter(({ data }) => data.slot !== null);
    const isCopying = async () =>
      (await readdir(join(repository.directory, "backup", "tested"))).filter((name) => name.endsWith("F")).length > 1;
    await waitFor("the scheduled backup to copy files", HEAL_MS, isCopying, 10);
    await cluster.killNode(leader);

    const { backup } = await cluster.untilStatus("the backup", (status) => status.backup?.last?.scheduled_at != null);
    expect(backup?.last).toMatchObject({ type: "full", node: follower, scheduled_at: slot.toISOString() });
    cluster.start(leader);
    await cluster.untilHealthy();
    expect(await command("switchover", "--to", leader)).toMatchObject({ code: 0 });
    const settledMs = performance.now() + SETTLE_MS + 2000;
    await waitFor("the new leader to consult the schedule", HEAL_MS, () => performance.now() > settledMs);
    // A requested backup waits for any scheduled one.
    expect(await job("now")).toMatchObject({ exitCode: 0, node: leader, backup: { type: "incremental" } });
    expect([scheduled(leader).length, scheduled(follower).length]).toEqual([1, 1]);
    expect((await list()).backups).toMatchObject([
      { label: first, scheduled_at: null },
      { label: backup?.last?.label },
      { type: "incremental", scheduled_at: null },
    ]);

    const full = await job("now", "--type", "full");
    const labels = (await list()).backups.filter(({ type }) => type === "full").map(({ label }) => label);
    expect(labels).toEqual([backup?.last?.label, full.backup?.label]);
  });

  test("a hung backup delays no switchover, and is aborted by it", async (context) => {
    const { cluster, leader, follower, first, command, job, list } = await clusterWithBackup(context);
    const aborted = job("now", "--type", "full");
    const find = () => cluster.processesOf(leader).find(({ args }) => args.includes("--type=full"));
    const tool = await waitForValue("pgBackRest to start", HEAL_MS, find, 20);
    sendSignal(tool, "SIGSTOP");
    expect(await command("switchover", "--to", follower)).toMatchObject({ code: 0 });
    expect(await aborted).toMatchObject({ exitCode: 1, error: { code: "backup_aborted" } });
    expect(isStillRunning(tool)).toBe(false);
    expect(await job("now")).toMatchObject({ exitCode: 0, node: follower });
    expect((await list()).backups).toMatchObject([{ label: first }, { type: "incremental" }]);
    // Replay crosses the change of the timeline.
    expect(await job("verify", "--backup", first)).toMatchObject({ exitCode: 0 });
  });

  test("a backup and a restore are cancelled only by their ids, and can be repeated", async (context) => {
    const { cluster, leader, follower, command, job, list } = await clusterWithBackup(context);
    const json = async (...args: string[]) => JSON.parse((await command(...args)).stdout);
    const hangAndCancel = async (node: string, argument: string) => {
      const find = () => cluster.processesOf(node).find(({ args }) => args.includes(argument));
      const tool = await waitForValue("pgBackRest to start", HEAL_MS, find, 20);
      sendSignal(tool, "SIGSTOP");
      expect(await json("cancel")).toMatchObject({ ok: true, orders: [], other_jobs: [{ node }] });
      const { orders } = await json("status");
      expect(orders).toMatchObject([{ node, cancellable: true }]);
      expect(await json("cancel", "--job", orders[0].job)).toMatchObject({ orders: [{ node, taken_back: true }] });
      await waitFor("pgBackRest to exit", HEAL_MS, () => !isStillRunning(tool));
    };
    expect(errorCode(await command("cancel", "--job", "unknown"))).toBe("job_unknown");

    const backup = job("now", "--type", "full");
    await hangAndCancel(leader, "--type=full");
    expect(await backup).toMatchObject({ exitCode: 1, error: { code: "cancelled" } });
    expect(await job("now")).toMatchObject({ exitCode: 0 });
    expect((await list()).backups).toMatchObject([{ type: "full" }, { type: "incremental" }]);

    const restore = () => json("restore", "--to", "latest", "--on", follower);
    const restoring = restore();
    await hangAndCancel(follower, "restore");
    expect(await restoring).toMatchObject({ ok: false, error: { code: "cancelled" } });
    expect((await readdir(cluster.node(follower).dataDir)).filter((name) => name.includes(".restored"))).toEqual([]);
    expect(await restore()).toMatchObject({ ok: true });
  });

  test("a verification fails for damage and gaps, and leaves nothing behind after a crash", async (context) => {
    const options = { "compress-type": "none", "repo1-bundle": "y", "job-retry": "0" };
    const setup = await clusterWithBackup(context, { options });
    const { cluster, repository, leader, follower, first, command, job, list, scratch } = setup;
    const expectFailure = async (name: string) => {
      const { exitCode, error, checks } = await job("verify", "--backup", first);
      expect([exitCode, error?.code, checks.at(-1)]).toMatchObject([
        1,
        "backup_verification_failed",
        { name, result: "failed" },
      ]);
      expect(existsSync(scratch)).toBe(false);
    };
    await repository.archiveAll(leader);
    await cluster.queryValue(leader, "create table orders as select generate_series(1, 1000) as n");
    const name = await cluster.queryValue(leader, "select pg_walfile_name(pg_current_wal_lsn())");
    await repository.archiveAll(leader);
    const segment = await findFile(repository.directory, (path) => basename(path).startsWith(`${name}-`));

    const intactSegment = await damage(segment, 20_000);
    await expectFailure("wal_archive");
    await writeFile(segment, intactSegment);
    await untilProblem(cluster, "backup_verification_failed");

    await repository.archiveAll(leader);
    await rename(segment, join(cluster.home.dir, "segment"));
    await expectFailure("wal_archive");
    await rename(join(cluster.home.dir, "segment"), segment);

    const now = () => new Date().toISOString();
    const before = (await list()).recoverable?.to ?? now();
    await repository.archiveAll(leader);
    const archivedAt = now();
    const after = (await list()).recoverable?.to ?? "";
    expect([before < after, after < archivedAt]).toEqual([true, true]);

    const bundle = await findFile(repository.directory, (path) => path.endsWith(`${first}/bundle/1`));
    const intactBundle = await damage(bundle, 100_000);
    await expectFailure("backup_checksums");
    await writeFile(bundle, intactBundle);

    const interrupted = command("backup", "verify");
    await waitFor("the private server", HEAL_MS, () => existsSync(join(scratch, "data", "postmaster.pid")), 5);
    await cluster.killSidecar(follower);
    cluster.start(follower);
    expect(errorCode(await interrupted)).toBe("outcome_unknown");
    await waitFor("the scratch directory to be removed", HEAL_MS, () => !existsSync(scratch));
    await untilProblem(cluster, "backup_damaged");
    expect(await list()).toMatchObject({ backups: [{ damaged: true }], recoverable: null });
    expect(await job("expire")).toMatchObject({ error: { code: "backups_kept" } });
    expect(await job("now")).toMatchObject({ exitCode: 0, backup: { type: "full" } });
    await cluster.untilHealthy();
    expect(await job("verify", "--backup", first)).toMatchObject({ exitCode: 0 });
    expect((await list()).backups.filter(({ damaged }) => damaged)).toEqual([]);
  });

  test(
    "a verification finds a corrupt page that the tool did not check",
    skipUnless(hasPgChecksums, "needs pg_checksums"),
    async (context) => {
      const options = { "compress-type": "lz4", "repo1-bundle": "y", "checksum-page": "n" };
      const { cluster, leader, job } = await clusterWithBackup(context, { options });
      await cluster.queryValue(leader, "create table orders as select generate_series(1, 1000) as n");
      await cluster.queryValue(leader, "vacuum freeze orders");
      await cluster.queryValue(leader, "checkpoint");
      const table = (await cluster.queryValue(leader, "select pg_relation_filepath('orders')")) ?? "";
      await damage(join(cluster.node(leader).dataDir, "pgdata", table), 4000);
      expect(await job("now", "--type", "full")).toMatchObject({ exitCode: 0 });
      const { exitCode, checks } = await job("verify");
      expect([exitCode, checks.at(-1)]).toMatchObject([1, { name: "page_checksums", result: "failed" }]);
    },
  );
});
