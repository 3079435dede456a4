import { expect, onTestFinished, type TestContext, test } from "vitest";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { CpuQuota, canLimitCpu } from "../harness/cpu_quota.js";
import { canCreateMountNamespace, PrivateDns } from "../harness/private_dns.js";
import { needsReleasedSidecars, RELEASED, releasedEntryPoints } from "../harness/released.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { canMountDisks, SmallDisk } from "../harness/small_disk.js";
import { waitFor } from "../harness/waiting.js";

/** Runs released versions next to the current one, under faults that only the current version tolerates. */

const NEEDS_RELEASED = await needsReleasedSidecars();
const releasedBinary = releasedEntryPoints(NEEDS_RELEASED);

const DISK_MB = 400;
/** Less than two WAL segments, but enough to keep running for a while. */
const FREE_MB = 24;
const CPU_SHARE = 0.1;
/** The most terms that a single failure may use. */
const TERMS_MAX = 3;

/** Creates a mixed-version cluster without starting it. */
async function createMixedCluster(context: TestContext, created?: TestCluster) {
  const cluster = await dedicatedCluster(context, created);
  const [first = "", second = "", current = ""] = cluster.ids;
  cluster.entryPoints.set(first, releasedBinary("a56dacf"));
  cluster.entryPoints.set(second, releasedBinary("af13072"));
  return { cluster, first, second, current };
}

/** Makes `id` the leader and returns its term. */
async function makeLeader(cluster: TestCluster, id: string): Promise<number> {
  const { leader } = await cluster.untilHealthy();
  // An old leader refuses until its next poll shows that the target is streaming, up to a second after the target does.
  if (leader !== id)
    await waitFor(`a switchover to ${id}`, HEAL_MS, async () => {
      const { code, stderr } = await quorate(["switchover", "--to", id, "-c", cluster.home.config]);
      expect([0, 4], stderr).toContain(code);
      return code === 0;
    });
  const status = await cluster.untilHealthy();
  expect(status.leader).toBe(id);
  return status.term ?? 0;
}

test(
  "an unknown node named constructor crashes an old sidecar, and the current version stays leader",
  NEEDS_RELEASED,
  async (context) => {
    // On a busy machine a sidecar can be unresponsive for longer than the default timeout, which would cause a failover.
    const { cluster, second, current } = await createMixedCluster(
      context,
      await TestCluster.create(3, { detect: "10s" }),
    );
    cluster.startAll();
    const term = await makeLeader(cluster, current);
    const load = await loadOn(cluster);
    const [postmaster] = cluster.postgresOf(current);
    const { plan } = cluster;
    const unknownNode = await cluster.addNode("constructor");
    cluster.start(unknownNode);
    await waitFor(`the sidecar of ${second} to exit`, HEAL_MS, () => !cluster.sidecarRuns(second));
    await load.expectProgress();
    await cluster.killNode(unknownNode);
    cluster.plan = plan;
    cluster.start(second);
    await load.stopAndVerify();
    expect(await cluster.untilHealthy()).toMatchObject({ leader: current, term });
    expect(cluster.postgresOf(current)[0]?.pid).toBe(postmaster?.pid);
  },
);

/**
 * The first builds do not report free disk space, so a leader with a full disk never switches over to them. With two old
 * followers, its PostgreSQL would have to fail first.
 */
test.for(RELEASED)(
  "next to a %s node, a current leader with a full disk steps down and is not elected again",
  NEEDS_RELEASED,
  async (version, context) => {
    context.skip(!canMountDisks(), "cannot mount file systems");
    const created = await TestCluster.create();
    const mountPoint = created.node(created.ids.at(-1) ?? "").dataDir;
    const disk = new SmallDisk(mountPoint, DISK_MB);
    const { cluster, first, second, current } = await createMixedCluster(context, created);
    cluster.entryPoints.set(first, releasedBinary(version));
    cluster.entryPoints.delete(second);
    // Hooks run in reverse order, so this unmounts before the directory is removed.
    onTestFinished(async () => {
      await cluster.killNode(current);
      disk.unmount();
    });
    cluster.startAll();
    const term = await makeLeader(cluster, current);
    const load = await loadOn(cluster);
    disk.shrink(FREE_MB);
    const next = await cluster.untilLeaderAfter(term);
    expect(next).not.toBe(current);
    await load.expectProgress();
    const before = (await cluster.status())?.term ?? 0;
    await cluster.killPostmaster(next);
    expect(await cluster.untilLeaderAfter(before)).not.toBe(current);
    await load.expectProgress();
    disk.grow();
    await load.stopAndVerify();
  },
);

test(
  "an old leader dies during a DNS outage, and the current version follows the other old node",
  NEEDS_RELEASED,
  async (context) => {
    context.skip(!(await canCreateMountNamespace()), "cannot create a mount namespace");
    const { cluster, first, second } = await createMixedCluster(context);
    const dns = await PrivateDns.create(cluster);
    onTestFinished(() => dns.end());
    cluster.startAll();
    const term = await makeLeader(cluster, first);
    const load = await loadOn(cluster);
    await dns.breakResolution();
    await cluster.killNode(first);
    // The old node cannot resolve any other node, so it must become the leader itself.
    expect(await cluster.untilLeaderAfter(term)).toBe(second);
    await load.expectProgress();
    await dns.restoreResolution();
    cluster.start(first);
    await load.stopAndVerify();
  },
);

test(
  "fails over from an old leader within three terms while the current node has 10% of a CPU",
  NEEDS_RELEASED,
  async (context) => {
    context.skip(!canLimitCpu(), "cannot limit CPU time with cgroups");
    const { cluster, first, current } = await createMixedCluster(context);
    const cpuLimit = new CpuQuota(current, CPU_SHARE);
    // Hooks run in reverse order, so the processes leave the cgroup before they are killed.
    onTestFinished(() => cpuLimit.release());
    cluster.startAll();
    const term = await makeLeader(cluster, first);
    const load = await loadOn(cluster);
    for (const { pid } of cluster.processesOf(current)) cpuLimit.add(pid);
    await cluster.killPostmaster(first);
    await cluster.untilLeaderAfter(term);
    await load.expectProgress();
    expect((await cluster.status())?.term).toBeLessThanOrEqual(term + TERMS_MAX);
    cpuLimit.release();
    await load.stopAndVerify();
  },
);
