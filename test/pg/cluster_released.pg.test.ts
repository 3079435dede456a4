import { expect, onTestFinished, type TestContext, test } from "vitest";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { mayMount, OwnNames } from "./cluster/own_names.js";
import { canRation, PartOfACore } from "./cluster/part_of_a_core.js";
import { hasReleased, RELEASED, releasedPrograms } from "./cluster/released.js";
import { loadOn, ownCluster } from "./cluster/scenarios.js";
import { mayMountDisks, SmallDisk } from "./cluster/small_disk.js";
import { waitFor } from "./cluster/waiting.js";

/** Runs released versions next to the current one, under faults that only the current version tolerates. */

const known = await hasReleased();
const program = releasedPrograms(known);

const DISK_MB = 400;
/** Less than two WAL segments, but enough to keep running for a while. */
const LEFT_MB = 24;
const PART = 0.1;
/** The most terms that a single failure may use. */
const TERMS_MAX = 3;

/** Creates a mixed-version cluster without starting it. */
async function mixed(context: TestContext, made?: TestCluster) {
  const cluster = await ownCluster(context, made);
  const [first = "", second = "", today = ""] = cluster.ids;
  cluster.programs.set(first, program("a56dacf"));
  cluster.programs.set(second, program("af13072"));
  return { cluster, first, second, today };
}

/** Makes `id` the leader and returns its term. */
async function handTo(cluster: TestCluster, id: string): Promise<number> {
  const { leader } = await cluster.healed();
  if (leader !== id)
    expect(await quorate(["switchover", "--to", id, "-c", cluster.home.config])).toMatchObject({ code: 0 });
  const status = await cluster.healed();
  expect(status.leader).toBe(id);
  return status.term ?? 0;
}

test("an unknown node named constructor crashes an old sidecar, and the current version stays leader", async (context) => {
  context.skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
  // On a busy machine a sidecar can be unresponsive for longer than the default timeout, which would cause a failover.
  const { cluster, second, today } = await mixed(context, await TestCluster.create(3, { detect: "10s" }));
  cluster.startAll();
  const term = await handTo(cluster, today);
  const load = await loadOn(cluster);
  const [postmaster] = cluster.postgresOf(today);
  const { plan } = cluster;
  const stranger = await cluster.grow("constructor");
  cluster.start(stranger);
  await waitFor(`the sidecar of ${second} to exit`, HEAL_MS, () => !cluster.sidecarRuns(second));
  await load.goesOn();
  await cluster.killNode(stranger);
  cluster.plan = plan;
  cluster.start(second);
  await load.settle();
  expect(await cluster.healed()).toMatchObject({ leader: today, term });
  expect(cluster.postgresOf(today)[0]?.pid).toBe(postmaster?.pid);
});

/**
 * Old versions do not report free disk space, so a leader with a full disk never switches over to them. With two old
 * followers, its PostgreSQL would have to fail first.
 */
test.for(RELEASED)(
  "next to a %s node, a current leader with a full disk steps down and is not elected again",
  async (version, context) => {
    context.skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
    context.skip(!mayMountDisks(), "cannot mount file systems");
    const made = await TestCluster.create();
    const place = made.node(made.ids.at(-1) ?? "").dataDir;
    const disk = new SmallDisk(place, DISK_MB);
    const { cluster, first, second, today } = await mixed(context, made);
    cluster.programs.set(first, program(version));
    cluster.programs.delete(second);
    // Hooks run in reverse order, so this unmounts before the directory is removed.
    onTestFinished(async () => {
      await cluster.killNode(today);
      disk.unmount();
    });
    cluster.startAll();
    const term = await handTo(cluster, today);
    const load = await loadOn(cluster);
    disk.shrink(LEFT_MB);
    const next = await cluster.untilLedAfter(term);
    expect(next).not.toBe(today);
    await load.goesOn();
    const before = (await cluster.status())?.term ?? 0;
    await cluster.killPostmaster(next);
    expect(await cluster.untilLedAfter(before)).not.toBe(today);
    await load.goesOn();
    disk.grow();
    await load.settle();
  },
);

test("an old leader dies during a DNS outage, and the current version follows the other old node", async (context) => {
  context.skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
  context.skip(!(await mayMount()), "cannot create a mount namespace");
  const { cluster, first, second } = await mixed(context);
  const names = await OwnNames.give(cluster);
  onTestFinished(() => names.end());
  cluster.startAll();
  const term = await handTo(cluster, first);
  const load = await loadOn(cluster);
  await names.goAway();
  await cluster.killNode(first);
  // The old node cannot resolve any other node, so it must become the leader itself.
  expect(await cluster.untilLedAfter(term)).toBe(second);
  await load.goesOn();
  await names.comeBack();
  cluster.start(first);
  await load.settle();
});

test("fails over from an old leader within three terms while the current node has 10% of a CPU", async (context) => {
  context.skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
  context.skip(!canRation(), "cannot limit CPU time with cgroups");
  const { cluster, first, today } = await mixed(context);
  const part = new PartOfACore(today, PART);
  // Hooks run in reverse order, so the processes leave the cgroup before they are killed.
  onTestFinished(() => part.giveBack());
  cluster.startAll();
  const term = await handTo(cluster, first);
  const load = await loadOn(cluster);
  for (const { pid } of cluster.processesOf(today)) part.take(pid);
  await cluster.killPostmaster(first);
  await cluster.untilLedAfter(term);
  await load.goesOn();
  expect((await cluster.status())?.term).toBeLessThanOrEqual(term + TERMS_MAX);
  part.giveBack();
  await load.settle();
});
