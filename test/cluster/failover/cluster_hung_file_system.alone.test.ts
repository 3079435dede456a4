/** A file system that never responds covers the leader's `data_dir`. It would also block other tests that list mounts. */
import { existsSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { hangDirectory } from "../../support/hung_file_system.js";
import { beginUnderLoad, check, POLL } from "../fencing/unsupervised.js";
import { TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";

test("the sidecar fences its primary, and keeps responding", async (context) => {
  context.skip(process.geteuid?.() !== 0, "requires root");
  context.skip(!existsSync("/dev/fuse"), "no FUSE");
  const cluster = await dedicatedCluster(context, await TestCluster.create(3));
  cluster.startAll();
  const { leader, followers, checker, expectNoLoss } = await beginUnderLoad(cluster);
  const resume = hangDirectory(cluster.node(leader).dataDir);
  onTestFinished(resume);
  await checker.untilCommitOn(followers);
  await expect.poll(() => check(cluster, leader, "/primary"), POLL).toBe(503);
  await expect.poll(() => cluster.postgresOf(leader), POLL).toEqual([]);
  resume();
  await cluster.killSidecar(leader);
  cluster.start(leader);
  await expectNoLoss();
});
