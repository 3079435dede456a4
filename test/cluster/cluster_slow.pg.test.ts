import { existsSync } from "node:fs";
import { mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { StallingDisks } from "../../bench/stalling_disk.js";
import type { LocalStatus } from "../../src/local_cluster/cluster_status.js";
import { TestCluster } from "./harness/cluster.js";
import { CpuQuota, canLimitCpu } from "./harness/cpu_quota.js";
import { dedicatedCluster, loadOn } from "./harness/scenarios.js";
import { DEFAULT_TIMINGS } from "./harness/timings.js";
import { waitForValue } from "./harness/waiting.js";

const CPU_SHARE = 0.1;
/** `initdb` alone takes more than 30 s on 10% of a CPU. */
const TIMEOUT_MS = 240_000;
/** The most terms that a single failure may use. */
const TERMS_MAX = 3;

test(
  "three nodes with 10% of a CPU each bootstrap and fail over",
  async (context) => {
    context.skip(!canLimitCpu(), "cannot limit CPU time with cgroups");
    const created = await TestCluster.create(3, DEFAULT_TIMINGS);
    const cpuLimits = new Map(created.ids.map((id) => [id, new CpuQuota(id, CPU_SHARE)]));
    // Hooks run in reverse order, so the processes are killed before their cgroups are removed.
    onTestFinished(() => {
      for (const cpuLimit of cpuLimits.values()) cpuLimit.release();
    });
    const cluster = await dedicatedCluster(context, created);
    cluster.startAll();
    for (const [id, cpuLimit] of cpuLimits) cpuLimit.add(cluster.sidecarOf(id).pid);
    const waitForLeaderAfter = (after: number): Promise<LocalStatus> =>
      waitForValue(`a leader after term ${after}`, TIMEOUT_MS, async () => {
        const status = await cluster.status();
        return status?.established === true && (status.term ?? 0) > after ? status : null;
      });

    // The first term is 2.
    const { leader, term } = await waitForLeaderAfter(1);
    expect(term).toBeLessThanOrEqual(1 + TERMS_MAX);
    const followers = cluster.others(leader ?? "");
    await waitForValue("a streaming follower", TIMEOUT_MS, async () => {
      const status = await cluster.status();
      return status?.nodes.some(({ id, streaming }) => followers.includes(id) && streaming === true) === true || null;
    });
    const before = (await waitForLeaderAfter(1)).term ?? 0;
    await cluster.killPostmaster((await waitForLeaderAfter(1)).leader ?? "");
    const next = await waitForLeaderAfter(before);
    expect(next.term).toBeLessThanOrEqual(before + TERMS_MAX);
  },
  3 * TIMEOUT_MS,
);

/** A leader that was slow to be established tolerates a stall of four times `timings.detect`. */
const STALL_S = 10;

test("keeps the leader and resumes writes after both followers' disks stall for longer than `detect`", async (context) => {
  context.skip(process.geteuid?.() !== 0, "requires root");
  context.skip(!existsSync("/dev/loop-control"), "no loop devices");
  const created = await TestCluster.create(3, DEFAULT_TIMINGS);
  const files = await realpath(await mkdtemp(join(tmpdir(), "quorate-disks-")));
  const disks = new StallingDisks(files);
  for (const id of created.ids) await disks.mount(created.node(id).dataDir);
  const cluster = await dedicatedCluster(context, created);
  // Hooks run in reverse order, so this unmounts the disks before the directory is removed.
  onTestFinished(async () => {
    for (const id of cluster.ids) await cluster.killNode(id);
    await disks.unmount();
    await rm(files, { recursive: true });
  });
  cluster.startAll();
  const first = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  await load.expectProgress();
  await disks.stall(
    cluster.others(first.leader).map((id) => cluster.node(id).dataDir),
    STALL_S,
  );
  await load.expectProgress();
  expect(await cluster.untilHealthy()).toMatchObject({ leader: first.leader, term: first.term });
  await load.stopAndVerify();
});
