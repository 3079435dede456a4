import { appendFile, readFile, writeFile } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { setKubernetes } from "../../../../../src/platform/deployment.js";
import { MB } from "../../../../../src/platform/format.js";
import { FakeSettingsCluster } from "../../../../cluster/features/settings/harness/settings_cluster.js";
import { GB, resourcesOf } from "../resources.js";

const pasted = (stdout: string) => parse(stdout.split("\n\n").find((part) => /^\w+:\n/.test(part)) ?? "");

function failOn(cluster: FakeSettingsCluster, failing: string): void {
  cluster.resources = (id) => {
    if (id === failing) throw new Error("PostgreSQL is not running");
    return resourcesOf(id);
  };
}

test("stores one version that keeps the file's values, changes nothing when repeated, and can be undone", async () => {
  const cluster = await FakeSettingsCluster.start();
  expect(await cluster.change(["tune", "--dry-run"])).toMatchObject({ code: 0, json: { changed: true, version: 0 } });
  const { code, json } = await cluster.change(["tune"]);
  expect([code, json.version, json.tuning?.managed_by]).toEqual([0, 2, null]);
  expect(json.tuning?.nodes[0]).toEqual({ node: "n1", memory_bytes: 8 * GB, cpus: 4 });
  expect(json.tuning?.settings[0]).toMatchObject({ name: "shared_buffers", from: "128MB", proposed: "1920MB" });
  expect(cluster.settings[1]).toMatchObject({ shared_buffers: "1920MB", work_mem: "4MB" });
  expect(await cluster.change(["tune"])).toMatchObject({ code: 0, json: { changed: false, version: 2 } });
  await cluster.change(["rollback"]);
  expect(cluster.settings[2]).toEqual({ work_mem: "4MB" });
});

test("replaces its own values after the hosts have shrunk, also with --reason", async () => {
  const cluster = await FakeSettingsCluster.start();
  await cluster.change(["tune", "--reason", "first day"]);
  cluster.resources = (id) => resourcesOf(id, { bytes: 2 * GB });
  await cluster.change(["tune"]);
  expect(cluster.settings.map(({ shared_buffers }) => shared_buffers)).toEqual([undefined, "1920MB", "448MB"]);
});

test("changes nothing without a confirmation", async () => {
  const cluster = await FakeSettingsCluster.start();
  expect([(await cluster.text(["tune"])).code, cluster.versions]).toEqual([64, []]);
});

test("refuses, and names the nodes, if one that may lead does not report or is too small", async () => {
  const refusal = async (cluster: FakeSettingsCluster) => {
    const { code, json } = await cluster.change(["tune"]);
    return [code, json.refusal?.code, json.refusal?.missing, cluster.versions];
  };
  const cluster = await FakeSettingsCluster.start();
  failOn(cluster, "n3");
  // As in maintenance mode.
  cluster.nodes = { n3: { eligible: false } };
  expect(await refusal(cluster)).toEqual([4, "resources_unknown", ["n3"], []]);
  cluster.resources = (id) => resourcesOf(id, id === "n2" ? { bytes: 256 * MB } : {});
  expect(await refusal(cluster)).toEqual([78, "too_little_memory", ["n2"], []]);
});

test("only warns about a node that may not lead and does not report", async () => {
  const cluster = await FakeSettingsCluster.start();
  await writeFile(cluster.file, (await readFile(cluster.file, "utf8")).replace("n3: {", "n3: { lead: false,"));
  cluster.nodes = { n3: { eligible: false } };
  failOn(cluster, "n3");
  const { code, json } = await cluster.change(["tune"]);
  expect([code, json.warnings]).toEqual([0, [expect.stringContaining("n3")]]);
});

test("prints the lines for the inventory if Ansible has stored a version", async () => {
  const cluster = await FakeSettingsCluster.start();
  cluster.add({ work_mem: "4MB" }, { reason: "Ansible" });
  const { settings } = pasted((await cluster.text(["tune"])).stdout).quorate_config.postgres;
  expect([settings.shared_buffers, settings.work_mem]).toEqual(["1920MB", undefined]);
  const json = { changed: false, version: 1, tuning: { managed_by: "Ansible" } };
  expect(await cluster.change(["tune"])).toMatchObject({ code: 0, json });
});

test("in Kubernetes, needs a memory limit, and prints the chart's values", async () => {
  const cluster = await FakeSettingsCluster.start();
  onTestFinished(() => setKubernetes(false));
  await appendFile(cluster.file, "kubernetes: { config_map: shop, bootstrap_config_map: shop-bootstrap }\n");
  expect(await cluster.change(["tune"])).toMatchObject({ code: 78, json: { refusal: { code: "no_memory_limit" } } });
  cluster.resources = (id) => resourcesOf(id, { cgroup: { id: "pod", amount: 2 * GB } });
  expect(pasted((await cluster.text(["tune", "--yes"])).stdout).postgres.settings.shared_buffers).toBe("448MB");
  expect(cluster.versions).toEqual([]);
});
