import { chmod, mkdir, rename, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { configText } from "../../src/local_cluster/plan.js";
import { TestCluster } from "./cluster/cluster.js";
import { ownCluster } from "./cluster/scenarios.js";

/** Creates a cluster whose data directories contain the cluster and node names, like the default `data_dir`. */
async function namedFolders(context: Parameters<typeof ownCluster>[0]): Promise<TestCluster> {
  const cluster = await ownCluster(context, await TestCluster.create());
  cluster.plan = { ...cluster.plan, cluster: basename(cluster.home.dir) };
  await writeFile(cluster.home.config, configText(cluster.plan));
  // The mode that the sidecar uses under /var/lib.
  await chmod(cluster.home.dir, 0o755);
  return cluster;
}

const foundNothing = (cluster: TestCluster, names: RegExp) =>
  cluster.untilStatus(`every node to report ${names}`, ({ leader, nodes }) => {
    expect(leader).toBeNull();
    return nodes.length === 3 && nodes.every(({ reachable, why_not }) => reachable && names.test(why_not ?? ""));
  });

test("renaming the cluster or its nodes bootstraps no empty cluster, and the old names restore the data", async (context) => {
  const cluster = await namedFolders(context);
  cluster.startAll();
  const { leader } = await cluster.healed();
  await cluster.askPostgres(leader, "create table kept as select generate_series(1, 1000) as n");
  await cluster.killNodes(cluster.ids);
  const { plan } = cluster;
  const renamed = `${cluster.home.dir}-new`;
  onTestFinished(() => rm(renamed, { recursive: true, force: true }));
  await mkdir(renamed);
  const file = join(renamed, "quorate.yaml");
  await writeFile(file, configText({ ...plan, cluster: basename(renamed) }));
  for (const id of cluster.ids) cluster.configs.set(id, file);
  cluster.plan = { ...plan, cluster: basename(renamed) };
  // A recording covers only one cluster, so move the existing ones out of the way.
  for (const id of cluster.ids) await rename(cluster.record(id), `${cluster.record(id)}.kept`);
  cluster.startAll();
  await foundNothing(cluster, new RegExp(`cluster: ${plan.cluster}(?![\\w-])`));
  await cluster.killNodes(cluster.ids);
  cluster.configs.clear();
  for (const id of cluster.ids) await rename(`${cluster.record(id)}.kept`, cluster.record(id));
  const nodes = plan.nodes.map((node) => ({
    ...node,
    id: `db-${node.id}`,
    dataDir: join(cluster.home.dir, `db-${node.id}`),
  }));
  cluster.plan = { ...plan, nodes };
  await writeFile(cluster.home.config, configText(cluster.plan));
  cluster.startAll();
  await foundNothing(cluster, / n1\b.* n2\b.* n3\b.*founded: false/);
  await cluster.killNodes(cluster.ids);
  cluster.plan = plan;
  await writeFile(cluster.home.config, configText(plan));
  cluster.startAll();
  const back = await cluster.healed();
  expect(await cluster.askPostgres(back.leader, "select count(*) from kept")).toBe("1000");
});
