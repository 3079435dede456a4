import { expect, onTestFinished, test } from "vitest";
import { Cables } from "./cluster/cables.js";
import { TestCluster } from "./cluster/cluster.js";
import { ownCluster } from "./cluster/scenarios.js";

test("a follower that others could not follow is found before it is needed, and the other one leads", async (context) => {
  const made = await TestCluster.create();
  const cables = await Cables.lay(made);
  onTestFinished(() => cables.close());
  const cluster = await ownCluster(context, made);
  cluster.startAll();
  const { leader, term } = await cluster.healed();
  // Among equal logs the first name leads. Under load one of the two may have more, and then that one must lead.
  const [first = "", second = ""] = [...cluster.others(leader)].sort();
  cables.closePostgres(second, cluster.node(first));
  await cluster.untilStatus(`${second} to report that`, ({ nodes }) =>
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
