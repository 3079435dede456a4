/** `outcome()` evaluates the quorum itself, and must agree with the policy. */
import { expect, test } from "vitest";
import { withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { TestCluster } from "../harness/cluster.js";
import { TestNetwork } from "../harness/network.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { installModule, NEEDS_COMPILER } from "../server_harness/commit_guard.js";
import { finalOutcome, firstValue, IN_PROGRESS, install, pay, session } from "./functions.js";

/** Lets the leader outlast the cut of replication. */
const detect = "10s";

async function start(cluster: TestCluster) {
  const network = await TestNetwork.create(cluster);
  cluster.beforeRemoval.push(() => network.close());
  cluster.startAll();
  const leader = await install(cluster);
  const client = await session(cluster, leader);
  const expectToWaitFor = async (id: string) => {
    expect(await finalOutcome(client, await pay(client))).toBe("committed");
    network.blockPostgresPort(id, cluster.node(leader));
    const token = await pay(client, "set local synchronous_commit = local; commit");
    expect(await firstValue(client, "select quorate_commits.outcome($1, '1 s')", token)).toBe(IN_PROGRESS);
    network.heal();
    expect(await finalOutcome(client, token)).toBe("committed");
  };
  return { leader, expectToWaitFor };
}

test("a standby in the leader's zone does not make an outcome final", async (context) => {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(3, { detect, policy: { spread: "zone", at_least: 2 } }, (nodes) =>
      nodes.map((node) => (node.id === "n3" ? { ...node, zone: "b", keys: { lead: false } } : { ...node, zone: "a" })),
    ),
  );
  await (await start(cluster)).expectToWaitFor("n3");
});

test("a witness makes an outcome final, with the commit guard", NEEDS_COMPILER, async (context) => {
  await installModule();
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(3, { detect, commitGuard: true }, withLastAsWitness),
  );
  const { leader, expectToWaitFor } = await start(cluster);
  await cluster.killNode(leader === "n1" ? "n2" : "n1");
  await expectToWaitFor("n3");
});
