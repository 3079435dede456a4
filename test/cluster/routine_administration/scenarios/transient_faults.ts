import { rm } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { CpuQuota, canLimitCpu } from "../../harness/cpu_quota.js";
import { canCreateMountNamespace, PrivateDns } from "../../harness/private_dns.js";
import { canMountDisks, SmallDisk } from "../../harness/small_disk.js";
import { waitFor } from "../../harness/waiting.js";
import type { Scenario, ScenarioContext } from "../scenario.js";

/** More than the data that all other scenarios leave behind. */
const DISK_MB = 3000;
/** Less than two WAL segments, but enough to keep running for a while. */
const FREE_MB = 24;
/** A leader switches over for low disk space only after it has led for a minute. */
const SWITCHOVER_TIMEOUT_MS = 150_000;
const CPU_FRACTION = 0.1;

async function waitForOtherLeader({ cluster, load }: ScenarioContext, leader: string, reason: string): Promise<void> {
  await waitFor(`a leader other than ${leader}, ${reason}`, SWITCHOVER_TIMEOUT_MS, async () => {
    const status = await cluster.statusJson();
    return status.established && status.leader !== leader;
  });
  await load.waitForWrites();
}

/** Moves a node to a small, empty disk, and back when the scenario is undone. The node is cloned both times. */
async function moveToSmallDisk({ cluster, defer }: ScenarioContext, id: string): Promise<SmallDisk> {
  const { tested } = cluster;
  const { dataDir } = tested.node(id);
  await tested.killNode(id);
  await rm(dataDir, { recursive: true });
  const disk = new SmallDisk(dataDir, DISK_MB);
  defer(async () => {
    await tested.killNode(id);
    disk.unmount();
    tested.start(id);
  });
  tested.start(id);
  await cluster.waitUntilSettled(`${id} to run on a small disk`);
  return disk;
}

/** Transient faults. The cluster must need no intervention during or after them. */
export const TRANSIENT_FAULTS: readonly Scenario[] = [
  {
    name: "disk-full",
    kind: 4,
    description: "finds the leader's disk full, and frees space later",
    skipReason: () => (canMountDisks() ? null : "mounting a small disk requires root"),
    async run(context) {
      const { cluster, rng } = context;
      const leader = rng.pick(
        cluster.tested.others(await cluster.waitUntilSettled("a follower to move to a small disk")),
      );
      const disk = await moveToSmallDisk(context, leader);
      await cluster.mustRun("switchover", "--yes", "--to", leader);
      await cluster.waitUntilSettled(`${leader} to lead with a small disk`);
      disk.shrink(FREE_MB);
      await waitForOtherLeader(context, leader, "whose disk is full");
      disk.grow();
      return {};
    },
  },
  {
    name: "dns-outage",
    kind: 3,
    description: "loses the DNS server, and the leader's PostgreSQL crashes meanwhile",
    skipReason: async () =>
      (await canCreateMountNamespace()) ? null : "this user cannot override name resolution for a process",
    async run(context) {
      const { cluster, defer } = context;
      const names = await PrivateDns.create(cluster.tested);
      defer(async () => {
        names.end();
        await cluster.restartSidecars();
      });
      await cluster.restartSidecars();
      const leader = await cluster.waitUntilSettled("a cluster that uses host names");
      await names.breakResolution();
      await cluster.tested.killPostmaster(leader);
      await context.load.waitForWrites();
      await cluster.waitUntilSettled("a healthy cluster while DNS is down");
      await names.restoreResolution();
      return {};
    },
  },
  {
    name: "cpu-throttled",
    kind: 3,
    description: "has a machine throttled to a tenth of a core for a while",
    skipReason: () => (canLimitCpu() ? null : "this machine cannot limit CPU time"),
    async run({ cluster, rng, defer }) {
      const { tested } = cluster;
      await cluster.waitUntilSettled("a healthy cluster before throttling");
      const id = rng.pick(tested.ids);
      const cpuLimit = new CpuQuota(id, CPU_FRACTION);
      defer(async () => cpuLimit.release());
      for (const { pid } of tested.processesOf(id)) cpuLimit.add(pid);
      await delay(rng.between(5_000, 15_000));
      cpuLimit.release();
      return {};
    },
  },
];
