import { execFile } from "node:child_process";
import { readdir, readlink, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { PrivateDisks } from "../harness/private_disks.js";
import { canCreateMountNamespace } from "../harness/private_dns.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitForValue } from "../harness/waiting.js";

test("reclones a wiped node whose tablespace disk survived, after the command that status prints", async (context) => {
  context.skip(!(await canCreateMountNamespace()), "cannot create a mount namespace");
  const cluster = await dedicatedCluster(context, await TestCluster.create());
  const disks = await PrivateDisks.create(cluster);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  await cluster.queryValue(leader, `create tablespace fast location '${disks.path}'`);
  await cluster.queryValue(leader, "create table placed tablespace fast as select generate_series(1, 1000) as i");
  await cluster.untilHealthy();
  const [victim = ""] = cluster.others(leader);
  const [version = ""] = await readdir(disks.of(victim));

  await cluster.killNode(victim);
  const { dataDir } = cluster.node(victim);
  for (const name of await readdir(dataDir)) await rm(join(dataDir, name), { recursive: true });
  cluster.start(victim);
  const command = await waitForValue("status to print the command", HEAL_MS, async () => {
    const { stdout } = await quorate(["status", "-c", cluster.home.config]);
    return /`sudo (mv [^`]+)`/.exec(stdout)?.[1] ?? null;
  });
  expect(command).toContain(disks.path);
  expect(await readdir(disks.of(victim))).toEqual([version]);

  await promisify(execFile)("sh", ["-c", command.replaceAll(disks.path, disks.of(victim))]);
  await cluster.untilHealthy();
  const [oid = ""] = await readdir(join(dataDir, "pgdata/pg_tblspc"));
  expect(await readlink(join(dataDir, "pgdata/pg_tblspc", oid))).toBe(disks.path);
  expect(await readdir(disks.of(victim))).toEqual([version, `kept.${version}`]);
  expect(await cluster.queryValue(victim, "select count(*) from placed")).toBe("1000");
});
