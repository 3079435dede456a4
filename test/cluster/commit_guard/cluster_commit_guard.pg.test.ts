import { cp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, type TestContext, test } from "vitest";
import { configText, HOST } from "../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { serverPaths } from "../../../src/postgres/server/start_options.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { interruptCommits, PATTERNS, SCHEMA, SessionPair } from "../harness/interrupted_commits.js";
import { TestNetwork } from "../harness/network.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { buildModule, installModule, NEEDS_COMPILER, privateModulePath } from "../server_harness/commit_guard.js";

async function run({ home }: TestCluster, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await quorate([...args, "-c", home.config], HEAL_MS);
  expect(code, stdout + stderr).toBe(0);
}

const untilGuard = (cluster: TestCluster, state: boolean | undefined) =>
  cluster.untilStatus(`commit_guard to be ${state}`, ({ nodes }) => nodes.every((n) => n.commit_guard === state));

async function metric(cluster: TestCluster, id: string): Promise<string | undefined> {
  const text = await (await fetch(`http://${HOST}:${cluster.node(id).httpPort}/metrics`)).text();
  return /^quorate_commit_guard\{.*\} (\d)$/m.exec(text)?.[1];
}

/** The lease leaves a busy host time to interrupt the commits. */
async function partitionable(context: TestContext, commitGuard: boolean) {
  await installModule();
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { commitGuard, detect: "6s" }));
  const network = await TestNetwork.create(cluster);
  onTestFinished(() => network.close());
  cluster.startAll();
  const leader = await cluster.leader();
  await untilGuard(cluster, commitGuard || undefined);
  await cluster.queryValue(leader, SCHEMA);
  return { cluster, network, leader };
}

/** Returns the patterns that get success from an isolated leader. Fencing ends the others. */
async function falseSuccesses(context: TestContext, commitGuard: boolean): Promise<readonly string[]> {
  const { cluster, network, leader } = await partitionable(context, commitGuard);
  const clients = [];
  for (const [name, pattern] of Object.entries(PATTERNS))
    clients.push({ name, pattern, pair: await SessionPair.open(cluster.node(leader).pgPort) });
  network.isolate(leader);
  const outcomes = await Promise.allSettled(clients.map(({ pattern, pair }, id) => pattern(pair, id)));
  // The first three send no interrupt themselves.
  expect(clients.slice(3).filter(({ pair }) => pair.interrupts === 0).length).toBe(0);
  const next = await cluster.untilLeader([leader]);
  expect(await cluster.queryValue(next, "select count(*) from (table orders union table triggered) t")).toBe("0");
  return clients.filter((_, id) => outcomes[id]?.status === "fulfilled").map(({ name }) => name);
}

describe("the commit guard in a cluster", { ...NEEDS_COMPILER, timeout: 3 * HEAL_MS }, () => {
  test("no client of an isolated leader gets success", {
    tags: ["gate-newest", "gate-tools"],
  }, async (context) => {
    expect(await falseSuccesses(context, true)).toEqual([]);
  });

  test("control: an installed module is not loaded if the key is false, and rows are lost", async (context) => {
    expect(await falseSuccesses(context, false)).toEqual(
      expect.arrayContaining(["cancel", "cancel, SELECT", "cancel, DO NOTHING", "terminate, DO NOTHING"]),
    );
  });

  test("a held commit blocks neither a shutdown nor the recovery from a dead postmaster", async (context) => {
    const { cluster, network } = await partitionable(context, true);
    const endings = [
      (id: string) => cluster.stopSidecar(id, "SIGINT").then(() => cluster.start(id)),
      (id: string) => sendSignal(cluster.postgresOf(id)[0] ?? expect.unreachable(), "SIGINT"),
      (id: string) => cluster.killPostmaster(id),
    ];
    for (const [n, end] of endings.entries()) {
      const { leader, term } = await cluster.untilHealthy();
      const { pgPort, dataDir } = cluster.node(leader);
      const pair = await SessionPair.open(pgPort);
      for (const id of cluster.others(leader)) network.blockPostgresPort(id, cluster.node(leader));
      const { outcome } = await pair.interrupt(`insert into orders values (${n})`, "driver");
      const log = () => readFile(serverPaths(join(dataDir, "state")).logFile, "utf8");
      await waitFor("the guard", HEAL_MS, async () => (await log()).includes(`[${pair.writer.processID}] 01Q01`));
      await end(leader);
      expect(await outcome).toBe("disconnected");
      network.heal();
      await cluster.untilLeaderAfter(term);
    }
    await cluster.untilHealthy();
    await untilGuard(cluster, true);
  });

  test("is enabled, repaired and disabled under load, beside the user's libraries", async (context) => {
    const path = await privateModulePath();
    const settings = { shared_preload_libraries: "pg_stat_statements" };
    const cluster = await dedicatedCluster(context, await TestCluster.bootstrap({ settings }));
    const load = await loadOn(cluster);
    const configure = async (commitGuard: boolean) => {
      await writeFile(cluster.home.config, configText({ ...cluster.plan, commitGuard }));
      await run(cluster, "reload", "--all");
    };
    const untilProblem = (code: string) =>
      cluster.untilStatus(code, ({ nodes }) => nodes.every(({ troubles }) => troubles?.some((t) => t.code === code)));
    const restartPending = async () => {
      await cluster.untilStatus("pending restarts", ({ nodes }) => nodes.every((n) => n.pending_restart?.length === 1));
      await run(cluster, "restart", "--all", "--pending");
    };

    await configure(true);
    await untilProblem("commit_guard_missing");
    await writeFile(path, "not a library");
    await untilProblem("commit_guard_failed");
    await run(cluster, "restart", await cluster.untilLeader());
    await load.expectProgress();
    await untilGuard(cluster, false);
    expect(await metric(cluster, "n1")).toBe("0");

    await rename(await buildModule(), path);
    await restartPending();
    await untilGuard(cluster, true);
    expect(await metric(cluster, "n1")).toBe("1");
    const libraries = () => cluster.queryValue("n1", "show shared_preload_libraries");
    const { nodes: before } = await cluster.untilHealthy();
    expect(await libraries()).toBe(`pg_stat_statements, "${path}"`);

    // New sidecars reattach, and the running servers stay protected without the file.
    await cp(path, `${path}.kept`);
    await rm(path);
    await run(cluster, "reload", "--all");
    await untilProblem("commit_guard_missing");
    expect((await untilGuard(cluster, true)).nodes).toMatchObject(
      before.map(({ postmaster_pid }) => ({ postmaster_pid, pending_restart: [] })),
    );
    await rename(`${path}.kept`, path);
    await cluster.untilHealthy();

    const stop = interruptCommits(cluster);
    await run(cluster, "switchover").finally(stop);
    await cluster.untilHealthy();

    await configure(false);
    await restartPending();
    await untilGuard(cluster, undefined);
    await load.stopAndVerify();
    expect(await libraries()).toBe("pg_stat_statements");
  });
});
