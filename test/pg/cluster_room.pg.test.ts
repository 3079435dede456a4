import { mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { lastIsWitness } from "../../src/local_cluster/plan.js";
import { stateReserve } from "../../src/sidecar/reserves.js";
import { openState } from "../../src/sidecar/state.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { loadOn, ownCluster } from "./cluster/scenarios.js";
import { mayMountDisks, SmallDisk } from "./cluster/small_disk.js";
import { waitFor } from "./cluster/waiting.js";

const DISK_MB = 400;
/** Less than two WAL segments, and enough to go on for a while. */
const LEFT_MB = 24;

test("the disk of the leader alone is full: it hands over, writes go on, and it comes back once there is room", async (context) => {
  context.skip(!mayMountDisks(), "cannot mount file systems");
  const made = await TestCluster.create();
  const [id = ""] = made.ids;
  const { dataDir } = made.node(id);
  const disk = new SmallDisk(dataDir, DISK_MB);
  const cluster = await ownCluster(context, made);
  // Hooks run last to first: the mount has to go before the folder does.
  onTestFinished(async () => {
    await cluster.killNode(id);
    disk.unmount();
  });
  cluster.startAll();
  const first = await cluster.healed();
  if (first.leader !== id) throw new Error(`${first.leader} founded the cluster, not ${id}`);
  const load = await loadOn(cluster);

  disk.shrink(LEFT_MB);
  const status = await cluster.untilStatus("the full disk to be told of", ({ nodes }) =>
    JSON.stringify(nodes.find((node) => node.id === id)).includes("disk_full"),
  );
  expect(JSON.stringify(status)).toContain('"lacks_room":true');

  expect(await cluster.untilLedAfter(first.term)).not.toBe(id);
  expect(cluster.marks(id, "draining")).toHaveLength(1);
  await load.goesOn();

  disk.grow();
  await cluster.healed();
  await load.settle();
});

test("a witness whose disk is full, and that is killed then, has every row that it has acknowledged", async (context) => {
  context.skip(!mayMountDisks(), "cannot mount file systems");
  const made = await TestCluster.create(3, {}, lastIsWitness);
  const witness = "n3";
  // With less than 1 GB of room it is not healthy.
  const disk = new SmallDisk(made.node(witness).dataDir, 4 * DISK_MB);
  const cluster = await ownCluster(context, made);
  onTestFinished(async () => {
    await cluster.killNode(witness);
    disk.unmount();
  });
  cluster.startAll();
  const { leader } = await cluster.healed();
  const follower = cluster.others(leader).find((id) => id !== witness) ?? "";
  const load = await loadOn(cluster);
  await cluster.killNode(follower);
  await load.goesOn();

  disk.shrink(0);
  // It has one segment in store.
  for (let i = 0; i < 2; i++)
    await cluster.askPostgres(leader, "select pg_switch_wal(), pg_create_restore_point('more')");
  await cluster.untilStatus("the disk of the witness to be full", ({ nodes }) =>
    nodes.some(({ troubles }) => troubles?.some(({ code }) => code === "witness_disk")),
  );
  for (const id of [witness, leader]) await cluster.killNode(id);
  await rm(cluster.node(leader).dataDir, { recursive: true });

  for (const id of [witness, follower]) cluster.start(id);
  await waitFor("a catch-up from the full witness", HEAL_MS, () => cluster.marks(follower, "caught_up").length > 0);
  disk.grow();
  expect(await cluster.untilLed([leader])).toBe(follower);
  await load.goesOn();
  cluster.start(leader);
  await load.settle();
});

test("the state file is written on a disk without any room", async ({ skip }) => {
  skip(!mayMountDisks(), "cannot mount file systems");
  const path = await realpath(await mkdtemp(join(tmpdir(), "quorate-room-")));
  onTestFinished(() => rm(path, { recursive: true }));
  const disk = new SmallDisk(path, DISK_MB);
  onTestFinished(() => disk.unmount());
  const reserve = stateReserve(path);
  await reserve.hold();
  const [config, node] = [{ cluster: "shop" }, { id: "n1" }] as unknown as Parameters<typeof openState>;
  const { durable, persist } = await openState(config, node, path, reserve);
  const written = () => new Promise<Error | null>((done) => persist(durable, done));
  // Whoever fills the disk takes what is left of each slice, too.
  for (let i = 0; i < 10; i++) {
    disk.shrink(0);
    expect(disk.freeMb).toBe(0);
    expect(await written()).toBeNull();
  }
});
