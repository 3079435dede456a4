/** Runs the last release beside this version. Like every test cluster, these have TLS. */
import { expect, onTestFinished, test } from "vitest";
import { type ClusterPlan, withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { readProcess } from "../../../src/platform/process/proc_table.js";
import { READY_NAME } from "../../../src/supervision/failsafe/names.js";
import { changeMembership } from "../features/membership/harness/membership_request.js";
import { forceRemove } from "../features/quorum_loss/harness/last_copy.js";
import { beginUnderLoad, isFailsafeReady, outlastLease, POLL } from "../fencing/unsupervised.js";
import { type CustomizeNodes, TestCluster } from "../harness/cluster.js";
import { paste, untilAdvised } from "../harness/hints.js";
import type { Load } from "../harness/load.js";
import { buildLastRelease, needsLastRelease } from "../harness/released.js";
import { loadOn } from "../harness/scenarios.js";

const NEEDS_RELEASED = await needsLastRelease();
const IN_GATE = { ...NEEDS_RELEASED, tags: ["gate"] };
/** On a busy machine a restart of a sidecar can take longer than the default timeout, which would cause a failover. */
const TOLERANT = { detect: "10s" };
const ENCRYPTED_SENDERS = "select count(*) from pg_stat_replication join pg_stat_ssl using (pid) where ssl";

/** Starts a healthy cluster of the last release, which is destroyed when the test ends. */
async function releasedCluster(overrides: Partial<ClusterPlan> = {}, customize?: CustomizeNodes): Promise<TestCluster> {
  const released = await buildLastRelease();
  const cluster = await TestCluster.create(3, overrides, customize);
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") process.stderr.write(`sidecar logs:\n${cluster.logTail()}\n`);
    await cluster.destroy();
  });
  for (const id of cluster.ids) cluster.entryPoints.set(id, released);
  cluster.startAll();
  await cluster.untilHealthy();
  return cluster;
}

const postmasters = (cluster: TestCluster) => cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);

/** Replaces the sidecars one by one, and expects no election and no PostgreSQL restart. Null is this version. */
async function replaceSidecars(load: Load, ids: readonly string[], entryPoint: string | null): Promise<void> {
  const { cluster } = load;
  const { leader, term } = await cluster.untilHealthy();
  const before = postmasters(cluster);
  for (const id of ids) {
    await cluster.restartSidecarWith(id, entryPoint);
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
    await load.expectProgress();
  }
  expect(postmasters(cluster)).toEqual(before);
}

async function failOver(load: Load, leader: string): Promise<void> {
  const { cluster } = load;
  await cluster.killNode(leader);
  await cluster.untilLeader([leader]);
  await load.expectProgress();
  cluster.start(leader);
  await cluster.untilHealthy();
}

async function makeLeader(cluster: TestCluster, id: string): Promise<void> {
  if ((await cluster.leader()) !== id)
    expect(await paste(cluster, `quorate switchover --to ${id} --yes`)).toMatchObject({ code: 0 });
  expect(await cluster.leader()).toBe(id);
}

test("a rolling upgrade tolerates a join, a failover and a forced removal halfway", IN_GATE, async () => {
  const cluster = await releasedCluster(TOLERANT);
  const first = await cluster.leader();
  const [upgraded = "", last = ""] = cluster.others(first);
  const added = await cluster.addNode();
  cluster.start(added);
  await cluster.untilStatus(`${added} to be reachable`, ({ nodes }) =>
    nodes.some(({ id, reachable }) => id === added && reachable),
  );
  const load = await loadOn(cluster);
  expect(await changeMembership(cluster, "join", added)).toMatchObject({ code: 0, ok: true });
  await replaceSidecars(load, [upgraded], null);
  await failOver(load, first);
  await makeLeader(cluster, first);

  // One node of each version remains, and each commit is on one of them.
  const lost = [first, added];
  await cluster.killNodes(lost);
  await untilAdvised(cluster, "quorate force-remove");
  expect(await forceRemove(cluster, `${lost.join(" ")} --yes`)).toMatchObject({ ok: true });
  await load.expectProgress();
  cluster.plan = { ...cluster.plan, nodes: cluster.plan.nodes.filter(({ id }) => !lost.includes(id)) };
  expect((await cluster.untilHealthy()).ruleset?.cohort).toEqual([upgraded, last]);

  await makeLeader(cluster, last);
  await replaceSidecars(load, [last], null);
  await load.stopAndVerify();
});

test("an upgrade can be rolled back, beginning with the leader", IN_GATE, async () => {
  const cluster = await releasedCluster(TOLERANT, withLastAsWitness);
  const leader = await cluster.leader();
  const load = await loadOn(cluster);
  await replaceSidecars(load, [...cluster.others(leader), leader], null);
  expect((await cluster.untilHealthy()).nodes.flatMap((node) => node.pending_restart ?? [])).toEqual([]);
  expect(await cluster.queryValue(leader, ENCRYPTED_SENDERS)).toBe("2");
  await replaceSidecars(load, [leader, ...cluster.others(leader)], await buildLastRelease());
  // The old sidecars must be able to fail over with state that new sidecars wrote.
  await failOver(load, leader);
  await load.stopAndVerify();
});

test("the last release restarts no server that this version has started", NEEDS_RELEASED, async () => {
  const released = await buildLastRelease();
  const cluster = await TestCluster.bootstrap(TOLERANT);
  onTestFinished(() => cluster.destroy());
  const leader = await cluster.leader();
  const load = await loadOn(cluster);
  await replaceSidecars(load, [leader, ...cluster.others(leader)], released);
  await load.stopAndVerify();
});

test(
  "a sidecar takes over from the failsafe process of the last release, and the reverse",
  NEEDS_RELEASED,
  async () => {
    const cluster = await releasedCluster();
    const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
    const before = postmasters(cluster);
    const failsafes = () => cluster.ids.flatMap((id) => cluster.failsafesOf(id).map(({ pid }) => pid));
    for (const entryPoint of [null, await buildLastRelease()]) {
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
      await expect.poll(names, POLL).toEqual([READY_NAME]);
      const watchdogsOf = (id: string) => cluster.processesOf(id).filter(({ args }) => args.includes("quorate-fuse"));
      const parents = cluster.ids.map((id) => watchdogsOf(id).map(({ parent }) => parent));
      expect(parents).toEqual(cluster.ids.map((id) => [cluster.sidecarOf(id).pid]));
    }
    await expectUnnoticed();
    expect(postmasters(cluster)).toEqual(before);
  },
);
