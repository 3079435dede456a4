/** PostgreSQL stays in service while its sidecars are dead, stalled or cut off from each other. */

import { describe, expect, test } from "vitest";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { readProcess } from "../../../src/platform/process/proc_table.js";
import { readArguments } from "../../../src/platform/process/titles.js";
import { READY_NAME } from "../../../src/supervision/failsafe/names.js";
import { TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { TestNetwork } from "../harness/network.js";
import { dedicatedCluster, sharedCluster } from "../harness/scenarios.js";
import { waitForValue } from "../harness/waiting.js";
import { beginUnderLoad, check, get, outlastLease, outlastWatchdog, POLL, statusOf } from "./unsupervised.js";

describe("three nodes", () => {
  const shared = sharedCluster();
  const run = async (name: string) =>
    expect(await quorate([name, "-c", shared().home.config])).toMatchObject({ code: 0 });

  test("the followers report a leader whose sidecar is dead, and do not replace it", { tags: ["gate"] }, async () => {
    const cluster = shared();
    const { leader, term, followers, checker, expectUnnoticed } = await beginUnderLoad(cluster);
    const [follower = ""] = followers;
    await cluster.killSidecar(leader);
    const checks = () =>
      Promise.all(["/primary", "/replica", "/liveness", "/metrics"].map((p) => check(cluster, leader, p)));
    expect(await checks()).toEqual([200, 503, 503, 503]);
    await outlastLease();
    await checker.untilCommitOn([leader]);
    expect(await checks()).toEqual([200, 503, 503, 503]);
    const unsupervised = { node: leader, failover_in_ms: expect.any(Number) };
    await expect
      .poll(() => statusOf(cluster), POLL)
      .toMatchObject({ code: 1, leader, term, blocked: null, unsupervised });
    expect(await get(cluster, follower, "/metrics")).toMatch(/^quorate_primary_unsupervised{.*} 1$/m);
    expect(cluster.logEvents(leader, "unsupervised")).toHaveLength(1);
    cluster.start(leader);
    await expectUnnoticed();
    expect(await get(cluster, follower, "/metrics")).toMatch(/^quorate_primary_unsupervised{.*} 0$/m);
  });

  test("each process of a node has a name, and a command line without a script", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const own = () =>
      cluster.processesOf(leader).flatMap(({ pid, executable }) => {
        const name = readProcess(pid)?.name;
        return executable === "postgres" || name === undefined ? [] : { pid, name };
      });
    const rootHelpers = ["quorate-renice", "quorate-tls"];
    const names = () => own().flatMap(({ name }) => (rootHelpers.includes(name) ? [] : name));
    await expect.poll(() => names().sort(), POLL).toEqual(["fence-watchdog", "quorate", "quorate-lease"]);
    for (const { pid, name } of own()) {
      const args = (await readArguments(pid)) ?? [];
      expect(args.join(" ")).not.toContain("\n");
      // `pidof` compares this argument. That of the sidecar is the path of Node.js.
      if (name === "fence-watchdog" || name === "quorate-lease") expect(args[0]).toBe(name);
    }
  });

  test("all servers outlive all sidecars, which return in any order", async () => {
    const cluster = shared();
    const { leader, followers, checker, expectUnnoticed } = await beginUnderLoad(cluster);
    const [first = "", second = ""] = followers;
    const replicaChecks = ["/replica", "/replica?lag=16MB", "/replica?durable"];
    const checks = () => Promise.all(replicaChecks.map((path) => check(cluster, first, path)));
    await expect.poll(checks, POLL).toEqual([200, 200, 200]);
    await outlastLease();
    await Promise.all(cluster.ids.map((id) => cluster.killSidecar(id)));
    await outlastWatchdog();
    await checker.untilCommitOn([leader]);
    expect(await checks()).toEqual([200, 200, 503]);
    expect(await statusOf(cluster)).toMatchObject({ code: 3, unsupervised: { node: leader } });

    cluster.start(first);
    await expect.poll(() => statusOf(cluster), POLL).toMatchObject({ leader, unsupervised: { failover_in_ms: null } });
    const removal = await quorate(["force-remove", leader, second, "--yes", "-c", cluster.home.config, "-o", "json"]);
    expect(removal.code).not.toBe(0);
    await cluster.killSidecar(first);
    cluster.start(leader);
    await expect.poll(() => check(cluster, leader, "/liveness"), POLL).toBe(200);
    await outlastLease();
    for (const id of followers) cluster.start(id);
    await expectUnnoticed();
    await expect.poll(() => cluster.ids.map((id) => cluster.failsafesOf(id).length), POLL).toEqual([1, 1, 1]);
  });

  test("the primary outlives its sidecar while failover is paused", async () => {
    const cluster = shared();
    const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
    await run("pause");
    await cluster.killSidecar(leader);
    await outlastLease();
    await checker.untilCommitOn([leader]);
    await expect.poll(() => statusOf(cluster), POLL).toMatchObject({ unsupervised: { failover_in_ms: null } });
    cluster.start(leader);
    await expect.poll(() => check(cluster, leader, "/liveness"), POLL).toBe(200);
    await run("resume");
    await expectUnnoticed();
  });

  test("a request that only a stalled sidecar can answer waits for it", async () => {
    const cluster = shared();
    const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
    const sidecar = cluster.sidecarOf(leader);
    sendSignal(sidecar, "SIGSTOP");
    try {
      await outlastLease();
      await checker.untilCommitOn([leader]);
      expect(await check(cluster, leader, "/primary")).toBe(200);
      const members = get(cluster, leader, "/cluster");
      await checker.untilCommitOn([leader]);
      sendSignal(sidecar, "SIGCONT");
      expect(JSON.parse(await members).members).toHaveLength(3);
    } finally {
      sendSignal(sidecar, "SIGCONT");
    }
    await expectUnnoticed();
  });

  test("the leader's sidecar may crash just after a planned restart, and at each start", async () => {
    const cluster = shared();
    const { leader, expectUnnoticed } = await beginUnderLoad(cluster);
    await cluster.stopSidecar(leader);
    for (let crashes = 0; crashes < 3; crashes++) {
      const before = cluster.logEvents(leader, "adopted").length;
      cluster.start(leader);
      await expect.poll(() => cluster.logEvents(leader, "adopted").length, { ...POLL, interval: 10 }).toBe(before + 1);
      await cluster.killSidecar(leader);
    }
    await outlastLease();
    cluster.start(leader);
    await expectUnnoticed();
  });

  test("the old failsafe process continues while the next one is still starting", async () => {
    const cluster = shared();
    const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
    // The second sidecar may already have taken the HTTP port. The followers would then replace the primary for its
    // failing health check, although it holds its lease.
    await run("pause");
    const old = cluster.failsafesOf(leader).map(({ pid }) => pid);
    await cluster.killSidecar(leader);
    cluster.start(leader);
    const started = () => cluster.failsafesOf(leader).find(({ pid }) => !old.includes(pid));
    const next = await waitForValue("the next failsafe process", POLL.timeout, started, 5);
    sendSignal(next, "SIGSTOP");
    // On a fast machine, it may have finished starting.
    if (readProcess(next.pid)?.name === READY_NAME) sendSignal(next, "SIGKILL");
    await cluster.killSidecar(leader);
    await outlastLease();
    await outlastLease();
    await checker.untilCommitOn([leader]);
    sendSignal(next, "SIGKILL");
    cluster.start(leader);
    await expect.poll(() => check(cluster, leader, "/liveness"), POLL).toBe(200);
    await run("resume");
    await expectUnnoticed();
  });

  test("none of that was an outage, or suspended the primary", async () => {
    const cluster = shared();
    const { stdout } = await quorate(["history", "-c", cluster.home.config, "-o", "json"]);
    expect(JSON.parse(stdout).outages).toEqual([]);
    expect(cluster.logs().filter(({ mark }) => mark === "watchdog_suspended" || mark === "suspension_started")).toEqual(
      [],
    );
  });

  test("the failsafe process writes no WAL while the sidecar works, and is restarted", async () => {
    const cluster = shared();
    const { leader, checker } = await beginUnderLoad(cluster);
    checker.stop();
    await expect.poll(() => cluster.failsafesOf(leader).length, POLL).toBe(1);
    const [before] = cluster.failsafesOf(leader);
    sendSignal(before ?? expect.unreachable(), "SIGKILL");
    await expect.poll(() => cluster.failsafesOf(leader).filter(({ pid }) => pid !== before?.pid).length, POLL).toBe(1);
    const nextXid = () => cluster.queryValue(leader, "select pg_snapshot_xmax(pg_current_snapshot())");
    const isIdle = async () => {
      const first = await nextXid();
      await outlastLease();
      return first === (await nextXid());
    };
    await expect.poll(isIdle, POLL).toBe(true);
  });
});

test("a firewall that blocks all sidecar ports changes nothing for clients", async (context) => {
  const cluster = await dedicatedCluster(context);
  const network = await TestNetwork.create(cluster);
  cluster.beforeRemoval.push(() => network.close());
  cluster.startAll();
  const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
  network.blockSidecarPorts();
  await outlastWatchdog();
  await checker.untilCommitOn([leader]);
  expect(await check(cluster, leader, "/primary")).toBe(200);
  network.heal();
  await expectUnnoticed();
});

test("a single node commits while its sidecar is stalled or dead", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  cluster.startAll();
  const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
  sendSignal(cluster.sidecarOf(leader), "SIGSTOP");
  await checker.untilCommitOn([leader]);
  await cluster.killSidecar(leader);
  await outlastWatchdog();
  await checker.untilCommitOn([leader]);
  expect(await check(cluster, leader, "/primary")).toBe(200);
  cluster.start(leader);
  await expectUnnoticed();
});
