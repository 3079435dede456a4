/** The disk of the data hangs, while that of the WAL works. That can stall the sidecars of 0.7.0, which other files run. */
import { existsSync } from "node:fs";
import { mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, type TestContext, test } from "vitest";
import { StallingDisks } from "../../../bench/stalling_disk.js";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { programOutput } from "../../../src/platform/process/run_program.js";
import { hasHungDiskNotice } from "../../../src/postgres/monitoring/hung_disk_notice.js";
import { HANG_MS, probeDirectory, writeCounterOf } from "../../../src/postgres/monitoring/storage_probe.js";
import { beginUnderLoad, check, outlastLease, POLL } from "../fencing/unsupervised.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";

const MAX_CONNECTIONS = 40;
/** The probe's interval, the hang, its confirmation, and an election. */
const outlastDetection = () => delay(5_000 + HANG_MS + 6_000 + 5_000);

async function startWithSeparateWal(context: TestContext, nodes = 3) {
  context.skip(process.geteuid?.() !== 0, "requires root");
  context.skip(!existsSync("/dev/loop-control"), "no loop devices");
  const created = await TestCluster.create(nodes);
  // With `mmap`, the statistics are on the hung disk, and even an idle session waits for it.
  await created.configure({ max_connections: `${MAX_CONNECTIONS}`, dynamic_shared_memory_type: "posix" });
  const files = await realpath(await mkdtemp(join(tmpdir(), "quorate-disks-")));
  const disks = new StallingDisks(files);
  for (const id of created.ids) await disks.mount(created.node(id).dataDir);
  const cluster = await dedicatedCluster(context, created);
  // Hooks run in reverse order, so this unmounts the disks before the directory is removed.
  onTestFinished(async () => {
    await disks.resume();
    await cluster.killNodes(cluster.ids);
    await disks.unmount();
    await rm(files, { recursive: true });
  });
  cluster.startAll();
  await cluster.untilHealthy();
  await cluster.killNodes(cluster.ids);
  for (const id of cluster.ids) {
    const paths = [join(cluster.node(id).dataDir, "pgdata", "pg_wal"), join(cluster.home.dir, `wal_${id}`)];
    await programOutput("sh", ["-c", 'mv "$0" "$1" && ln -s "$1" "$0" && chown -h --reference="$1" "$0"', ...paths]);
  }
  cluster.startAll();
  const hang = async (...ids: readonly string[]) => {
    for (const id of ids) await disks.hang(cluster.node(id).dataDir);
  };
  return { cluster, hang, resume: () => disks.resume() };
}

async function openSession(cluster: TestCluster, id: string) {
  const client = await connect({ host: HOST, port: cluster.node(id).pgPort, user: "postgres" }, HEAL_MS);
  onTestFinished(() => disconnect(client));
  return client;
}

test("the primary is replaced, with and without its sidecar", async (context) => {
  const { cluster, hang, resume } = await startWithSeparateWal(context);
  for (const hasSidecar of [true, false]) {
    const { leader, followers, checker, expectNoLoss } = await beginUnderLoad(cluster);
    if (!hasSidecar) {
      await cluster.killSidecar(leader);
      await outlastLease();
      // Clients pile up behind a hung disk, and leave no connection for the followers' probes.
      for (let i = 0; i < MAX_CONNECTIONS; i++) await openSession(cluster, leader).catch(() => undefined);
    }
    await hang(leader);
    await checker.untilCommitOn(followers);
    await resume();
    if (!hasSidecar) cluster.start(leader);
    await expectNoLoss();
  }
});

test("nothing happens if the disks of all nodes hang, or while failover is paused", async (context) => {
  const { cluster, hang, resume } = await startWithSeparateWal(context);
  const { leader, term, checker, expectNoLoss } = await beginUnderLoad(cluster);
  const session = await openSession(cluster, leader);
  const run = async (name: string) =>
    expect(await quorate([name, "-c", cluster.home.config])).toMatchObject({ code: 0 });
  const outlastHangOf = async (...ids: readonly string[]) => {
    // This also loads the catalogs, which the session cannot read from a hung disk.
    expect(await hasHungDiskNotice(session)).toBe(false);
    await hang(...ids);
    await outlastDetection();
    const hadNotice = await hasHungDiskNotice(session);
    await resume();
    await checker.untilCommitOn([leader]);
    await expect.poll(() => hasHungDiskNotice(session), POLL).toBe(false);
    return hadNotice;
  };
  expect(await outlastHangOf(...cluster.ids)).toBe(false);
  expect(cluster.logEvents(leader, "client_path_failed")).not.toEqual([]);
  await cluster.untilHealthy();
  await cluster.killSidecar(leader);
  expect(await outlastHangOf(...cluster.ids)).toBe(true);
  await run("pause");
  expect(await outlastHangOf(leader)).toBe(true);
  cluster.start(leader);
  await expect.poll(() => check(cluster, leader, "/liveness"), POLL).toBe(200);
  await expect
    .poll(async () => (await cluster.status())?.nodes.flatMap((node) => node.troubles ?? []), POLL)
    .toEqual([]);
  await run("resume");
  expect(await expectNoLoss()).toMatchObject({ leader, term });
});

test("a single node without its sidecar continues after the hang", async (context) => {
  const { cluster, hang, resume } = await startWithSeparateWal(context, 1);
  const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
  const { dataDir } = cluster.node(leader);
  const writes = await writeCounterOf(dataDir);
  const before = writes() ?? 0;
  await probeDirectory(dataDir);
  expect(writes()).toBeGreaterThan(before);

  const session = await openSession(cluster, leader);
  expect(await hasHungDiskNotice(session)).toBe(false);
  await cluster.killSidecar(leader);
  await hang(leader);
  await expect.poll(() => hasHungDiskNotice(session), POLL).toBe(true);
  await outlastLease();
  expect(await check(cluster, leader, "/primary")).toBe(200);
  await resume();
  await checker.untilCommitOn([leader]);
  cluster.start(leader);
  await expectUnnoticed();
});
