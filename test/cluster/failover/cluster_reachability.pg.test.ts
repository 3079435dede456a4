import { expect, onTestFinished, test } from "vitest";
import { TRY_ALTERNATE_AFTER } from "../../../src/grpc/peer_link.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { fetchClusterStatus } from "../harness/cluster_status.js";
import { TestNetwork } from "../harness/network.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

test("detects a follower that others cannot reach before a failover, and elects the other follower", async (context) => {
  const created = await TestCluster.create();
  const network = await TestNetwork.create(created);
  onTestFinished(() => network.close());
  const cluster = await dedicatedCluster(context, created);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  // With equal WAL positions the first node by name is elected. No load runs, because a node with more WAL would have
  // to win.
  const [first = "", second = ""] = [...cluster.others(leader)].sort();
  network.blockPostgresPort(second, cluster.node(first));
  await cluster.untilStatus(`${second} to report the unreachable follower`, ({ nodes }) =>
    (nodes.find(({ id }) => id === second)?.troubles ?? []).some(
      ({ code, text }) => code === "could_not_follow" && text.includes(first),
    ),
  );
  await cluster.killNode(leader);
  await cluster.untilLeader([leader]);
  expect(await cluster.status()).toMatchObject({ leader: second, term: (term ?? 0) + 1 });
  network.heal();
  cluster.start(leader);
  await cluster.untilHealthy();
});

test("a partition of the test network outlasts the fallback to a peer's advertised address", async (context) => {
  const created = await TestCluster.create();
  const network = await TestNetwork.create(created);
  onTestFinished(() => network.close());
  const cluster = await dedicatedCluster(context, created);
  // Without the bootstrap node, no PostgreSQL server is started.
  for (const id of ["n2", "n3"]) cluster.start(id);
  const isReachable = async () => {
    const status = await fetchClusterStatus({ ...cluster.plan, nodes: [cluster.node("n2")] }, cluster.adminTls);
    return status?.nodes.find(({ id }) => id === "n3")?.reachable;
  };
  await waitFor("n2 to reach n3", HEAL_MS, async () => (await isReachable()) === true);
  const attempts = () => network.connections("n2", cluster.node("n3").port);
  network.isolate("n3");
  const before = attempts();
  await waitFor("n2 to keep trying the cut link", HEAL_MS, () => attempts() > before + TRY_ALTERNATE_AFTER);
  expect(await isReachable()).toBe(false);
  network.heal();
  await waitFor("n2 to reach n3 again", HEAL_MS, async () => (await isReachable()) === true);
});
