import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { connect, hangUp } from "../../src/local_cluster/client.js";
import { type ClusterPlan, HOST } from "../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { order } from "./cluster/cohort_order.js";
import { hasReleased, RELEASED, type Released, releasedPrograms } from "./cluster/released.js";
import { loadOn } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

const known = await hasReleased();

const program = releasedPrograms(known);

/** Starts a healthy cluster of a released version, which is destroyed when the test ends. */
async function releasedCluster(version: Released, more: Partial<ClusterPlan> = {}, nodes = 3): Promise<TestCluster> {
  const cluster = await TestCluster.create(nodes, more);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => {
    process.stderr.write(`sidecar logs:\n${cluster.story()}\n`);
  });
  for (const id of cluster.ids) cluster.programs.set(id, program(version));
  cluster.startAll();
  await cluster.healed();
  return cluster;
}

const postmasters = (cluster: TestCluster) => cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);

test.for(RELEASED)(
  "a rolling upgrade from %s causes no election and no PostgreSQL restart",
  { tags: ["gate"] },
  async (version, context) => {
    context.skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
    // On a busy machine a sidecar can be unresponsive for longer than the default timeout, which would cause a
    // failover.
    const cluster = await releasedCluster(version, { detect: "10s" });
    const { leader, term } = await cluster.healed();
    const before = postmasters(cluster);
    const load = await loadOn(cluster);
    for (const id of [...cluster.others(leader), leader]) {
      expect(await cluster.stopSidecar(id)).toBe("exit code 0");
      cluster.programs.delete(id);
      cluster.start(id);
      const after = await cluster.healed();
      expect([after.leader, after.term]).toEqual([leader, term]);
      await load.goesOn();
    }
    expect(postmasters(cluster)).toEqual(before);
    // The new sidecars must be able to fail over with state that only old sidecars wrote.
    await cluster.killNode(leader);
    await cluster.untilLed([leader]);
    await load.goesOn();
    cluster.start(leader);
    await load.settle();
    await expectOwnRole(cluster, leader);
  },
);

test("two nodes can add a witness once both are upgraded, and then tolerate the loss of either node", async ({
  skip,
}) => {
  skip(!known, "the git history lacks the released commits (git fetch --unshallow)");
  const cluster = await releasedCluster("af13072", {}, 2);
  const { leader } = await cluster.healed();
  const load = await loadOn(cluster);
  const [follower = ""] = cluster.others(leader);
  const upgrade = async (id: string) => {
    expect(await cluster.stopSidecar(id)).toBe("exit code 0");
    cluster.programs.delete(id);
    cluster.start(id);
    await cluster.healed();
  };
  await upgrade(leader);
  const witness = await cluster.grow("n3", { witness: true });
  cluster.start(witness);
  await cluster.untilStatus("the witness to appear in status", ({ nodes }) => nodes.some(({ id }) => id === witness));
  const early = await order(cluster, "join", witness);
  expect(early).toMatchObject({ ok: false, refusal: { reason: expect.stringContaining(follower) } });
  await upgrade(follower);
  expect(await order(cluster, "join", witness)).toMatchObject({ code: 0, ok: true });
  for (const id of [follower, leader]) {
    await cluster.healed();
    await cluster.killNode(id);
    await cluster.untilStatus("the other node to be the leader", (now) => now.established && now.leader !== id);
    await load.goesOn();
    cluster.start(id);
  }
  await load.settle();
});

/**
 * Checks that upgraded sidecars use their own role and no longer need the superuser. This includes a follower whose
 * PostgreSQL an old sidecar started, with an hba file that does not list the role.
 */
async function expectOwnRole(cluster: TestCluster, restarted: string): Promise<void> {
  const { leader } = await cluster.healed();
  const follower = cluster.others(leader).find((id) => id !== restarted) ?? "";
  const as = async (id: string, user: string, ...statements: string[]) => {
    const client = await connect({ host: HOST, port: cluster.node(id).pgPort, user }, HEAL_MS);
    try {
      for (const statement of statements) await client.query(statement);
      const { rows } = await client.query("select from pg_stat_activity where usename = 'quorate_sidecar'");
      return rows.length;
    } finally {
      hangUp(client);
    }
  };
  await as(leader, "postgres", "create role boss superuser login");
  await as(leader, "boss", "alter role postgres nologin");
  await as(follower, "boss", "select pg_terminate_backend(pid) from pg_stat_activity where pid <> pg_backend_pid()");
  await waitFor("the sidecar to reconnect with its own role", HEAL_MS, async () => (await as(follower, "boss")) >= 2);
  await as(leader, "boss", "alter role postgres login");
  await cluster.healed();
}
