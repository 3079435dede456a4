import { existsSync } from "node:fs";
import { mkdir, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { chooseOsUser, chownToUser } from "../../../../src/platform/process/os_user.js";
import { TestCluster } from "../../harness/cluster.js";
import { paste, untilAdvised } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { needsRepository } from "../backup/harness/backup_repository.js";
import {
  ADD_ROWS,
  COUNT,
  expectWritable,
  followStatus,
  forceRemove,
  lostCluster,
  pgdataOf,
  ROWS,
  stateOf,
} from "./harness/last_copy.js";

async function makeMountPoint(path: string): Promise<void> {
  await mkdir(path);
  await chownToUser(await chooseOsUser({}), path);
}

/** Starts the node as a snapshot of `pgdata` alone. @returns the hint of the refusal. */
async function expectRefused(cluster: TestCluster, id: string): Promise<string> {
  await rm(stateOf(cluster, id), { recursive: true });
  cluster.start(id);
  await untilAdvised(cluster, `quorate force-remove --keep ${id}`);
  const { refusal } = await forceRemove(cluster, `--keep ${id} --yes`);
  expect(refusal?.code).toBe("disk_missing");
  expect(existsSync(stateOf(cluster, id, "last_copy.json"))).toBe(false);
  return refusal?.next_step ?? "";
}

async function continueWithoutDisk(cluster: TestCluster, id: string, hint: string): Promise<void> {
  expect(await paste(cluster, /`(?:sudo )?(install [^`]+)`/.exec(hint)?.[1] ?? "false")).toMatchObject({ code: 0 });
  await followStatus(cluster, `quorate force-remove --keep ${id}`);
}

async function loseWalDisk(cluster: TestCluster, id: string): Promise<void> {
  const wal = join(pgdataOf(cluster, id), "pg_wal");
  await rm(wal, { recursive: true });
  await symlink(join(cluster.node(id).dataDir, "wal_disk"), wal);
}

describe("a missing WAL disk", await needsRepository("directory"), () => {
  const lost = lostCluster();

  test("stops the plan, and the printed command continues with the archive", async () => {
    const { cluster, follower, attach } = lost();
    await attach(follower, "stale");
    await loseWalDisk(cluster, follower);
    await continueWithoutDisk(cluster, follower, await expectRefused(cluster, follower));
    await expectWritable(cluster, follower, ROWS.archived);
  });

  test("on another node stops the plan until that sidecar is stopped", async () => {
    const { cluster, follower, other, attach } = lost();
    await attach(follower, "stale");
    await attach(other);
    await loseWalDisk(cluster, other);
    await expectRefused(cluster, other);
    cluster.start(follower);
    await cluster.untilStatus("two nodes", ({ nodes }) => nodes.filter(({ reachable }) => reachable).length === 2);
    expect((await forceRemove(cluster, `--keep ${follower} --yes`)).refusal?.code).toBe("source_unreadable");
    await cluster.stopSidecar(other);
    expect(await forceRemove(cluster, `--keep ${follower} --yes`)).toMatchObject({ ok: true });
    await expectWritable(cluster, follower, ROWS.archived);
  });
});

test("a missing tablespace stops the plan until it is mounted, or the printed command has run", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  const [disk, unmounted] = [join(cluster.home.dir, "disk"), join(cluster.home.dir, "unmounted")];
  await makeMountPoint(disk);
  cluster.startAll();
  const id = await cluster.leader();
  await cluster.queryValue(id, `create tablespace fast location '${disk}'`);
  await cluster.queryValue(id, `create table kept (n int); create table placed tablespace fast as select 1 as n`);
  const unmount = async () => {
    await cluster.queryValue(id, "checkpoint");
    await cluster.queryValue(id, `insert into placed values (2); ${ADD_ROWS}`);
    await cluster.killNode(id);
    await rename(disk, unmounted);
    await makeMountPoint(disk);
    return expectRefused(cluster, id);
  };
  await unmount();
  await rename(unmounted, disk);
  await followStatus(cluster, `quorate force-remove --keep ${id}`);
  expect(await cluster.queryValue(id, "select count(*) from placed")).toBe("2");

  await continueWithoutDisk(cluster, id, await unmount());
  expect(await cluster.queryValue(id, `drop table placed; ${COUNT}`)).toBe("200");
});
