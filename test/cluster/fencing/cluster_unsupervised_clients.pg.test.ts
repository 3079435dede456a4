/** Clients behind a load balancer or a pooler find a primary while the leader's sidecar is unreachable. */
import { expect, onTestFinished, test } from "vitest";
import { readProcess } from "../../../src/platform/process/proc_table.js";
import { READY_NAME } from "../../../src/supervision/failsafe/names.js";
import { Bouncer, NEEDS_PGBOUNCER } from "../features/pooler/harness/bouncer.js";
import { TestCluster } from "../harness/cluster.js";
import { TestNetwork } from "../harness/network.js";
import { ReadWriteChecker } from "../harness/read_write_checker.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { beginUnderLoad, outlastLease, POLL } from "./unsupervised.js";

test("a primary whose HTTPS health check is blocked too is replaced, unless those of all nodes are", async (context) => {
  const withHttps = await TestCluster.create(3, {}, (nodes) =>
    nodes.map((node) => ({ ...node, keys: { http: { port: node.httpPort, https: "required" } } })),
  );
  const cluster = await dedicatedCluster(context, withHttps);
  const network = await TestNetwork.create(cluster);
  cluster.beforeRemoval.push(() => network.close());
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const followers = cluster.others(leader);
  const checker = await ReadWriteChecker.start(cluster, leader);
  onTestFinished(() => checker.stop());
  const isReady = () => cluster.failsafesOf(leader).some(({ pid }) => readProcess(pid)?.name === READY_NAME);
  await expect.poll(isReady, POLL).toBe(true);
  const logged = (event: string) => followers.map((id) => cluster.logEvents(id, event).length);
  const suspicions = logged("suspected");

  network.blockSidecarPort(leader);
  await outlastLease();
  await checker.untilCommitOn([leader]);
  expect(logged("health_check_failed")).toEqual([0, 0]);
  for (const id of cluster.ids) network.blockHttpPort(id);
  await expect.poll(() => logged("health_check_failed"), POLL).toEqual([1, 1]);
  await outlastLease();
  await checker.untilCommitOn([leader]);
  expect(logged("suspected")).toEqual(suspicions);

  for (const id of followers) network.openHttpPort(id);
  await checker.untilCommitOn(followers);
  network.heal();
  const healthy = await cluster.untilHealthy();
  checker.stop();
  expect(checker.staleReads).toEqual([]);
  expect(await checker.lostCommitsOn(healthy.leader)).toBe(0);
});

test("a leader that only new health checks cannot reach switches over, unless that is true of all nodes", async (context) => {
  const cluster = await dedicatedCluster(context);
  const network = await TestNetwork.create(cluster);
  cluster.beforeRemoval.push(() => network.close());
  // The check of this leader never passes.
  for (const id of cluster.ids) network.blockHttpPort(id);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  const followers = cluster.others(leader);
  const checker = await ReadWriteChecker.start(cluster, leader);
  onTestFinished(() => checker.stop());
  await expect
    .poll(() => followers.every((id) => cluster.logEvents(id, "health_check_failed").length > 0), POLL)
    .toBe(true);
  await outlastLease();
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });

  const reachable = followers.slice(-1);
  for (const id of reachable) network.openHttpPort(id);
  await checker.untilCommitOn(reachable);
  const healthy = await cluster.untilHealthy();
  checker.stop();
  expect([healthy.leader]).toEqual(reachable);
  expect(await checker.lostCommitsOn(healthy.leader)).toBe(0);
});

test(
  "a pooler that starts without the leader's sidecar gets a route, and keeps it",
  NEEDS_PGBOUNCER,
  async (context) => {
    const cluster = await dedicatedCluster(context);
    cluster.startAll();
    const { leader, followers, expectUnnoticed } = await beginUnderLoad(cluster);
    await cluster.killSidecar(leader);
    const bouncer = await Bouncer.start(cluster);
    const client = await bouncer.client();
    await client.query("begin; create table pooled (n int)");
    expect(bouncer.routesTo(cluster.node(leader).pgPort)).toBe(true);
    // The HTTP port passes from the failsafe process to the sidecar, and back in a planned restart.
    cluster.start(leader);
    await cluster.untilHealthy();
    await cluster.stopSidecar(leader);
    cluster.start(leader);
    await expectUnnoticed();
    await client.query("commit");
    expect(followers.flatMap((id) => cluster.logEvents(id, "health_check_failed"))).toEqual([]);
  },
);
