import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";
import { DIVERGED, severalPrimaries } from "../../../../src/core/operations/adopt.js";
import { adoptShape } from "../../../../src/features/adoption/schema.js";
import { connect, disconnect } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { historyOf } from "../../harness/diagnostics.js";
import { Load } from "../../harness/load.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitForValue } from "../../harness/waiting.js";
import {
  copyUnmanaged,
  createUnmanaged,
  makeStandby,
  startUnmanaged,
  startUnmanagedWithStandbys,
  stopUnmanaged,
  unmanagedDataDir,
} from "./harness/unmanaged.js";

async function adopt(cluster: TestCluster, ...extraArgs: string[]) {
  const { code, stdout, stderr } = await quorate(
    ["adopt", "-c", cluster.home.config, "-o", "json", "--yes", "--wait-for-clones", ...extraArgs],
    HEAL_MS,
  );
  // The command prints no JSON if no sidecar responds.
  return { code, stderr, json: stdout === "" ? null : adoptShape.parse(JSON.parse(stdout)) };
}

/** Repeats the dry run until the sidecars have finished inspecting their data and a plan is available. */
function waitForPlan(cluster: TestCluster) {
  let last = "";
  return waitForValue(
    () => `an adoption plan: ${last}`,
    HEAL_MS,
    async () => {
      const { json, stderr } = await adopt(cluster, "--dry-run");
      last = json?.refusal?.reason ?? json?.reason ?? stderr;
      return json?.plan ?? null;
    },
  );
}

/** Measures the longest interval without an acknowledged write, in milliseconds. */
function measureWriteDowntime(load: Load): () => number {
  const acked = load.ledger.get("acked");
  let [count, sinceMs, longest] = [acked.length, performance.now(), 0];
  const timer = setInterval(() => {
    if (acked.length === count) return;
    longest = Math.max(longest, performance.now() - sinceMs);
    [count, sinceMs] = [acked.length, performance.now()];
  }, 5);
  onTestFinished(() => clearInterval(timer));
  return () => longest;
}

test("adopts a primary with two standbys under load, without data loss or cloning", {
  tags: ["gate"],
}, async (context) => {
  const cluster = await dedicatedCluster(context);
  await startUnmanagedWithStandbys(cluster, ["n2", "n3"]);
  const postmasters = cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);
  cluster.startAll();
  await cluster.untilStatus("the unmanaged data to be reported", ({ blocked }) => blocked?.code === "not_adopted");
  const { stdout } = await quorate(["status", "-c", cluster.home.config]);
  expect(stdout).toContain("quorate adopt");
  const load = await Load.startOn(cluster, "n1");
  onTestFinished(() => load.abandon());
  expect((await waitForPlan(cluster)).nodes.map(({ does }) => does)).toEqual(["leads", "follows", "follows"]);
  expect(cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid)).toEqual(postmasters);
  const downtimeMs = measureWriteDowntime(load);
  const { code, json, stderr } = await adopt(cluster);
  expect(code, stderr).toBe(0);
  // On a busy disk the first term may fail. The nodes then retry automatically.
  expect(json).toMatchObject({ ok: true, leader: "n1" });
  await load.expectProgress();
  process.stderr.write(`adopted in ${json?.took_ms} ms; write downtime: ${Math.round(downtimeMs())} ms\n`);
  await load.stopAndVerify();
  for (const id of cluster.ids) {
    expect(await cluster.queryValue(id, "select count(*) from kept")).toBe("1000");
    expect(cluster.logEvents(id, "cloning")).toEqual([]);
  }
  const adopted = await waitForValue("the history to record the adoption", HEAL_MS, async () =>
    (await historyOf(cluster, "n1"))?.find((term) => term.adopted === true),
  );
  expect(adopted).toMatchObject({ founding: true });
});

test("refuses diverged data, a foreign system identifier and a running Patroni, and changes nothing", async (context) => {
  const cluster = await dedicatedCluster(context);
  await startUnmanagedWithStandbys(cluster, []);
  // n2 is a disk copy that once ran standalone: it has the same system identifier and timeline, but different rows.
  await stopUnmanaged(cluster, "n1");
  await copyUnmanaged(cluster, "n1", "n2");
  await startUnmanaged(cluster, "n2");
  await cluster.queryValue("n2", "insert into kept select generate_series(2001, 3000)");
  await stopUnmanaged(cluster, "n2");
  await makeStandby(cluster, "n2", "n1");
  await createUnmanaged(cluster, "n3");
  for (const id of cluster.ids) await startUnmanaged(cluster, id);
  const patroni = await connect({ host: HOST, port: cluster.node("n1").pgPort }, HEAL_MS);
  onTestFinished(() => disconnect(patroni));
  await patroni.query("set application_name = 'Patroni'");
  const postmasters = cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);
  cluster.startAll();
  const systemIdentifier = await cluster.queryValue("n3", "select system_identifier from pg_control_system()");
  let reason = "";
  await waitForValue(
    () => `all refusals: ${reason}`,
    HEAL_MS,
    async () => {
      const { code, json } = await adopt(cluster);
      reason = json?.refusal?.reason ?? "";
      expect(code).not.toBe(0);
      const expectedParts = [
        severalPrimaries(["n1", "n3"]).reason,
        `n2 ${DIVERGED}`,
        String(systemIdentifier),
        "Patroni",
      ];
      return expectedParts.every((part) => reason.includes(part)) ? true : null;
    },
  );
  for (const id of cluster.ids) await cluster.stopSidecar(id, "SIGINT");
  expect(cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid)).toEqual(postmasters);
  expect(await cluster.queryValue("n1", "select count(*) from kept")).toBe("1000");
  // Stop the primary last, because its shutdown waits for the standbys.
  for (const id of ["n2", "n3", "n1"]) await stopUnmanaged(cluster, id);
});

test("adopts a stopped primary in a custom data directory, as after a restore, and clones the empty nodes", async (context) => {
  const cluster = await dedicatedCluster(context);
  await startUnmanagedWithStandbys(cluster, []);
  await stopUnmanaged(cluster, "n1");
  const restored = join(cluster.home.dir, "n1", "main");
  await rename(unmanagedDataDir(cluster, "n1"), restored);
  const config = parse(await readFile(cluster.home.config, "utf8")) as {
    nodes: Record<string, { postgres: Record<string, unknown>; data_dir: string }>;
  };
  Object.assign(config.nodes.n1?.postgres ?? {}, { data_dir: restored });
  Object.assign(config.nodes.n1 ?? {}, { data_dir: "n1/quorate" });
  await writeFile(cluster.home.config, stringify(config));
  cluster.startAll();
  expect((await waitForPlan(cluster)).nodes.map(({ does }) => does)).toEqual(["leads", "clones", "clones"]);
  expect((await adopt(cluster)).json).toMatchObject({ ok: true, leader: "n1", term: 2 });
  await cluster.untilHealthy();
  for (const id of cluster.ids) expect(await cluster.queryValue(id, "select count(*) from kept")).toBe("1000");
  expect(await readFile(join(restored, "PG_VERSION"), "utf8")).toMatch(/^\d+\n$/);
});
