import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { prebuiltName } from "../../../src/postgres/commit_guard/location.js";
import { expectRefused, expectUpgraded, NEEDS_PAIR, oldCluster, PAIR } from "../features/upgrade/harness/upgrade.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { addPrebuilt, copyApplication, NEEDS_COMPILER, privateModulePath } from "../server_harness/commit_guard.js";

const binaries = await clusterBinaries();

function startFrom(cluster: TestCluster, application: string, ids = cluster.ids): void {
  for (const id of ids) {
    cluster.entryPoints.set(id, join(application, "bin/quorate.js"));
    cluster.start(id, ["--record", cluster.recording(id)]);
  }
}

async function restartAll(cluster: TestCluster, application: string): Promise<void> {
  await Promise.all(cluster.ids.map((id) => cluster.killNode(id)));
  startFrom(cluster, application);
}

/** Waits for a healthy cluster whose nodes have all checked their settings. */
async function expectGuard(cluster: TestCluster, state: boolean | undefined) {
  await cluster.untilHealthy();
  const { nodes } = await cluster.untilStatus(`commit_guard to be ${state}`, (status) =>
    status.nodes.every((node) => node.commit_guard === state && Array.isArray(node.pending_restart)),
  );
  for (const { pending_restart, troubles } of nodes) {
    const codes = troubles?.map(({ code }) => code).filter((code) => code.startsWith("commit_guard"));
    expect([pending_restart, codes]).toEqual([[], state === false ? ["commit_guard_unavailable"] : []]);
  }
  return nodes;
}

describe("without postgres.commit_guard", { ...NEEDS_COMPILER, timeout: 4 * HEAL_MS }, () => {
  test("a new cluster keeps the guard through a package upgrade, and starts without a module", async (context) => {
    // An unusable module of the host must not hide the package's.
    await writeFile(await privateModulePath(), "not a library");
    const [first, second] = [await copyApplication(), await copyApplication()];
    for (const application of [first, second]) await addPrebuilt(application, binaries);
    const cluster = await dedicatedCluster(context, await TestCluster.create(3, { detect: "6s" }));
    startFrom(cluster, first);
    const before = await expectGuard(cluster, true);

    for (const id of cluster.ids) {
      await cluster.stopSidecar(id, "SIGTERM");
      startFrom(cluster, second, [id]);
      await cluster.untilHealthy();
    }
    await rm(join(first, "commit_guard"), { recursive: true });
    expect(await expectGuard(cluster, true)).toMatchObject(before.map(({ postmaster_pid }) => ({ postmaster_pid })));
    // A parallel worker loads the libraries of its leader by their paths.
    const leader = await cluster.untilLeader();
    const parallel = binaries.major < 16 ? "force_parallel_mode" : "debug_parallel_query";
    await cluster.queryValue(leader, `set ${parallel} = on; create table kept as select count(*) from pg_class`);

    await writeFile(join(second, prebuiltName(binaries.major)), "not a library");
    await restartAll(cluster, second);
    await expectGuard(cluster, false);
    await privateModulePath();
    await restartAll(cluster, first);
    await expectGuard(cluster, false);
    expect(await cluster.queryValue(await cluster.untilLeader(), "select count(*) from kept")).toBe("1");
  });

  test("an existing cluster gets no guard from a package, not even on a replaced node", async (context) => {
    await privateModulePath();
    const application = await copyApplication();
    const cluster = await dedicatedCluster(context, await TestCluster.create(3));
    startFrom(cluster, application);
    await expectGuard(cluster, undefined);
    await addPrebuilt(application, binaries);
    await Promise.all(cluster.ids.map((id) => cluster.killNode(id)));
    await rm(cluster.node("n1").dataDir, { recursive: true });
    startFrom(cluster, application);
    await expectGuard(cluster, undefined);
    for (const id of cluster.ids) expect(await cluster.queryValue(id, "show shared_preload_libraries")).toBe("");
  });

  test("a major upgrade switches to the package's module, and never drops the guard", NEEDS_PAIR, async (context) => {
    await privateModulePath();
    const application = await copyApplication();
    await addPrebuilt(application, PAIR.old);
    const cluster = await oldCluster(context, { nodes: 2 });
    startFrom(cluster, application);
    await expectGuard(cluster, true);
    await expectRefused(cluster, "commit_guard_missing");
    await addPrebuilt(application, PAIR.next);
    await expectUpgraded(cluster);
    await expectGuard(cluster, true);
  });
});
