import { expect, onTestFinished, type TestContext, test } from "vitest";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { mayMount, OwnNames } from "./cluster/own_names.js";
import { canRation, PartOfACore } from "./cluster/part_of_a_core.js";
import { hasReleased, RELEASED, releasedPrograms } from "./cluster/released.js";
import { loadOn, ownCluster } from "./cluster/scenarios.js";
import { mayMountDisks, SmallDisk } from "./cluster/small_disk.js";
import { waitFor } from "./cluster/waiting.js";

/* One node of each released version and one of this version, in troubles that only the last one knows how to bear. */

const known = await hasReleased();
const program = releasedPrograms(known);

const DISK_MB = 400;
/** Less than two WAL segments, and enough to go on for a while. */
const LEFT_MB = 24;
const PART = 0.1;
/** For one cause. */
const TERMS_MAX = 3;

/** No sidecar runs yet. */
async function mixed(context: TestContext, made?: TestCluster) {
  const cluster = await ownCluster(context, made);
  const [first = "", second = "", today = ""] = cluster.ids;
  cluster.programs.set(first, program("a56dacf"));
  cluster.programs.set(second, program("af13072"));
  return { cluster, first, second, today };
}

/** @returns the term that it leads. */
async function handTo(cluster: TestCluster, id: string): Promise<number> {
  const { leader } = await cluster.healed();
  if (leader !== id)
    expect(await quorate(["switchover", "--to", id, "-c", cluster.home.config])).toMatchObject({ code: 0 });
  const status = await cluster.healed();
  expect(status.leader).toBe(id);
  return status.term ?? 0;
}

test("a stranger called constructor ends an old sidecar, and the new one leads on", async (context) => {
  context.skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
  // A busy machine silences a sidecar for longer than the default. That would be a failover.
  const { cluster, second, today } = await mixed(context, await TestCluster.create(3, { detect: "10s" }));
  cluster.startAll();
  const term = await handTo(cluster, today);
  const load = await loadOn(cluster);
  const [postmaster] = cluster.postgresOf(today);
  const { plan } = cluster;
  const stranger = await cluster.grow("constructor");
  cluster.start(stranger);
  await waitFor(`the sidecar of ${second} to end`, HEAL_MS, () => !cluster.sidecarRuns(second));
  await load.goesOn();
  await cluster.killNode(stranger);
  cluster.plan = plan;
  cluster.start(second);
  await load.settle();
  expect(await cluster.healed()).toMatchObject({ leader: today, term });
  expect(cluster.postgresOf(today)[0]?.pid).toBe(postmaster?.pid);
});

/* An old node does not say how much room it has, so a full leader hands over to none. Beside two, its Postgres would have to fail first. */
test.for(RELEASED)(
  "beside a node of %s, a new leader with a full disk makes way, and does not come back when the next one fails",
  async (version, context) => {
    context.skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
    context.skip(!mayMountDisks(), "cannot mount file systems");
    const made = await TestCluster.create();
    const place = made.node(made.ids.at(-1) ?? "").dataDir;
    const disk = new SmallDisk(place, DISK_MB);
    const { cluster, first, second, today } = await mixed(context, made);
    cluster.programs.set(first, program(version));
    cluster.programs.delete(second);
    // Hooks run last to first: the mount has to go before the folder does.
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

test("names are gone, and an old leader dies: the new node follows the other old one", async (context) => {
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
  // The old node finds no leader but itself.
  expect(await cluster.untilLedAfter(term)).toBe(second);
  await load.goesOn();
  await names.comeBack();
  cluster.start(first);
  await load.settle();
});

test("the new node has a tenth of a core, and the Postgres of an old leader dies: three terms at most", async (context) => {
  context.skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
  context.skip(!canRation(), "cannot limit CPU time with cgroups");
  const { cluster, first, today } = await mixed(context);
  const part = new PartOfACore(today, PART);
  // Hooks run last to first: the processes move out before they end.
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
