import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "./cluster/cluster.js";
import { TestNetwork } from "./cluster/network.js";
import { dedicatedCluster } from "./cluster/scenarios.js";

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
