/** Follows the hints about backups and restores, each to a healthy cluster with a backup that can be restored. */
import { chmod, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { TestCluster } from "../../harness/cluster.js";
import { followHint, paste, untilHint, untilRepaired } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { directoriesOf, expectEverywhere } from "../restore/harness/restore_commit.js";
import { backupJob } from "./harness/backup_commands.js";
import { addRepository, needsRepository } from "./harness/backup_repository.js";

describe("hints about backups", await needsRepository("directory"), () => {
  test("from the first backup to the end of a restore", async (context) => {
    const cluster = await dedicatedCluster(
      context,
      await TestCluster.bootstrap({ walSegment: "1MB", detect: "8s" }, withLastAsWitness),
    );
    const options = { "compress-type": "lz4", "repo1-bundle": "y", "job-retry": "0" };
    const repository = await addRepository(cluster, "directory", { options });
    const backups = join(repository.directory, "backup/tested");
    const expectVerified = async (code: string) => {
      expect(await backupJob(cluster, "verify")).toMatchObject({ exitCode: 0 });
      await untilRepaired(cluster, code);
    };

    // Follows features/reload/rolling_reload.ts: reload
    const refused = await paste(cluster, "quorate reload --all");
    await followHint(cluster, refused.stdout + refused.stderr, "quorate reload --all --switchover");
    await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
    await untilRepaired(cluster, "backup_needs_restart");

    // Follows features/backup/decide/problems.ts: backup now
    await chmod(backups, 0o555);
    expect(await backupJob(cluster, "now")).toMatchObject({ exitCode: 1 });
    await chmod(backups, 0o750);
    await followHint(cluster, await untilHint(cluster, "backup_failed"), "quorate backup now");
    await expectVerified("backup_failed");

    // Follows features/backup/decide/problems.ts: backup now
    const full = (await readdir(backups)).findLast((name) => name.endsWith("F")) ?? "";
    await rm(join(backups, full, "bundle/1"));
    expect(await backupJob(cluster, "verify")).toMatchObject({ exitCode: 1 });
    await followHint(cluster, await untilHint(cluster, "backup_verification_failed"), "quorate backup now --type full");
    await expectVerified("backup_verification_failed");

    // Follows postgres/backup_repository/presence.ts: backup now
    for (const name of await readdir(repository.directory))
      await rm(join(repository.directory, name), { recursive: true });
    const { stdout, stderr } = await paste(cluster, "quorate backup now");
    await followHint(cluster, stdout + stderr, "quorate backup now --new-repository");
    const { leader } = await untilRepaired(cluster, "backup_repository_missing");

    // Follows features/restore/text.ts: restore
    for (const sql of ["create table kept as select 1", "select pg_create_restore_point('a')", "drop table kept"])
      await cluster.queryValue(leader, sql);
    const prepared = await paste(cluster, "quorate restore --to-name a");
    await followHint(cluster, prepared.stdout, "quorate restore --commit", "--yes");
    await expectEverywhere(cluster, "table kept", "1");

    // Follows postgres/data_replacement/kept_data.ts: restore
    await followHint(
      cluster,
      await untilHint(cluster, "previous_data_kept"),
      "quorate restore --remove-previous",
      "--yes",
    );
    await untilRepaired(cluster, "previous_data_kept");
    expect(directoriesOf(cluster, leader, "previous")).toEqual([]);
  });
});
