import { existsSync } from "node:fs";
import { mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { StallingDisks } from "../../../bench/stalling_disk.js";
import { TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { CpuQuota, canLimitCpu } from "../harness/cpu_quota.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { hasCompiler, slowDisk } from "../harness/slow_disk.js";
import { DEFAULT_TIMINGS } from "../harness/timings.js";

const CPU_SHARE = 0.1;
const ROUND_MS = 900_000;
const FSYNC_MS = 20;
/** Over seven times `timings.detect`, in a single fsync. */
const SLOW_PROMOTION_MS = 11_000;

/** Includes those that were abandoned. */
const promotionsOf = (cluster: TestCluster) => cluster.logs().filter(({ mark }) => mark === "promoting").length;

/** A bootstrap, a failover with the rejoin of the failed node, a switchover, and a restart of all nodes. */
async function expectOnePromotionEach(
  cluster: TestCluster,
  start: (id: string) => void,
  beforeFailover?: () => Promise<void>,
): Promise<void> {
  const expectPromotions = async (step: string, count: number) => {
    const status = await cluster.untilHealthy();
    expect(promotionsOf(cluster), `promotions after the ${step}`).toBe(count);
    return status;
  };
  for (const id of cluster.ids) start(id);
  const first = await expectPromotions("bootstrap", 1);
  await cluster.queryValue(first.leader, "create table kept as select 1 as n");

  await beforeFailover?.();
  await cluster.killNode(first.leader);
  await cluster.untilLeaderAfter(first.term);
  start(first.leader);
  await expectPromotions("failover and rejoin", 2);

  expect(await quorate(["switchover", "-c", cluster.home.config])).toMatchObject({ code: 0 });
  await expectPromotions("switchover", 3);

  await cluster.killNodes(cluster.ids);
  for (const id of cluster.ids) start(id);
  const { leader } = await expectPromotions("restart of all nodes", 4);
  expect(await cluster.queryValue(leader, "select n from kept")).toBe("1");
}

test("with a slow disk, each leader change takes one promotion", {
  timeout: ROUND_MS,
}, async (context) => {
  context.skip(!hasCompiler(), "requires a C compiler");
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, DEFAULT_TIMINGS));
  const disk = await slowDisk(cluster, FSYNC_MS);
  await expectOnePromotionEach(
    cluster,
    (id) => cluster.start(id),
    () => disk.delayNextPromotion(SLOW_PROMOTION_MS),
  );
  expect(await disk.hasAffectedPromotion()).toBe(true);
});

test("with a CPU quota, each leader change takes one promotion", { timeout: ROUND_MS }, async (context) => {
  context.skip(!canLimitCpu(), "cannot limit CPU time with cgroups");
  const created = await TestCluster.create(3, DEFAULT_TIMINGS);
  const cpuLimits = new Map(created.ids.map((id) => [id, new CpuQuota(id, CPU_SHARE)]));
  // Hooks run in reverse order, so the processes are killed before their cgroups are removed.
  onTestFinished(() => {
    for (const cpuLimit of cpuLimits.values()) cpuLimit.release();
  });
  const cluster = await dedicatedCluster(context, created);
  await expectOnePromotionEach(cluster, (id) => {
    cluster.start(id);
    cpuLimits.get(id)?.add(cluster.sidecarOf(id).pid);
  });
});

test("a switchover reports success after a promotion that outlasts its request", async (context) => {
  context.skip(!hasCompiler(), "requires a C compiler");
  const cluster = await dedicatedCluster(context);
  const disk = await slowDisk(cluster, 0);
  cluster.startAll();
  const [to = ""] = cluster.others((await cluster.untilHealthy()).leader);
  // The sidecar responds seven times `timings.detect` after the deadline.
  await disk.delayNextPromotion(36_000);
  const switchover = quorate(["switchover", "-c", cluster.home.config, "--to", to, "--deadline", "4s"]);
  await cluster.untilStatus("the promotion to be shown", ({ nodes }) =>
    nodes.some(({ id, work }) => id === to && work?.step === "promotion" && work.age_ms > 0),
  );
  expect(await switchover).toMatchObject({ code: 0 });
  expect(promotionsOf(cluster)).toBe(2);
});

const HANGS = ["sleeps", "spins"] as const;

test.for(HANGS)(
  "a promotion that %s forever is replaced, even if the election needs its node",
  async (how, context) => {
    context.skip(!hasCompiler(), "requires a C compiler");
    const cluster = await dedicatedCluster(context, await TestCluster.create(3, DEFAULT_TIMINGS));
    const disk = await slowDisk(cluster, 0);
    cluster.startAll();
    const first = await cluster.untilHealthy();
    await cluster.queryValue(first.leader, "create table kept as select 1 as n");
    await disk.hangNextPromotion(how);
    await cluster.killNode(first.leader);
    const next = await cluster.untilLeaderAfter(first.term);
    expect(await cluster.queryValue(next, "update kept set n = n + 1 returning n")).toBe("2");
    expect(promotionsOf(cluster)).toBe(3);
    expect(cluster.logs().find(({ mark }) => mark === "work_stalled")).toMatchObject({ data: { step: "promotion" } });
  },
);

test("a standby whose replay hangs is restarted for the election", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, DEFAULT_TIMINGS));
  cluster.startAll();
  const first = await cluster.untilHealthy();
  for (const id of cluster.others(first.leader)) {
    const pid = await cluster.queryValue(id, "select pid from pg_stat_activity where backend_type = 'startup'");
    process.kill(Number(pid ?? Number.NaN), "SIGSTOP");
  }
  await cluster.queryValue(first.leader, "create table kept as select 1 as n");
  await cluster.killNode(first.leader);
  expect(await cluster.queryValue(await cluster.untilLeaderAfter(first.term), "select n from kept")).toBe("1");
});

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
