/** `quorate reinit` on stopped nodes whose data has commits that the cluster lacks. */
import { existsSync } from "node:fs";
import { mkdir, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { lostShape } from "../../../src/features/quorum_loss/schema/lost.js";
import { rejoinShape } from "../../../src/features/quorum_loss/schema/rejoin.js";
import { restoreCommitShape } from "../../../src/features/restore/schema.js";
import { needsRepository } from "../features/backup/harness/backup_repository.js";
import {
  directoriesOf,
  expectEverywhere,
  expectReplaced,
  removeAllPrevious,
  runJson,
  sharedBackedUpCluster,
} from "../features/restore/harness/restore_commit.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { followHint, untilAdvised, untilHint, untilRepaired } from "../harness/hints.js";
import { reinitRefusal } from "../harness/reinit.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const LONG = { timeout: 5 * HEAL_MS };
const ROWS = "select string_agg(name, ' ' order by name) from orders";

async function succeed(cluster: TestCluster, ...args: string[]): Promise<unknown> {
  const { code, stdout, stderr } = await runJson(cluster, ...args);
  expect(code, stdout + stderr).toBe(0);
  return JSON.parse(stdout);
}

// Follows postgres/data_replacement/kept_data.ts: readmit
// Follows core/view/membership.ts: readmit
test("a force-removed node keeps the lost commits, whether or not it was notified", LONG, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap());
  cluster.losesCommits = true;
  const removed = await cluster.leader();
  const [survivor = "", other = ""] = cluster.others(removed);
  await cluster.killNode(survivor);
  await cluster.queryValue(removed, "create table orders (name text)");
  await cluster.queryValue(removed, "insert into orders values ('acknowledged')");
  await cluster.killNodes([removed, other]);
  cluster.start(survivor);
  await cluster.untilStatus("the missing quorum", ({ blocked }) => blocked?.code === "not_enough");
  await succeed(cluster, "force-remove", removed, other, "--yes");

  expect(await reinitRefusal(cluster, removed)).toBe("force_removed");
  expect(await reinitRefusal(cluster, removed, "--discard-old-data")).toBe("force_removed");
  cluster.start(removed);
  await waitFor(`${removed} to be notified`, HEAL_MS, () => cluster.logEvents(removed, "given_up").length > 0);
  await cluster.stopSidecar(removed, "SIGHUP");
  expect(await reinitRefusal(cluster, removed)).toBe("force_removed");

  for (const id of [removed, other]) cluster.start(id);
  await waitFor(`${other} to be notified`, HEAL_MS, () => cluster.logEvents(other, "given_up").length > 0);
  await cluster.untilStatus("all sidecars to run", ({ nodes }) => nodes.every(({ reachable }) => reachable));
  const { rows } = lostShape.parse(await succeed(cluster, "lost-commits", "--rows"));
  expect(rows?.map(({ values }) => values)).toContainEqual({ name: "acknowledged" });

  // The new incarnation can be reinitialized, which leaves the old data alone.
  const readmitted = await followHint(
    cluster,
    await untilAdvised(cluster, "quorate readmit"),
    "quorate readmit",
    "--yes -o json",
  );
  const oldData = rejoinShape.parse(JSON.parse(readmitted)).nodes.flatMap((node) => node.old_data);
  await cluster.queryValue(survivor, "create table orders as select 'later'::text as name");
  await expectEverywhere(cluster, "select count(*) from pg_class where relname = 'orders'", "1");
  await cluster.stopSidecar(removed, "SIGHUP");
  expect(await reinitRefusal(cluster, removed)).toBeUndefined();
  cluster.start(removed);
  await expectEverywhere(cluster, ROWS, "later");
  expect(oldData.map((dir) => existsSync(join(dir, "global", "pg_control")))).toEqual([true, true]);

  for (const id of [removed, other]) {
    const hint = await untilHint(cluster, "old_data_kept", id);
    await followHint(cluster, hint, `quorate readmit ${id} --discard-old-data`, "--yes");
  }
  await untilRepaired(cluster, "old_data_kept");
  expect(oldData.filter((dir) => existsSync(dir))).toEqual([]);
});

describe("after a restore", await needsRepository("commands"), () => {
  const shared = sharedBackedUpCluster("commands");

  test("a node keeps the replaced data, and no backup expires while any member has it", LONG, async () => {
    const { cluster } = shared();
    const leader = await cluster.leader();
    const [late = ""] = cluster.others(leader);
    await cluster.queryValue(leader, "create table orders as select 'a'::text as name");
    await cluster.queryValue(leader, "select pg_create_restore_point('a')");
    await cluster.queryValue(leader, "insert into orders values ('b')");
    await expectEverywhere(cluster, "select count(*) from pg_class where relname = 'orders'", "1");
    await expectEverywhere(cluster, ROWS, "a b");
    // The node cannot clone while this path is taken.
    const obstacle = join(cluster.node(late).dataDir, "pgdata.clone");
    await mkdir(obstacle);
    const restoring = runJson(cluster, "restore", "--to-name", "a", "--commit", "--on", leader, "--yes");
    await waitFor("the restore", 2 * HEAL_MS, () => cluster.logEvents(leader, "restore_established").length > 0);
    await cluster.killNode(late);
    await rmdir(obstacle);
    expect(directoriesOf(cluster, late, "previous")).toEqual([]);
    expect(await reinitRefusal(cluster, late)).toBe("previous_data_needed");
    expect(await reinitRefusal(cluster, late, "--discard-old-data", "--dry-run")).toBeUndefined();

    cluster.start(late);
    expect(restoreCommitShape.parse(JSON.parse((await restoring).stdout))).toMatchObject({ changed: true });
    await expectEverywhere(cluster, ROWS, "a");
    await cluster.stopSidecar(late, "SIGHUP");
    expect(await reinitRefusal(cluster, late)).toBeUndefined();
    cluster.start(late);
    await expectEverywhere(cluster, ROWS, "a");
    expect(directoriesOf(cluster, late, "previous")).toHaveLength(1);
    await expectReplaced(cluster, "--undo");
    const last = await expectEverywhere(cluster, ROWS, "a b");

    const keptFor = async () => {
      // The first backup of a history expires nothing anyway.
      await waitFor("a backup", HEAL_MS, async () => (await runJson(cluster, "backup", "now")).code === 0);
      const before = cluster.logEvents(last, "backups_kept").length;
      await succeed(cluster, "backup", "now");
      return cluster
        .logEvents(last, "backups_kept")
        .slice(before)
        .map(({ data }) => data.nodes);
    };
    await succeed(cluster, "restore", "--remove-previous", "--on", last, "--yes");
    expect(await keptFor()).toEqual([cluster.others(last)]);
    await removeAllPrevious(cluster);
    expect(await keptFor()).toEqual([]);
  });
});
