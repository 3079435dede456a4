import type { TestCluster } from "./cluster.js";
import { LoopDisk } from "./loop_disk.js";

/** Kills these nodes simultaneously. They stay down until the test starts them. */
export type CutPower = (ids: readonly string[]) => Promise<void>;

/**
 * Puts each data directory on a loop device, so that a power failure drops its unsynced data. Call this before the
 * first start.
 */
export async function onLoopDisks(cluster: TestCluster): Promise<CutPower> {
  const disks = new Map<string, LoopDisk>();
  cluster.beforeRemoval.push(async () => {
    await cluster.killNodes(cluster.ids);
    for (const disk of disks.values()) await disk.unmount();
  });
  for (const id of cluster.ids) disks.set(id, await LoopDisk.create(cluster.node(id).dataDir));
  return async (ids) => {
    await cluster.killNodes(ids);
    // All file systems are shut down before the first one is remounted.
    await Promise.all([...disks].filter(([id]) => ids.includes(id)).map(([, disk]) => disk.cutPower()));
  };
}
