import { rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { isHealthy, type LocalStatus } from "../../../src/local_cluster/cluster_status.js";
import { prebuiltName } from "../../../src/postgres/commit_guard/location.js";
import { adoptUnmanaged, startUnmanagedWithStandbys } from "../features/adoption/harness/unmanaged.js";
import { expectRefused, expectUpgraded, NEEDS_PAIR, oldCluster, PAIR } from "../features/upgrade/harness/upgrade.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { followHint, paste, untilHint } from "../harness/hints.js";
import { buildLastRelease, needsLastRelease } from "../harness/released.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import {
  addPrebuilt,
  buildModule,
  copyApplication,
  NEEDS_COMPILER,
  privateModulePath,
} from "../server_harness/commit_guard.js";

const binaries = await clusterBinaries();
const NEEDS_RELEASED = await needsLastRelease();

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

/** Waits until all nodes stream and have checked their settings. @param problem null if they all have the guard. */
async function expectGuard(cluster: TestCluster, problem: string | null) {
  await (problem === null ? cluster.untilHealthy() : cluster.untilStatus("all nodes to stream", isHealthy));
  const { nodes } = await cluster.untilStatus(problem ?? "the commit guard", (status) =>
    status.nodes.every(
      (node) =>
        node.commit_guard === (problem === null) &&
        Array.isArray(node.pending_restart) &&
        guardCodes(node).join() === (problem === null ? "" : [problem, "commit_guard_inactive"].sort().join()),
    ),
  );
  for (const { pending_restart } of nodes) expect(pending_restart).toEqual([]);
  return nodes;
}

function guardCodes({ troubles }: LocalStatus["nodes"][number]): string[] {
  return (troubles ?? []).flatMap(({ code }) => (code.startsWith("commit_guard") ? [code] : [])).sort();
}

/** Leaves the key unset. */
const DEFAULT = { commitGuard: undefined };
const INSTALL = `quorate commit-guard install --bin-dir ${binaries.binDir}`;

describe("without postgres.commit_guard", { ...NEEDS_COMPILER, timeout: 4 * HEAL_MS }, () => {
  test("a new cluster keeps the guard through a package upgrade, and starts without a module", async (context) => {
    // An unusable module of the host must not hide the package's.
    await writeFile(await privateModulePath(), "not a library");
    const [first, second] = [await copyApplication(), await copyApplication()];
    for (const application of [first, second]) await addPrebuilt(application, binaries);
    const cluster = await dedicatedCluster(context, await TestCluster.create(3, { ...DEFAULT, detect: "6s" }));
    startFrom(cluster, first);
    const before = await expectGuard(cluster, null);

    for (const id of cluster.ids) {
      await cluster.stopSidecar(id, "SIGTERM");
      startFrom(cluster, second, [id]);
      await cluster.untilHealthy();
    }
    await rm(join(first, "commit_guard"), { recursive: true });
    expect(await expectGuard(cluster, null)).toMatchObject(before.map(({ postmaster_pid }) => ({ postmaster_pid })));
    // A parallel worker loads the libraries of its leader by their paths.
    const leader = await cluster.untilLeader();
    const parallel = binaries.major < 16 ? "force_parallel_mode" : "debug_parallel_query";
    await cluster.queryValue(leader, `set ${parallel} = on; create table kept as select count(*) from pg_class`);

    await writeFile(join(second, prebuiltName(binaries.major)), "not a library");
    await restartAll(cluster, second);
    await expectGuard(cluster, "commit_guard_failed");
    await privateModulePath();
    await restartAll(cluster, first);
    await expectGuard(cluster, "commit_guard_missing");
    expect(await cluster.queryValue(await cluster.untilLeader(), "select count(*) from kept")).toBe("1");
  });

  // Follows postgres/commit_guard/problems.ts: commit-guard install
  test("a bootstrap waits for the module, and names the command that installs it", async (context) => {
    // The shell does not inherit the variable, and would install the module for every test on this host.
    const env = { QUORATE_COMMIT_GUARD_DIR: dirname(await privateModulePath()) };
    const cluster = await dedicatedCluster(context, await TestCluster.create(2, DEFAULT));
    cluster.startAll();
    const { blocked, leader } = await cluster.untilStatus(
      "the refusal to bootstrap",
      (status) => status.blocked?.code === "commit_guard_required" && status.blocked.next_step.includes(INSTALL),
    );
    expect(leader).toBeNull();
    await followHint(cluster, blocked?.next_step ?? "", INSTALL, "", { env });
    await expectGuard(cluster, null);
  });

  test("an adoption is refused without the module, and then loads it", async (context) => {
    const path = await privateModulePath();
    const cluster = await dedicatedCluster(context, await TestCluster.create(2, DEFAULT));
    await startUnmanagedWithStandbys(cluster, ["n2"]);
    cluster.startAll();
    await untilHint(cluster, "commit_guard_missing", "n1");
    await waitFor("the refusal of the adoption", HEAL_MS, async () => {
      const { code, stdout } = await paste(cluster, "quorate adopt --yes --wait-for-clones --json");
      expect(code).not.toBe(0);
      return stdout.includes(INSTALL);
    });
    await rename(await buildModule(), path);
    await adoptUnmanaged(cluster);
    await expectGuard(cluster, null);
  });

  // Follows core/standby/takeover.ts: restart
  test(
    "an unguarded cluster of the last release upgrades node by node, and gains it",
    NEEDS_RELEASED,
    async (context) => {
      const path = await privateModulePath();
      const released = await buildLastRelease();
      const cluster = await dedicatedCluster(context, await TestCluster.create(3, { ...DEFAULT, detect: "10s" }));
      for (const id of cluster.ids) cluster.entryPoints.set(id, released);
      cluster.startAll();
      const { leader, term } = await cluster.untilHealthy();
      const load = await loadOn(cluster);
      await rename(await buildModule(), path);
      for (const id of [...cluster.others(leader), leader]) {
        await cluster.restartSidecarWith(id, null);
        const status = await cluster.untilStatus(
          `${id} to lack the guard`,
          (now) => isHealthy(now) && now.nodes.some((node) => node.id === id && guardCodes(node).length > 0),
        );
        expect(status).toMatchObject({ leader, term });
      }
      await cluster.untilStatus("the pending restarts", ({ nodes }) =>
        nodes.every(
          (node) => node.pending_restart?.length === 1 && guardCodes(node).join() === "commit_guard_inactive",
        ),
      );
      expect(await paste(cluster, "quorate status")).toMatchObject({ code: 1 });
      await followHint(cluster, await untilHint(cluster, "commit_guard_inactive"), "quorate restart --all --pending");
      await expectGuard(cluster, null);
      await load.stopAndVerify();
    },
  );

  test("a major upgrade switches to the package's module, and never drops the guard", NEEDS_PAIR, async (context) => {
    await privateModulePath();
    const application = await copyApplication();
    await addPrebuilt(application, PAIR.old);
    const cluster = await oldCluster(context, { nodes: 2, plan: DEFAULT });
    startFrom(cluster, application);
    await expectGuard(cluster, null);
    await expectRefused(cluster, "commit_guard_missing");
    await addPrebuilt(application, PAIR.next);
    await expectUpgraded(cluster);
    await expectGuard(cluster, null);
  });
});
