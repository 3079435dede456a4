import { expect, onTestFinished, test } from "vitest";
import { Cables } from "./cluster/cables.js";
import { TestCluster } from "./cluster/cluster.js";
import { ownCluster } from "./cluster/scenarios.js";

test("detects a follower that others cannot reach before a failover, and elects the other follower", async (context) => {
  const made = await TestCluster.create();
  const cables = await Cables.lay(made);
  onTestFinished(() => cables.close());
  const cluster = await ownCluster(context, made);
  cluster.startAll();
  const { leader, term } = await cluster.healed();
  // With equal WAL positions the first node by name is elected. No load runs, because a node with more WAL would have
  // to win.
  const [first = "", second = ""] = [...cluster.others(leader)].sort();
  cables.closePostgres(second, cluster.node(first));
  await cluster.untilStatus(`${second} to report the unreachable follower`, ({ nodes }) =>
    (nodes.find(({ id }) => id === second)?.troubles ?? []).some(
      ({ code, text }) => code === "could_not_follow" && text.includes(first),
    ),
  );
  await cluster.killNode(leader);
  await cluster.untilLed([leader]);
  expect(await cluster.status()).toMatchObject({ leader: second, term: (term ?? 0) + 1 });
  cables.mend();
  cluster.start(leader);
  await cluster.healed();
});
