import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { missingBinaries } from "../../../../bench/patroni.js";
import { adoptShape } from "../../../../src/features/adoption/schema.js";
import { recordsShape } from "../../../../src/features/silences/schema.js";
import { explainShape } from "../../../../src/json_output/inspection_schemas.js";
import type { SilencesJson } from "../../../../src/json_output/silences.js";
import { connect, disconnect } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { readJsonFile } from "../../../../src/platform/json_file.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { TestNetwork } from "../../harness/network.js";
import { dedicatedCluster, sharedCluster } from "../../harness/scenarios.js";
import { hasCompiler, slowDisk } from "../../harness/slow_disk.js";
import { DEFAULT_TIMINGS } from "../../harness/timings.js";
import { waitForValue } from "../../harness/waiting.js";
import { startPatroni } from "../adoption/harness/patroni.js";
import { adoptUnmanaged, startUnmanagedWithStandbys } from "../adoption/harness/unmanaged.js";

const PAUSE_MS = 8_000;
/** A saturated CPU causes shorter silences on every node. */
const LONG_MS = 6_000;

const fileOf = (cluster: TestCluster, id: string) => join(cluster.node(id).dataDir, "state", "silences.json");
const silentNodes = ({ nodes }: SilencesJson) =>
  nodes.filter(({ silences }) => silences.some(({ duration_ms }) => duration_ms >= LONG_MS)).map(({ id }) => id);
const isPaused = (report: SilencesJson) => silentNodes(report).length > 0;

/** Waits for a report from all sidecars that satisfies the predicate. */
function explained(cluster: TestCluster, predicate = (_: SilencesJson) => true): Promise<SilencesJson> {
  return waitForValue("the expected silences", HEAL_MS, async () => {
    const { stdout } = await quorate(["explain", "-c", cluster.home.config, "-o", "json"]);
    const { silences } = explainShape.parse(JSON.parse(stdout));
    return silences?.unavailable.length === 0 && predicate(silences) ? silences : null;
  });
}

/** With a network, the host's kernel accepts no connection either, as when a hypervisor pauses it. */
async function pauseHost(cluster: TestCluster, id: string, network?: TestNetwork): Promise<void> {
  const resume = cluster.freezeNode(id);
  network?.isolate(id);
  await sleep(PAUSE_MS);
  network?.heal();
  resume();
}

async function restartSidecars(cluster: TestCluster, whileStopped?: (id: string) => Promise<unknown>): Promise<void> {
  for (const id of cluster.ids) {
    await cluster.stopSidecar(id);
    await whileStopped?.(id);
    cluster.start(id);
    await explained(cluster);
  }
}

describe("a running cluster", () => {
  const shared = sharedCluster();

  test("a planned restart and a crash are no silences", async () => {
    const cluster = shared();
    const [standby = ""] = cluster.others(await cluster.leader());
    for (const stop of [() => cluster.stopSidecar(standby), () => cluster.killNode(standby)]) {
      await stop();
      await sleep(PAUSE_MS);
      cluster.start(standby);
      await cluster.untilHealthy();
    }
    expect(silentNodes(await explained(cluster))).toEqual([]);
  });

  test("explain reports a paused standby host", async () => {
    const cluster = shared();
    const [standby = ""] = cluster.others(await cluster.leader());
    await pauseHost(cluster, standby);
    const report = await explained(cluster, (now) => silentNodes(now).includes(standby));
    expect(report.recommended_detect_ms).toBeGreaterThan(PAUSE_MS);
  });

  test("a damaged or unwritable file affects no node", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const [standby = ""] = cluster.others(leader);
    await restartSidecars(cluster, async (id) => {
      await rm(fileOf(cluster, id));
      await (id === leader ? mkdir(fileOf(cluster, id)) : writeFile(fileOf(cluster, id), '{"days":[{"no'));
    });
    await cluster.untilHealthy();
    expect(silentNodes(await explained(cluster))).toEqual([]);
    await pauseHost(cluster, standby);
    expect(silentNodes(await explained(cluster, isPaused))).toEqual([standby]);
    // Each sidecar writes the file when it stops.
    await restartSidecars(cluster);
    expect(await readJsonFile(fileOf(cluster, standby), recordsShape)).toMatchObject({ kind: "valid" });
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  });
});

/** Transaction IDs prove nothing: Patroni uses one whenever it changes the synchronous standby. */
const FOOTPRINT = `select row(pg_postmaster_start_time(),
  (select count(*) from pg_roles), (select count(*) from pg_namespace), (select count(*) from pg_class),
  (select count(*) from pg_replication_slots where slot_name like 'quorate%'))::text`;

test("sidecars beside Patroni record a pause, and leave it the database and its HTTP port", async (context) => {
  context.skip(missingBinaries.length > 0, `not installed: ${missingBinaries.join(", ")}`);
  const cluster = await dedicatedCluster(context);
  const patroni = await startPatroni(cluster);
  const leader = await patroni.healthy();
  const [standby = "", other = ""] = cluster.others(leader);
  const nodes = cluster.plan.nodes.map((node) => ({ ...node, httpPort: Number(new URL(patroni.urlOf(node.id)).port) }));
  cluster.plan = { ...cluster.plan, nodes };
  await cluster.configure({ work_mem: "7MB", max_connections: "50" });
  const files = ["postgresql.auto.conf", "pg_hba.conf"].map((name) =>
    join(cluster.node(leader).dataDir, "pgdata", name),
  );
  const footprint = () =>
    Promise.all([cluster.queryValue(leader, FOOTPRINT), ...files.map((file) => readFile(file, "utf8"))]);
  const before = await footprint();
  const statusOf = (id: string, path: string) =>
    fetch(`${patroni.urlOf(id)}${path}`).then(
      ({ status }) => status,
      () => null,
    );
  const untilPasses = (id: string, path: string) =>
    waitForValue(`${path} to pass on ${id}`, HEAL_MS, async () => ((await statusOf(id, path)) === 200 ? true : null));

  // After a reboot, a sidecar can start before Patroni.
  await patroni.stop(other);
  cluster.startAll();
  await explained(cluster, (report) => report.nodes.every(({ observed_ms }) => observed_ms > LONG_MS));
  expect(await statusOf(other, "/liveness")).toBeNull();
  patroni.startNode(other);
  await untilPasses(other, "/replica");

  await pauseHost(cluster, standby);
  await explained(cluster, isPaused);
  await restartSidecars(cluster);
  expect(await patroni.healthy()).toBe(leader);
  expect(await footprint()).toEqual(before);
  const dryRun = await quorate(["adopt", "--dry-run", "-c", cluster.home.config, "-o", "json"], HEAL_MS);
  const { silences = expect.unreachable() } = adoptShape.parse(JSON.parse(dryRun.stdout));
  expect(silentNodes(silences)).toEqual([standby]);

  await patroni.ctl("pause", "--wait");
  for (const id of [standby, other, leader]) await patroni.stop(id);
  await adoptUnmanaged(cluster);
  for (const id of cluster.ids) await untilPasses(id, id === leader ? "/primary" : "/replica");
  expect(silentNodes(await explained(cluster))).toEqual([standby]);
});

test("a standby's pause is stored, and only the recommended timeout tolerates it on the primary", async (context) => {
  const cluster = await dedicatedCluster(context);
  const network = await TestNetwork.create(cluster);
  onTestFinished(() => network.close());
  cluster.startAll();
  const first = await cluster.untilHealthy();
  const [standby = ""] = cluster.others(first.leader);
  await pauseHost(cluster, standby, network);
  const stored = await waitForValue("the paused host to store its records", HEAL_MS, async () => {
    const { value } = await readJsonFile(fileOf(cluster, standby), recordsShape);
    const long = value?.days.filter(({ silence }) => (silence?.ms ?? 0) >= LONG_MS) ?? [];
    return long.length > 0 ? long : null;
  });
  expect(stored.map(({ node }) => node)).toEqual([standby]);
  const report = await explained(cluster);
  expect(silentNodes(report)).toEqual([standby]);

  const before = await cluster.untilHealthy();
  await pauseHost(cluster, before.leader, network);
  await cluster.untilLeaderAfter(before.term);

  await Promise.all(cluster.ids.map((id) => cluster.stopSidecar(id, "SIGINT")));
  cluster.plan = { ...cluster.plan, detect: `${report.recommended_detect_ms}ms` };
  await Promise.all([cluster.configure({}), network.writeConfigs()]);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  expect(silentNodes(await explained(cluster))).toContain(standby);
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, HEAL_MS);
  onTestFinished(() => disconnect(client));
  await client.query("begin; create table survived ()");
  await pauseHost(cluster, leader, network);
  expect((await client.query("commit")).command).toBe("COMMIT");
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
});

test("a sidecar that awaits the adoption records a slow disk", async (context) => {
  context.skip(!hasCompiler(), "requires a C compiler");
  const cluster = await dedicatedCluster(context, await TestCluster.create(1, DEFAULT_TIMINGS));
  await startUnmanagedWithStandbys(cluster, []);
  await slowDisk(cluster, 1_500);
  cluster.startAll();
  const report = await explained(
    cluster,
    ({ nodes }) => nodes[0]?.disk_stalls.some(({ duration_ms }) => duration_ms >= 1_500) === true,
  );
  expect(report.recommended_detect_ms).toBeGreaterThan(report.detect_ms);
});
