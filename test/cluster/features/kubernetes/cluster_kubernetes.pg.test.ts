import { appendFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, type TestContext, test, vi } from "vitest";
import { endpointsOf, installRelease, OBJECTS, recordOf, roleLabelOf } from "../../../deployment/kubernetes/release.js";
import { MockApi } from "../../../unit/features/kubernetes/mock_api.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";

const eventually = <T>(read: () => T) => expect.poll(read, { timeout: HEAL_MS });

/** Sidecars named like pods, which use a mock API server. None is started. */
async function createRelease(context: Pick<TestContext, "task">, pods: readonly string[]) {
  const mock = await MockApi.start();
  installRelease(mock, pods);
  for (const [name, value] of Object.entries(mock.env)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const created = await TestCluster.create(pods.length, {}, (planned) =>
    planned.map((node, index) => {
      const id = pods[index]!;
      const pod = { ...node, id, dataDir: join(node.dataDir, "..", id) };
      return id.includes("witness") ? { ...pod, witness: true } : pod;
    }),
  );
  const cluster = await dedicatedCluster(context, created);
  await appendFile(cluster.home.config, `kubernetes: ${JSON.stringify(OBJECTS)}\n`);
  const expectPublished = async (leader: string) => {
    const roleOf = (id: string) => (id === leader ? "primary" : id.includes("witness") ? undefined : "replica");
    const running = pods.filter((id) => cluster.sidecarRuns(id));
    const published = () => [endpointsOf(mock), running.map((id) => roleLabelOf(mock, id))];
    await eventually(published).toEqual([[leader], running.map(roleOf)]);
  };
  return { mock, cluster, expectPublished };
}

/** Restarts these nodes with empty volumes, and waits until the loss is reported. */
async function loseVolumes(cluster: TestCluster, ids: readonly string[]): Promise<void> {
  await cluster.killNodes(ids);
  for (const id of ids) await rm(cluster.node(id).dataDir, { recursive: true });
  for (const id of ids) cluster.start(id);
  await cluster.untilStatus("the loss of all volumes to be reported", ({ nodes, blocked }) => {
    const problems = nodes.flatMap(({ troubles }) => troubles ?? []);
    return blocked !== null && problems.some(({ code }) => code === "all_volumes_lost");
  });
}

test("the Service follows a failover during an API outage, and a wiped cluster does not bootstrap again", {
  tags: ["gate"],
}, async (context) => {
  const { mock, cluster, expectPublished } = await createRelease(context, ["pg-0", "pg-1", "pg-2"]);
  cluster.startAll();
  const { leader, system_identifier } = await cluster.untilHealthy();
  await expectPublished(leader);
  await eventually(() => recordOf(mock)).toBe(system_identifier);

  mock.freeze();
  await cluster.killNode(leader);
  await cluster.untilLeader([leader]);
  // A node with data starts without the API server.
  cluster.start(leader);
  const next = await cluster.untilStatus("all nodes to replicate", ({ leader: id, nodes }) =>
    nodes.every((node) => node.id === id || node.streaming === true),
  );
  expect(endpointsOf(mock)).toEqual([leader]);
  mock.recover();
  await expectPublished(next.leader!);

  await loseVolumes(cluster, cluster.ids);
  await cluster.untilStatus("the bootstrap to be refused", ({ blocked }) => blocked?.code === "founded_already");
  expect(cluster.ids.flatMap((id) => cluster.postgresOf(id))).toEqual([]);
  expect(recordOf(mock)).toBe(system_identifier);
  await eventually(() => endpointsOf(mock)).toEqual([]);
});

test("a reload keeps the endpoint, and a stopping leader switches over to the next ordinal", async (context) => {
  const { mock, cluster, expectPublished } = await createRelease(context, ["pg-0", "pg-1", "pg-2"]);
  for (const id of cluster.ids) cluster.start(id, ["--stop-postgres"]);
  const first = await cluster.leader();
  await expectPublished(first);
  const { system_identifier } = (await cluster.status())!;

  await eventually(() => recordOf(mock)).toBe(system_identifier);
  mock.put("configmaps", OBJECTS.bootstrap_config_map);
  mock.requests.length = 0;
  await appendFile(cluster.home.config, "log: { level: debug }\n");
  expect(await quorate(["reload", "-c", cluster.home.config, "--all"])).toMatchObject({ code: 0 });
  expect(cluster.logEvents(first, "started")).toHaveLength(2);
  await eventually(() => recordOf(mock)).toBe(system_identifier);
  expect(await cluster.leader()).toBe(first);
  expect(mock.requests.filter(({ verb, resource }) => verb !== "get" && resource !== "configmaps")).toEqual([]);

  // Without the preference, the name would decide, and pg-2 would never lead.
  for (let leader = first, round = 0; round < 2; round++) {
    const successor = `pg-${(cluster.ids.indexOf(leader) + 1) % 3}`;
    expect(await cluster.stopSidecar(leader)).toBe("exit code 0");
    expect(endpointsOf(mock)).not.toContain(leader);
    cluster.start(leader, ["--stop-postgres"]);
    leader = await cluster.leader();
    expect(leader).toBe(successor);
    await expectPublished(leader);
  }
});

test("a bootstrap waits for the API server, and is repeated only after the record is removed", async (context) => {
  const { mock, cluster, expectPublished } = await createRelease(context, ["pg-0", "pg-1", "pg-witness-0"]);
  cluster.start("pg-0");
  await eventually(() => roleLabelOf(mock, "pg-0")).toBe("none");
  mock.freeze();
  for (const id of cluster.others("pg-0")) cluster.start(id);
  await cluster.untilStatus("the bootstrap to be postponed", ({ blocked, nodes }) => {
    return blocked?.code === "founded_already" && nodes.every(({ reachable }) => reachable);
  });
  expect(cluster.logEvents("pg-1", "bootstrap_postponed")).toHaveLength(1);
  expect((await fetch(`http://127.0.0.1:${cluster.node("pg-1").httpPort}/liveness`)).status).toBe(200);
  expect(await cluster.stopSidecar("pg-1")).toBe("exit code 0");
  cluster.start("pg-1");
  await eventually(() => cluster.logEvents("pg-1", "started")).toHaveLength(2);
  mock.recover();
  const { leader, system_identifier } = await cluster.untilHealthy();
  await expectPublished(leader);

  await loseVolumes(cluster, ["pg-0", "pg-1"]);
  // The commands of the hint. A recording covers only one cluster.
  await cluster.killNodes(cluster.ids);
  for (const id of cluster.ids) await rm(cluster.recording(id));
  await loseVolumes(cluster, cluster.ids);
  expect(recordOf(mock)).toBe(system_identifier);
  mock.patch("configmaps", OBJECTS.bootstrap_config_map, { data: null });
  await expectPublished(await cluster.untilLeader());
  const fresh = (await cluster.status())?.system_identifier;
  expect(fresh).not.toBe(system_identifier);
  await eventually(() => recordOf(mock)).toBe(fresh);
});
