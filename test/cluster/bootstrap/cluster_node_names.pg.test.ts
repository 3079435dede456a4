import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configText } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

/** Node names of the kind that Patroni users have. */
const NAMES = ["DB1", "db2.example.org", "pg_node_3"] as const;

async function renameNodes(cluster: TestCluster, ids: readonly string[]): Promise<void> {
  const nodes = cluster.plan.nodes.map((node, i) => {
    const id = ids[i] ?? node.id;
    return { ...node, id, dataDir: join(cluster.home.dir, id) };
  });
  cluster.plan = { ...cluster.plan, nodes };
  await writeFile(cluster.home.config, configText(cluster.plan));
  await cluster.issueCertificates();
}

test("node names with uppercase letters, `_` and `.` work in bootstrap, failover, rejoin and switchover", async (context) => {
  const cluster = await dedicatedCluster(context);
  await renameNodes(cluster, NAMES);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  await cluster.killNode(leader);
  const next = await cluster.untilLeader([leader]);
  await load.expectProgress();
  await rm(cluster.node(leader).dataDir, { recursive: true });
  const before = cluster.logEvents(leader, "inside").length;
  cluster.start(leader);
  await waitFor(`${leader} to be a member again`, HEAL_MS, () => cluster.logEvents(leader, "inside").length > before);
  await cluster.untilHealthy();
  const switchover = await quorate(["switchover", "--to", leader, "-c", cluster.home.config]);
  expect(switchover).toMatchObject({ code: 0 });
  await load.stopAndVerify();
  const after = await cluster.untilHealthy();
  expect([after.leader, after.ruleset?.cohort, after.nodes.map(({ id }) => id)]).toEqual([
    leader,
    [...NAMES],
    [...NAMES],
  ]);
  expect(next).not.toBe(leader);
  const port = cluster.node(leader).httpPort;
  const [metrics, patroni] = await Promise.all(
    ["metrics", "cluster"].map(async (path) => (await fetch(`http://127.0.0.1:${port}/${path}`)).text()),
  );
  for (const name of NAMES) {
    expect(metrics).toContain(`"${name}"`);
    expect(patroni).toContain(`"${name}"`);
  }
});
