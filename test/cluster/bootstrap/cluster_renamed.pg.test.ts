import { chmod, mkdir, rename, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { configText } from "../../../src/local_cluster/plan.js";
import { tempDir } from "../../support/temp_dir.js";
import { TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";

/** Creates a cluster whose data directories contain the cluster and node names, like the default `data_dir`. */
async function createClusterWithNamedDirs(context: Parameters<typeof dedicatedCluster>[0]): Promise<TestCluster> {
  // A sidecar searches the parent directory for its data, and must not find the stopped nodes of other tests there.
  const parent = await tempDir();
  await chmod(parent, 0o755);
  // A certificate contains both names, so with TLS a renamed node would not start at all.
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(3, { tls: false }, undefined, join(parent, "shop")),
  );
  cluster.plan = { ...cluster.plan, cluster: basename(cluster.home.dir) };
  await writeFile(cluster.home.config, configText(cluster.plan));
  // The mode that the sidecar uses under /var/lib.
  await chmod(cluster.home.dir, 0o755);
  return cluster;
}

const expectNoBootstrap = (cluster: TestCluster, pattern: RegExp) =>
  cluster.untilStatus(`every node to report ${pattern}`, ({ leader, nodes }) => {
    expect(leader).toBeNull();
    return nodes.length === 3 && nodes.every(({ reachable, why_not }) => reachable && pattern.test(why_not ?? ""));
  });

test("renaming the cluster or its nodes bootstraps no empty cluster, and the old names restore the data", async (context) => {
  const cluster = await createClusterWithNamedDirs(context);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  await cluster.queryValue(leader, "create table kept as select generate_series(1, 1000) as n");
  await cluster.killNodes(cluster.ids);
  const { plan } = cluster;
  const renamed = `${cluster.home.dir}-new`;
  await mkdir(renamed);
  const file = join(renamed, "quorate.yaml");
  await writeFile(file, configText({ ...plan, cluster: basename(renamed) }));
  for (const id of cluster.ids) cluster.configs.set(id, file);
  cluster.plan = { ...plan, cluster: basename(renamed) };
  // A recording covers only one cluster, so move the existing ones out of the way.
  for (const id of cluster.ids) await rename(cluster.recording(id), `${cluster.recording(id)}.kept`);
  cluster.startAll();
  await expectNoBootstrap(cluster, new RegExp(`cluster: ${plan.cluster}(?![\\w-])`));
  await cluster.killNodes(cluster.ids);
  cluster.configs.clear();
  for (const id of cluster.ids) await rename(`${cluster.recording(id)}.kept`, cluster.recording(id));
  const nodes = plan.nodes.map((node) => ({
    ...node,
    id: `db-${node.id}`,
    dataDir: join(cluster.home.dir, `db-${node.id}`),
  }));
  cluster.plan = { ...plan, nodes };
  await writeFile(cluster.home.config, configText(cluster.plan));
  cluster.startAll();
  await expectNoBootstrap(cluster, / n1\b.* n2\b.* n3\b.*founded: false/);
  await cluster.killNodes(cluster.ids);
  cluster.plan = plan;
  await writeFile(cluster.home.config, configText(plan));
  cluster.startAll();
  const status = await cluster.untilHealthy();
  expect(await cluster.queryValue(status.leader, "select count(*) from kept")).toBe("1000");
});
