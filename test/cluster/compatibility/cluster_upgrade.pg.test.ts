import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { type ClusterPlan, HOST } from "../../../src/local_cluster/plan.js";
import { readProcess } from "../../../src/platform/process/proc_table.js";
import { OLD_READY_NAME, READY_NAME } from "../../../src/supervision/failsafe/names.js";
import { changeMembership } from "../features/membership/harness/membership_request.js";
import { beginUnderLoad, isFailsafeReady, outlastLease, POLL } from "../fencing/unsupervised.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { buildReleased, needsReleasedSidecars, RELEASED, type Released } from "../harness/released.js";
import { loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const NEEDS_RELEASED = await needsReleasedSidecars("807b19bb");

/** Starts a healthy cluster of a released version, which is destroyed when the test ends. */
async function releasedCluster(
  version: Released,
  overrides: Partial<ClusterPlan> = {},
  nodes = 3,
): Promise<TestCluster> {
  const cluster = await TestCluster.create(nodes, overrides);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => {
    process.stderr.write(`sidecar logs:\n${cluster.logTail()}\n`);
  });
  for (const id of cluster.ids) cluster.entryPoints.set(id, await buildReleased(version));
  cluster.startAll();
  await cluster.untilHealthy();
  return cluster;
}

const postmasters = (cluster: TestCluster) => cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);

async function expectRollingUpgrade(version: Released): Promise<void> {
  // On a busy machine a sidecar can be unresponsive for longer than the default timeout, which would cause a
  // failover.
  const cluster = await releasedCluster(version, { detect: "10s" });
  const { leader, term } = await cluster.untilHealthy();
  const before = postmasters(cluster);
  const load = await loadOn(cluster);
  for (const id of [...cluster.others(leader), leader]) {
    await cluster.restartSidecarWith(id, null);
    const after = await cluster.untilHealthy();
    expect([after.leader, after.term]).toEqual([leader, term]);
    await load.expectProgress();
  }
  expect(postmasters(cluster)).toEqual(before);
  const pending = (await cluster.untilHealthy()).nodes.flatMap((node) => node.pending_restart ?? []);
  expect(pending.filter(({ name }) => name.endsWith("wal_keep_size"))).toEqual([]);
  // The new sidecars must be able to fail over with state that only old sidecars wrote.
  await cluster.killNode(leader);
  await cluster.untilLeader([leader]);
  await load.expectProgress();
  cluster.start(leader);
  await load.stopAndVerify();
  await expectSidecarRole(cluster, leader);
}

const RECENT = RELEASED.slice(-2);

for (const version of RELEASED)
  test(
    `a rolling upgrade from ${version} causes no election and no PostgreSQL restart`,
    { ...(await needsReleasedSidecars(version)), tags: version === RELEASED.at(-1) ? ["gate"] : [] },
    () => expectRollingUpgrade(version),
  );

test.for(RECENT)("an upgrade can be rolled back to %s, beginning with the leader", NEEDS_RELEASED, async (version) => {
  const cluster = await releasedCluster(version, { detect: "10s" });
  const { leader, term } = await cluster.untilHealthy();
  const before = postmasters(cluster);
  const load = await loadOn(cluster);
  const restart = async (id: string, entryPoint: string | null) => {
    await cluster.restartSidecarWith(id, entryPoint);
    await cluster.untilHealthy();
    await load.expectProgress();
  };
  for (const id of [...cluster.others(leader), leader]) await restart(id, null);
  for (const id of [leader, ...cluster.others(leader)]) await restart(id, await buildReleased(version));
  const after = await cluster.untilHealthy();
  expect([after.leader, after.term, postmasters(cluster)]).toEqual([leader, term, before]);
  // The old sidecars must be able to fail over with state that new sidecars wrote.
  await cluster.killNode(leader);
  await cluster.untilLeader([leader]);
  await load.expectProgress();
  cluster.start(leader);
  await load.stopAndVerify();
});

test("0.7.0 restarts no server that this version has started", NEEDS_RELEASED, async () => {
  const released = await buildReleased("ea7d7be66");
  const cluster = await TestCluster.bootstrap({ detect: "10s" });
  onTestFinished(() => cluster.destroy());
  const { leader, term } = await cluster.untilHealthy();
  const before = postmasters(cluster);
  const load = await loadOn(cluster);
  for (const id of [leader, ...cluster.others(leader)]) {
    await cluster.restartSidecarWith(id, released);
    await cluster.untilHealthy();
    await load.expectProgress();
  }
  await load.stopAndVerify();
  const after = await cluster.untilHealthy();
  expect([after.leader, after.term, postmasters(cluster)]).toEqual([leader, term, before]);
});

test("a sidecar takes over from the failsafe process of 0.7.0, and the reverse", NEEDS_RELEASED, async () => {
  const cluster = await releasedCluster("ea7d7be66");
  const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
  const before = postmasters(cluster);
  const failsafes = () => cluster.ids.flatMap((id) => cluster.failsafesOf(id).map(({ pid }) => pid));
  for (const entryPoint of [null, await buildReleased("ea7d7be66")]) {
    const earlier = failsafes();
    for (const id of cluster.ids) await cluster.killSidecar(id);
    await outlastLease();
    await checker.untilCommitOn([leader]);
    for (const id of cluster.ids) {
      if (entryPoint === null) cluster.entryPoints.delete(id);
      else cluster.entryPoints.set(id, entryPoint);
      cluster.start(id);
    }
    await cluster.untilHealthy();
    await expect.poll(() => failsafes().map((pid) => earlier.includes(pid)), POLL).toEqual([false, false, false]);
    for (const id of cluster.ids) await expect.poll(() => isFailsafeReady(cluster, id), POLL).toBe(true);
    const names = () => [...new Set(failsafes().map((pid) => readProcess(pid)?.name))];
    await expect.poll(names, POLL).toEqual([entryPoint === null ? READY_NAME : OLD_READY_NAME]);
    const watchdogsOf = (id: string) => cluster.processesOf(id).filter(({ args }) => args.includes("quorate-fuse"));
    const parents = cluster.ids.map((id) => watchdogsOf(id).map(({ parent }) => parent));
    expect(parents).toEqual(cluster.ids.map((id) => [cluster.sidecarOf(id).pid]));
  }
  await expectUnnoticed();
  expect(postmasters(cluster)).toEqual(before);
});

test(
  "two nodes can add a witness once both are upgraded, and then tolerate the loss of either node",
  await needsReleasedSidecars("af13072"),
  async () => {
    const cluster = await releasedCluster("af13072", {}, 2);
    const { leader } = await cluster.untilHealthy();
    const load = await loadOn(cluster);
    const [follower = ""] = cluster.others(leader);
    const upgrade = async (id: string) => {
      await cluster.restartSidecarWith(id, null);
      await cluster.untilHealthy();
    };
    await upgrade(leader);
    const witness = await cluster.addNode("n3", { witness: true });
    cluster.start(witness);
    await cluster.untilStatus("the witness to appear in status", ({ nodes }) => nodes.some(({ id }) => id === witness));
    const early = await changeMembership(cluster, "join", witness);
    expect(early).toMatchObject({ ok: false, refusal: { reason: expect.stringContaining(follower) } });
    await upgrade(follower);
    expect(await changeMembership(cluster, "join", witness)).toMatchObject({ code: 0, ok: true });
    for (const id of [follower, leader]) {
      await cluster.untilHealthy();
      await cluster.killNode(id);
      await cluster.untilStatus("the other node to be the leader", (now) => now.established && now.leader !== id);
      await load.expectProgress();
      cluster.start(id);
    }
    await load.stopAndVerify();
  },
);

/**
 * Checks that upgraded sidecars use their own role and no longer need the superuser. This includes a follower whose
 * PostgreSQL an old sidecar started, with an hba file that does not list the role.
 */
async function expectSidecarRole(cluster: TestCluster, restarted: string): Promise<void> {
  const { leader } = await cluster.untilHealthy();
  const follower = cluster.others(leader).find((id) => id !== restarted) ?? "";
  const runAs = async (id: string, user: string, ...statements: string[]) => {
    const client = await connect({ host: HOST, port: cluster.node(id).pgPort, user }, HEAL_MS);
    try {
      for (const statement of statements) await client.query(statement);
      const { rows } = await client.query("select from pg_stat_activity where usename = 'quorate_sidecar'");
      return rows.length;
    } finally {
      disconnect(client);
    }
  };
  await runAs(leader, "postgres", "create role boss superuser login");
  await runAs(leader, "boss", "alter role postgres nologin");
  await runAs(follower, "boss", "select pg_terminate_backend(pid) from pg_stat_activity where pid <> pg_backend_pid()");
  await waitFor(
    "the sidecar to reconnect with its own role",
    HEAL_MS,
    async () => (await runAs(follower, "boss")) >= 2,
  );
  await runAs(leader, "boss", "alter role postgres login");
  await cluster.untilHealthy();
}
