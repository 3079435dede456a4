import { rm } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { mayMount, OwnNames } from "../../pg/cluster/own_names.js";
import { canRation, PartOfACore } from "../../pg/cluster/part_of_a_core.js";
import { mayMountDisks, SmallDisk } from "../../pg/cluster/small_disk.js";
import { waitFor } from "../../pg/cluster/waiting.js";
import type { Act, Scene } from "../act.js";

/** More than the data that all other scenarios leave behind. */
const DISK_MB = 3000;
/** Less than two WAL segments, but enough to keep running for a while. */
const LEFT_MB = 24;
/** A leader switches over for low disk space only after it has led for a minute. */
const HANDED_OVER_MS = 150_000;
const PART = 0.1;

async function untilAnotherLeads({ cluster, load }: Scene, leader: string, why: string): Promise<void> {
  await waitFor(`a leader other than ${leader}, ${why}`, HANDED_OVER_MS, async () => {
    const status = await cluster.statusJson();
    return status.established && status.leader !== leader;
  });
  await load.goesOn();
}

/** Moves a node to a small, empty disk, and back when the scenario is undone. The node is cloned both times. */
async function moveToSmallDisk({ cluster, later }: Scene, id: string): Promise<SmallDisk> {
  const { tested } = cluster;
  const { dataDir } = tested.node(id);
  await tested.killNode(id);
  await rm(dataDir, { recursive: true });
  const disk = new SmallDisk(dataDir, DISK_MB);
  later(async () => {
    await tested.killNode(id);
    disk.unmount();
    tested.start(id);
  });
  tested.start(id);
  await cluster.settled(`${id} to run on a small disk`);
  return disk;
}

/** Transient faults. The cluster must need no intervention during or after them. */
export const PASSING: readonly Act[] = [
  {
    name: "disk-full",
    kind: 4,
    does: "finds the leader's disk full, and frees space later",
    lacks: () => (mayMountDisks() ? null : "mounting a small disk requires root"),
    async play(scene) {
      const { cluster, rng } = scene;
      const leader = rng.pick(cluster.tested.others(await cluster.settled("a follower to move to a small disk")));
      const disk = await moveToSmallDisk(scene, leader);
      await cluster.done("switchover", "--to", leader);
      await cluster.settled(`${leader} to lead with a small disk`);
      disk.shrink(LEFT_MB);
      await untilAnotherLeads(scene, leader, "whose disk is full");
      disk.grow();
      return {};
    },
  },
  {
    name: "names-gone",
    kind: 3,
    does: "loses the DNS server, and the leader's PostgreSQL crashes meanwhile",
    lacks: async () => ((await mayMount()) ? null : "this user cannot override name resolution for a process"),
    async play(scene) {
      const { cluster, later } = scene;
      const names = await OwnNames.give(cluster.tested);
      later(async () => {
        names.end();
        await cluster.restartSidecars();
      });
      await cluster.restartSidecars();
      const leader = await cluster.settled("a cluster that uses host names");
      await names.goAway();
      await cluster.tested.killPostmaster(leader);
      await scene.load.goesOn();
      await cluster.settled("a healthy cluster while DNS is down");
      await names.comeBack();
      return {};
    },
  },
  {
    name: "machine-slow",
    kind: 3,
    does: "has a machine throttled to a tenth of a core for a while",
    lacks: () => (canRation() ? null : "this machine cannot limit CPU time"),
    async play({ cluster, rng, later }) {
      const { tested } = cluster;
      await cluster.settled("a healthy cluster before throttling");
      const id = rng.pick(tested.ids);
      const part = new PartOfACore(id, PART);
      later(async () => part.giveBack());
      for (const { pid } of tested.processesOf(id)) part.take(pid);
      await delay(rng.between(5_000, 15_000));
      part.giveBack();
      return {};
    },
  },
];
