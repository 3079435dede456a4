import { mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { InodeCounter } from "../../../src/platform/inodes.js";
import { stateReserve } from "../../../src/sidecar/node/reserves.js";
import { openState } from "../../../src/sidecar/node/state.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { untilHint } from "../harness/hints.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { canMountDisks, SmallDisk } from "../harness/small_disk.js";
import { waitFor } from "../harness/waiting.js";

const DISK_MB = 400;
/** Less than two WAL segments, but enough to keep running for a while. */
const FREE_MB = 24;

test("a leader with a full disk switches over, and rejoins once disk space is available", async (context) => {
  context.skip(!canMountDisks(), "cannot mount file systems");
  const created = await TestCluster.create();
  const [id = ""] = created.ids;
  const { dataDir } = created.node(id);
  const disk = new SmallDisk(dataDir, DISK_MB);
  const cluster = await dedicatedCluster(context, created);
  // Hooks run in reverse order, so this unmounts before the directory is removed.
  onTestFinished(async () => {
    await cluster.killNode(id);
    disk.unmount();
  });
  cluster.startAll();
  const first = await cluster.untilHealthy();
  if (first.leader !== id)
    throw new Error(`expected ${id} to be the bootstrap node, but the leader is ${first.leader}`);
  const load = await loadOn(cluster);

  disk.shrink(FREE_MB);
  const status = await cluster.untilStatus("the full disk to be reported", ({ nodes }) =>
    JSON.stringify(nodes.find((node) => node.id === id)).includes("disk_full"),
  );
  expect(JSON.stringify(status)).toContain('"lacks_room":true');

  expect(await cluster.untilLeaderAfter(first.term)).not.toBe(id);
  expect(cluster.logEvents(id, "draining")).toHaveLength(1);
  await load.expectProgress();

  disk.grow();
  await cluster.untilHealthy();
  await load.stopAndVerify();
});

test("a leader without inodes stays while all nodes lack them, and switches over once another has some", async (context) => {
  context.skip(!canMountDisks(), "cannot mount file systems");
  const created = await TestCluster.create();
  const disks = new Map(created.ids.map((id) => [id, new SmallDisk(created.node(id).dataDir, DISK_MB)]));
  const cluster = await dedicatedCluster(context, created);
  onTestFinished(async () => {
    await cluster.killNodes(cluster.ids);
    for (const disk of disks.values()) disk.unmount();
  });
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  const load = await loadOn(cluster);

  for (const id of [...cluster.others(leader), leader]) {
    disks.get(id)?.limitInodes(id === leader ? 0 : 60);
    expect(await untilHint(cluster, "disk_full", id)).toContain("inodes");
  }
  await load.expectProgress();
  expect(await cluster.status()).toMatchObject({ leader, term });

  const [, successor = ""] = cluster.others(leader);
  disks.get(successor)?.limitInodes(10_000);
  expect(await cluster.untilLeaderAfter(term)).toBe(successor);
  expect(cluster.logEvents(leader, "draining")).toHaveLength(1);
  await cluster.queryValue(successor, "create table needs_a_file (n int)");

  for (const disk of disks.values()) disk.limitInodes(10_000);
  await cluster.untilHealthy();
  await load.stopAndVerify();
});

test("a witness that is killed with a full disk keeps every row that it acknowledged", async (context) => {
  context.skip(!canMountDisks(), "cannot mount file systems");
  const created = await TestCluster.create(3, {}, withLastAsWitness);
  const witness = "n3";
  // A witness with less than 1 GB of free space is not healthy.
  const disk = new SmallDisk(created.node(witness).dataDir, 4 * DISK_MB);
  const cluster = await dedicatedCluster(context, created);
  onTestFinished(async () => {
    await cluster.killNode(witness);
    disk.unmount();
  });
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const follower = cluster.others(leader).find((id) => id !== witness) ?? "";
  const load = await loadOn(cluster);
  await cluster.killNode(follower);
  await load.expectProgress();

  disk.shrink(0);
  // The witness has one preallocated segment.
  for (let i = 0; i < 2; i++)
    await cluster.queryValue(leader, "select pg_switch_wal(), pg_create_restore_point('more')");
  await cluster.untilStatus("the disk of the witness to be full", ({ nodes }) =>
    nodes.some(({ troubles }) => troubles?.some(({ code }) => code === "witness_disk")),
  );
  for (const id of [witness, leader]) await cluster.killNode(id);
  await rm(cluster.node(leader).dataDir, { recursive: true });

  for (const id of [witness, follower]) cluster.start(id);
  await waitFor("a catch-up from the full witness", HEAL_MS, () => cluster.logEvents(follower, "caught_up").length > 0);
  disk.grow();
  expect(await cluster.untilLeader([leader])).toBe(follower);
  await load.expectProgress();
  cluster.start(leader);
  await load.stopAndVerify();
});

test("writes the state file on a disk without space or inodes", async ({ skip }) => {
  skip(!canMountDisks(), "cannot mount file systems");
  const path = await realpath(await mkdtemp(join(tmpdir(), "quorate-disk-")));
  onTestFinished(() => rm(path, { recursive: true }));
  const disk = new SmallDisk(path, DISK_MB);
  onTestFinished(() => disk.unmount());
  const reserve = stateReserve(path);
  await reserve.hold();
  const [config, node] = [{ cluster: "shop" }, { id: "n1" }] as unknown as Parameters<typeof openState>;
  const { durable, persist } = await openState(config, node, path, reserve);
  const written = () => new Promise<Error | null>((done) => persist(durable, done));
  // The process that fills the disk also consumes the remainder of each released part of the reserve.
  for (let i = 0; i < 10; i++) {
    disk.shrink(0);
    expect(disk.freeMb).toBe(0);
    expect(await written()).toBeNull();
  }
  disk.grow();
  await reserve.hold();
  for (let i = 0; i < 10; i++) {
    disk.limitInodes(0);
    expect(await new InodeCounter().free(path)).toBe(0);
    expect(await written()).toBeNull();
  }
});
