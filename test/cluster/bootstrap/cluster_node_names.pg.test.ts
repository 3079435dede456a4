import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { configText } from "../../../src/local_cluster/plan.js";
import { changeMembership } from "../features/membership/harness/membership_request.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { FIRST_RELEASED, needsReleasedSidecars, releasedEntryPoints } from "../harness/released.js";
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

const NEEDS_RELEASED = await needsReleasedSidecars();
const releasedBinary = releasedEntryPoints(NEEDS_RELEASED, [FIRST_RELEASED]);

test(
  "a node with such a name can join only after all members are upgraded, and disrupts none before",
  NEEDS_RELEASED,
  async () => {
    const cluster = await TestCluster.create();
    onTestFinished(() => cluster.destroy());
    onTestFailed(() => void process.stderr.write(`${cluster.logTail()}\n`));
    for (const id of cluster.ids) cluster.entryPoints.set(id, releasedBinary(FIRST_RELEASED));
    cluster.startAll();
    const { leader, term } = await cluster.untilHealthy();
    const [upgraded = "", old = ""] = cluster.others(leader);
    const upgrade = async (id: string) => {
      await cluster.restartSidecarWith(id, null);
      await cluster.untilHealthy();
    };
    await upgrade(upgraded);
    await upgrade(leader);
    const added = await cluster.addNode("DB4");
    cluster.start(added);
    await cluster.untilStatus(`${added} to be reachable`, ({ nodes }) =>
      nodes.some(({ id, reachable }) => id === added && reachable),
    );
    // The load also reads from the new node once that accepts clients.
    const load = await loadOn(cluster);
    expect(await changeMembership(cluster, "join", added)).toMatchObject({
      code: 4,
      refusal: {
        code: "invalid_ruleset",
        reason: expect.stringMatching(new RegExp(`^(?=.*${old})(?=.*DB4)`)),
        next_step: expect.stringContaining(old),
      },
    });
    await load.expectProgress();
    // The old sidecar still accepts heartbeats from the leader, which knows the new node.
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
    await upgrade(old);
    expect(await changeMembership(cluster, "join", added)).toMatchObject({ code: 0, ok: true });
    await load.stopAndVerify();
    expect((await cluster.untilHealthy()).ruleset?.cohort).toEqual([...cluster.ids].sort());
  },
);
