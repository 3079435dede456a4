/** Follows docs/installation/hosts.md#bootstrap. */
import { existsSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

test("nodes whose disks are all missing start no empty cluster, until their records are deleted", async (context) => {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(3, {}, (nodes) =>
      nodes.map((node) => (node.id === "n3" ? { ...node, witness: true } : node)),
    ),
  );
  const recordOf = (id: string) => join(cluster.home.dir, "bootstrapped", `tested.${id}`);
  const dirs = cluster.ids.map((id) => cluster.node(id).dataDir);
  const untilRefused = (ids: readonly string[]) =>
    cluster.untilStatus("the bootstrap to be refused", ({ blocked, nodes }) => {
      const reachable = nodes.filter((node) => node.reachable);
      return blocked?.code === "founded_already" && reachable.length === ids.length;
    });
  cluster.startAll();
  const first = await cluster.untilHealthy();
  await cluster.queryValue(first.leader, "create table kept as select 7 as n");
  await waitFor("the records", HEAL_MS, () => cluster.ids.every((id) => existsSync(recordOf(id))));

  await cluster.killNodes(cluster.ids);
  for (const dir of dirs) await rename(dir, `${dir}.unmounted`);
  for (const id of ["n1", "n2"]) cluster.start(id);
  await untilRefused(["n1", "n2"]);
  cluster.start("n3");
  const refused = await untilRefused(cluster.ids);
  for (const { id, why_not } of refused.nodes) expect(why_not).toContain(recordOf(id));

  // One record is enough, also that of a witness.
  await cluster.killNodes(cluster.ids);
  for (const id of ["n1", "n2"]) await rm(recordOf(id));
  cluster.startAll();
  await untilRefused(cluster.ids);

  await cluster.killNodes(cluster.ids);
  for (const dir of dirs) {
    await rm(dir, { recursive: true });
    await rename(`${dir}.unmounted`, dir);
  }
  cluster.startAll();
  expect(await cluster.queryValue(await cluster.leader(), "select n from kept")).toBe("7");
  // As in a cluster from before 0.9.0, nodes with data write the record that they lack.
  await waitFor("the records", HEAL_MS, () => cluster.ids.every((id) => existsSync(recordOf(id))));

  await cluster.killNodes(cluster.ids);
  for (const path of [...dirs, ...cluster.ids.map(recordOf)]) await rm(path, { recursive: true });
  // The logs and recordings cover only one cluster.
  for (const id of cluster.ids) await rm(cluster.recording(id));
  cluster.startAll();
  const second = await cluster.untilStatus("a new cluster", ({ established }) => established);
  expect(second.system_identifier).not.toBe(first.system_identifier);
});
