import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { adoptShape } from "../../../../src/features/adoption/schema.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser } from "../../../../src/platform/process/os_user.js";
import { readAutoConf } from "../../../../src/postgres/data_directory/auto_conf.js";
import { backUp, recommendedCommand } from "../../harness/backup_restore.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor, waitForValue } from "../../harness/waiting.js";
import { adoptUnmanaged, startUnmanaged, unmanagedDataDir } from "../adoption/harness/unmanaged.js";

async function makeArchive(cluster: TestCluster, name: string): Promise<string> {
  const archive = join(cluster.home.dir, name);
  await mkdir(archive, { mode: 0o700 });
  await chownToUser(await chooseOsUser({}), archive);
  return archive;
}

test("adopts a point-in-time restore of a lost cluster as a new cluster with a separate archive", async (context) => {
  const cluster = await dedicatedCluster(context);
  const archive = await makeArchive(cluster, "archive");
  const backup = unmanagedDataDir(cluster, "n1");
  const lost = await dedicatedCluster(context, await TestCluster.create(2));
  await lost.configure({ archive_command: await recommendedCommand(archive) });
  lost.startAll();
  const { leader: lostLeader } = await lost.untilHealthy();
  await lost.queryValue(lostLeader, "create table kept as select generate_series(1, 1000) as n");
  await mkdir(cluster.node("n1").dataDir, { recursive: true });
  await chownToUser(await chooseOsUser({}), cluster.node("n1").dataDir);
  await backUp({ host: HOST, port: lost.node(lostLeader).pgPort }, unmanagedDataDir(lost, lostLeader), backup);
  await lost.queryValue(lostLeader, "insert into kept values (1001)");
  await lost.queryValue(lostLeader, "select pg_create_restore_point('wanted')");
  await lost.queryValue(lostLeader, "delete from kept");
  const lastSegment = (await lost.queryValue(lostLeader, "select pg_walfile_name(pg_switch_wal())")) ?? "";
  await waitFor("the WAL to be archived", HEAL_MS, async () => (await readdir(archive)).includes(lastSegment));
  await lost.killNodes(lost.ids);

  // Follows docs/installation/converting.md. The recovery target stays in the file, as backup tools leave it.
  const restore = [`restore_command = 'cp ${archive}/%f %p'`, "recovery_target_name = 'wanted'"];
  const target = [...restore, "recovery_target_action = 'promote'", ""].join("\n");
  await writeFile(join(backup, "postgresql.auto.conf"), target);
  await writeFile(join(backup, "recovery.signal"), "");
  for (const name of ["postgresql.auto.conf", "recovery.signal"])
    await chownToUser(await chooseOsUser({}), join(backup, name));
  await writeFile(join(backup, "pg_hba.conf"), `local all all trust\nhost all all ${HOST}/32 trust\n`);
  await startUnmanaged(cluster, "n1", ["archive_mode=off", "synchronous_standby_names="]);
  await waitFor("recovery to end", HEAL_MS, async () => {
    return (await cluster.queryValue("n1", "select pg_is_in_recovery()").catch(() => null)) === "false";
  });

  await cluster.configure({ archive_command: await recommendedCommand(archive) });
  cluster.startAll();
  let reason = "";
  await waitForValue(
    () => `all refusals: ${reason}`,
    HEAL_MS,
    async () => {
      const { stdout } = await quorate(["adopt", "-c", cluster.home.config, "-o", "json", "--dry-run"], HEAL_MS);
      reason = stdout === "" ? "" : (adoptShape.parse(JSON.parse(stdout)).refusal?.reason ?? "");
      return reason.includes(`${archive}/`) && reason.includes("schema quorate") ? true : null;
    },
  );
  await cluster.queryValue("n1", "drop schema quorate cascade");
  const newArchive = await makeArchive(cluster, "own");
  for (const id of cluster.ids) await cluster.stopSidecar(id, "SIGINT");
  await cluster.configure({ archive_command: await recommendedCommand(newArchive) });
  cluster.startAll();
  await adoptUnmanaged(cluster);
  const { leader, term } = await cluster.untilHealthy();
  expect(leader).toBe("n1");
  // The followers' files also contain the recovery target. It must neither stop nor promote them.
  for (const id of cluster.ids)
    expect((await readAutoConf(unmanagedDataDir(cluster, id))).recovery_target_name).toBe("wanted");
  await cluster.queryValue("n1", "select pg_create_restore_point('wanted')");
  await cluster.queryValue("n1", "insert into kept values (1002)");
  await cluster.queryValue("n1", "select pg_switch_wal()");
  for (const id of cluster.ids) {
    const rows = () => cluster.queryValue(id, "select count(*) || ' ' || max(n) from kept");
    await waitFor(`all rows on ${id}`, HEAL_MS, async () => (await rows()) === "1002 1002");
  }
  await waitFor("a file in the new archive", HEAL_MS, async () => (await readdir(newArchive)).length > 0);
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
});
