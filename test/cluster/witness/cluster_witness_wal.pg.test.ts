import { appendFile, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { parseLsn } from "../../../src/core/wal/lsn.js";
import { forceRemovalShape } from "../../../src/features/quorum_loss/schema.js";
import { withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { byDepth } from "../../support/depth.js";
import { changeMembership } from "../features/membership/harness/membership_request.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { diverge } from "../harness/diverge.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { canMountDisks, SmallDisk } from "../harness/small_disk.js";
import { waitFor } from "../harness/waiting.js";

const WITNESS = "n3";
const KEEP_WAL_MB = 256;
const KILLS = Number(process.env.QUORATE_TEST_ROUNDS ?? byDepth(8, 20));

const followerOf = (cluster: TestCluster, leader: string) => cluster.others(leader).find((id) => id !== WITNESS) ?? "";
const waitForProblem = (cluster: TestCluster, code: string) =>
  cluster.untilStatus(`problem ${code} to be reported`, ({ nodes }) => JSON.stringify(nodes).includes(code));

/** Starts three nodes, with the witness on a separate small file system. */
async function withSmallDisk(context: Parameters<typeof dedicatedCluster>[0]) {
  const created = await TestCluster.create(3, {}, withLastAsWitness);
  await appendFile(created.home.config, `rejoin: { keep_wal: ${KEEP_WAL_MB}MB }\n`);
  const disk = new SmallDisk(created.node(WITNESS).dataDir, 2_000);
  const cluster = await dedicatedCluster(context, created);
  onTestFinished(async () => {
    await cluster.killNode(WITNESS);
    disk.unmount();
  });
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  return { cluster, disk, leader, follower: followerOf(cluster, leader) };
}

test("a witness retains WAL beyond keep_wal for a node that is down, even after the leader is lost", async (context) => {
  context.skip(!canMountDisks(), "cannot mount file systems");
  const { cluster, disk, leader, follower } = await withSmallDisk(context);
  const load = await loadOn(cluster);
  await cluster.killNode(follower);
  for (let mb = 0; mb < 1.5 * KEEP_WAL_MB; mb += 16) {
    await cluster.queryValue(leader, "select pg_switch_wal()");
    await load.expectProgress();
  }
  await cluster.killNode(leader);
  await rm(cluster.node(leader).dataDir, { recursive: true });
  // Other processes fill the disk while only the witness has these commits.
  disk.shrink(100);
  await waitForProblem(cluster, "witness_room");
  cluster.start(follower);
  const { blocked } = await cluster.untilStatus(
    "an election",
    (now) => now.leader === follower || now.blocked?.code === "needs_catch_up",
  );
  expect(blocked?.code).not.toBe("needs_catch_up");
  disk.grow();
  expect(await cluster.untilLeader([leader])).toBe(follower);
  cluster.start(leader);
  await load.stopAndVerify();
});

test("a witness and a diverged node report the block, and give-up states the loss and keeps the WAL", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, {}, withLastAsWitness));
  cluster.startAll();
  await cluster.untilHealthy();
  const diverged = await diverge(cluster, await loadOn(cluster));
  const lost = await cluster.untilLeader([diverged]);
  await cluster.queryValue(lost, "create table later as select 'stranded_row'::text");
  await cluster.killNode(lost);
  cluster.start(diverged);
  // A plan that is made during crash recovery lacks the witness's loss, so the sidecars refuse it.
  await cluster.untilStatus(
    "the block after crash recovery",
    ({ blocked, nodes }) =>
      blocked?.code === "needs_catch_up" &&
      blocked.stranded?.join() === WITNESS &&
      nodes.some(({ id, postgres }) => id === diverged && postgres === "running"),
  );

  const { stdout } = await quorate(["force-remove", lost, "--yes", "-o", "json", "-c", cluster.home.config]);
  expect(forceRemovalShape.parse(JSON.parse(stdout))).toMatchObject({
    ok: true,
    leader: diverged,
    plan: { lost_with: [[lost, WITNESS]], stranded: [WITNESS], newest: { node: diverged } },
  });
  const { dataDir } = cluster.node(WITNESS);
  const kept = async () =>
    (await readdir(dataDir, { recursive: true })).filter((name) => /\.discarded\.\d+\/[0-9A-F]{24}/.test(name));
  await waitFor("the old WAL to be set aside", HEAL_MS, async () => (await kept()).length > 0);
  const segments = await Promise.all((await kept()).map((name) => readFile(join(dataDir, name))));
  expect(segments.some((segment) => segment.includes("stranded_row"))).toBe(true);
  await cluster.untilStatus("the witness to report the kept WAL", ({ nodes }) =>
    nodes.some(({ id, troubles }) => id === WITNESS && troubles?.some(({ code }) => code === "commits_discarded")),
  );
});

test("a witness reports a full disk, and resumes without recloning once disk space is available", async (context) => {
  context.skip(!canMountDisks(), "cannot mount file systems");
  const { cluster, disk, leader } = await withSmallDisk(context);
  const load = await loadOn(cluster);
  disk.shrink(0);
  for (let i = 0; i < 2; i++) {
    await cluster.queryValue(leader, "select pg_switch_wal()");
    await load.expectProgress();
  }
  await waitForProblem(cluster, "witness_disk");
  await load.expectProgress();
  disk.grow();
  await load.stopAndVerify();
  expect(cluster.logEvents(WITNESS, "cloning")).toHaveLength(1);
});

test.for(["1MB", "64MB"])(
  "a follower recovers all kinds of WAL records from a witness, with segments of %s",
  async (walSegment, context) => {
    const created = await TestCluster.create(3, { walSegment }, withLastAsWitness);
    await created.configure({ wal_compression: "on", max_prepared_transactions: "5" });
    const cluster = await dedicatedCluster(context, created);
    cluster.startAll();
    const { leader } = await cluster.untilHealthy();
    const follower = followerOf(cluster, leader);
    await cluster.killNode(follower);
    for (const statement of [
      "create table t as select i, md5(i::text) as text from generate_series(1, 200000) i",
      "checkpoint",
      "update t set text = reverse(text) where i % 7 = 0",
      "begin; insert into t values (0, 'prepared'); prepare transaction 'first'",
      "select pg_switch_wal()",
      "commit prepared 'first'",
      "begin; insert into t values (-1, 'stays prepared'); prepare transaction 'second'",
      // A single record that is longer than the WAL that a witness rescans at startup.
      "select pg_logical_emit_message(true, 'large', repeat('x', 70 * 1024 * 1024))",
    ])
      await cluster.queryValue(leader, statement);
    const checksumSql =
      "select md5(string_agg(i || text, '' order by i)) || (select string_agg(gid, '') from pg_prepared_xacts) from t";
    const [written, end] = [
      await cluster.queryValue(leader, checksumSql),
      await cluster.queryValue(leader, "select pg_current_wal_flush_lsn()"),
    ];
    await cluster.untilStatus("the witness to flush all WAL", ({ nodes }) =>
      nodes.some(({ id, flush_lsn }) => id === WITNESS && parseLsn(flush_lsn ?? "0/0") >= parseLsn(end ?? "")),
    );
    await cluster.killNodes([leader, WITNESS]);
    await rm(cluster.node(leader).dataDir, { recursive: true });
    for (const id of [WITNESS, follower, leader]) cluster.start(id);
    expect(await cluster.leader()).toBe(follower);
    expect(await cluster.queryValue(follower, checksumSql)).toBe(written);
    expect(await readFile(join(cluster.home.logs, `${WITNESS}.log`), "utf8")).not.toContain("MaxListeners");
  },
);

test("a witness that is killed repeatedly while it creates segments keeps every acknowledged row", async (context) => {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.bootstrap({ walSegment: "1MB" }, withLastAsWitness),
  );
  const load = await loadOn(cluster);
  const leader = await cluster.leader();
  const follower = followerOf(cluster, leader);
  const large = "select pg_logical_emit_message(false, 'large', repeat('x', (random() * 5e6)::int)), pg_switch_wal()";
  for (let kills = 0; kills < KILLS; kills++) {
    const written = cluster.queryValue(leader, large);
    await delay(Math.random() * 100);
    await cluster.killNode(WITNESS);
    await written;
    cluster.start(WITNESS);
    await cluster.untilHealthy();
  }
  await cluster.killNode(follower);
  await load.expectProgress();
  await cluster.killNodes([leader, WITNESS]);
  await rm(cluster.node(leader).dataDir, { recursive: true });
  for (const id of cluster.ids) cluster.start(id);
  await load.stopAndVerify();
  expect(cluster.logEvents(WITNESS, "cloning")).toHaveLength(1);
});

test("a witness joins an idle cluster with archiving that had several leaders within one segment", async (context) => {
  const created = await TestCluster.create(2);
  await created.configure({ archive_command: "true" });
  const cluster = await dedicatedCluster(context, created);
  cluster.startAll();
  for (let i = 0; i < 4; i++) {
    await cluster.untilHealthy();
    const { code, stderr } = await quorate(["switchover", "-c", cluster.home.config]);
    expect(code, stderr).toBe(0);
  }
  await cluster.untilHealthy();
  cluster.start(await cluster.addNode(WITNESS, { witness: true }));
  await cluster.untilStatus("the witness to appear in status", ({ nodes }) => nodes.some(({ id }) => id === WITNESS));
  expect(await changeMembership(cluster, "join", WITNESS)).toMatchObject({ code: 0, ok: true });
  expect(cluster.logEvents(WITNESS, "clone_failed")).toEqual([]);
});
