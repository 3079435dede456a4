/** @module-tag gate */
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { chooseOsUser, chownToUser } from "../../../../src/platform/process/os_user.js";
import { historyFileName } from "../../../../src/postgres/data_directory/history_file.js";
import { backUp, queryRestored, recommendedCommand } from "../../harness/backup_restore.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";

test("a default restore has the newest row after an archive backlog, a switchover and a failover", async (context) => {
  const cluster = await dedicatedCluster(context);
  const user = await chooseOsUser({});
  const archive = join(cluster.home.dir, "archive");
  await mkdir(archive, { mode: 0o700 });
  await chownToUser(user, archive);
  const failureFlag = join(cluster.home.dir, "shut");
  await cluster.configure({
    archive_command: `test ! -e ${failureFlag} || { echo the archive is shut >&2; exit 1; }; ${await recommendedCommand(archive)}`,
  });
  cluster.startAll();
  const { leader: first } = await cluster.untilHealthy();
  await write(cluster, first, "create table rows_written (n int primary key)");
  await write(cluster, first, "insert into rows_written values (1)");
  const backup = join(cluster.home.dir, "backup");
  const { pgPort, dataDir } = cluster.node(first);
  await backUp({ host: "127.0.0.1", port: pgPort }, join(dataDir, "pgdata"), backup);

  // Archiving fails, the leader reports that, and it switches over with a backlog.
  await writeFile(failureFlag, "");
  const backlog: string[] = [];
  for (let n = 2; n <= 5; n++) {
    await write(cluster, first, `insert into rows_written values (${n})`);
    backlog.push((await cluster.queryValue(first, "select pg_walfile_name(pg_switch_wal())")) ?? "");
  }
  await waitFor("status to report the archive failure", HEAL_MS, async () => {
    const { stdout } = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
    return stdout.includes("archive_fails") && stdout.includes("the archive is shut");
  });
  expect((await quorate(["switchover", "-c", cluster.home.config])).code).toBe(0);
  const second = await cluster.untilLeader([first]);
  // At its next restartpoints, a standby removes the WAL that it considers archived.
  for (const id of [second, ...cluster.others(second)]) await write(cluster, id, "checkpoint");
  await rm(failureFlag);
  await waitForArchived(cluster, archive, backlog);

  const { leader: third, term: before } = await cluster.untilHealthy();
  await write(cluster, third, "insert into rows_written values (6)");
  await cluster.killPostmaster(third);
  const fourth = await cluster.untilLeaderAfter(before);
  const { term } = await cluster.untilHealthy();
  await write(cluster, fourth, "insert into rows_written values (7)");
  const last = (await cluster.queryValue(fourth, "select pg_walfile_name(pg_switch_wal())")) ?? "";
  const histories = Array.from({ length: (term ?? 0) - 1 }, (_, i) => historyFileName(BigInt(i + 2)));
  await waitForArchived(cluster, archive, [last, ...histories]);

  const allRowsSql = "select string_agg(n::text, ' ' order by n) from rows_written";
  expect(await queryRestored((await clusterBinaries()).binDir, backup, archive, allRowsSql)).toBe("1 2 3 4 5 6 7");
});

async function waitForArchived(cluster: TestCluster, archive: string, files: readonly string[]): Promise<void> {
  let missing = files;
  await waitFor(
    () => `${missing.join(", ")} to be archived: ${cluster.logTail().slice(-500)}`,
    2 * HEAL_MS,
    async () => {
      const names = new Set(await readdir(archive));
      missing = files.filter((file) => !names.has(file));
      return missing.length === 0;
    },
  );
}

/** Runs `sql` with retries, because a node opens client access shortly after it becomes leader or follower. */
async function write(cluster: TestCluster, id: string, sql: string): Promise<void> {
  let lastError = "";
  await waitFor(
    () => `${id} to accept "${sql}": ${lastError}`,
    HEAL_MS,
    () =>
      cluster.queryValue(id, sql).then(
        () => true,
        (error: unknown) => {
          lastError = String(error);
          return false;
        },
      ),
  );
}
