import { stat } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { Progress } from "../../../src/commands/demo/progress.js";
import { emptyReport, runScenario } from "../../../src/commands/demo/scenario.js";
import { demoShape } from "../../../src/json_output/schemas.js";
import { destroyLocalCluster } from "../../../src/local_cluster/cleanup.js";
import { createClusterDir } from "../../../src/local_cluster/cluster_dir.js";
import { FAULTS } from "../../../src/local_cluster/fault.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { LOW_MEMORY_SETTINGS, planNodes, portsNeeded } from "../../../src/local_cluster/plan.js";
import { listClusterProcesses } from "../../../src/local_cluster/processes.js";
import { quorate } from "../harness/command.js";
import { binaries } from "../server_harness/instance.js";

const CASES = [
  // The smoke test covers the postmaster fault.
  ...FAULTS.filter((fault) => fault !== "postmaster").map((fault) => [fault, "majority", 3] as const),
  ["zone", { spread: "zone", at_least: 2 }, 4] as const,
];

/** Runs the whole demo with the sidecars from `dist`, once for each fault. */
test.each(CASES)("the demo loses no row and cleans up when the leader's %s is killed", async (fault, policy, count) => {
  const home = await createClusterDir(undefined);
  // Clean up even if the test fails partway.
  onTestFinished(async () => {
    await destroyLocalCluster(home);
  });
  const nodes = planNodes(home, count, await freePorts(portsNeeded(count)), policy);
  const binDir = binaries.binDir;
  const plan = { cluster: "demo", nodes, policy, settings: LOW_MEMORY_SETTINGS, binDir, password: null } as const;
  const lines: string[] = [];
  const progress = new Progress({ write: (text) => lines.push(text) }, (_, text) => text);
  const stage = { home, plan, fault, progress, signal: new AbortController().signal };
  const report = emptyReport(stage);
  await runScenario(stage, report).catch((error: unknown) => {
    throw new Error(lines.join(""), { cause: error });
  });
  demoShape.parse(report);
  expect(report.ok).toBe(true);
  expect(report.failover?.fault).toBe(fault);
  expect(report.verify).toMatchObject({ lost: 0, duplicated: 0, phantom: 0 });
  expect(report.writer.acked).toBeGreaterThan(0);
  expect(await destroyLocalCluster(home)).toEqual([]);
  expect(listClusterProcesses(home)).toEqual([]);
  await expect(stat(home.dir)).rejects.toThrow(/ENOENT/);
});

test("the demo with --regions loses no row with the home region, and switches back", async () => {
  const { code, stdout, stderr } = await quorate(["demo", "--regions", "-o", "json"], 240_000);
  expect(code, stderr).toBe(0);
  const report = demoShape.parse(JSON.parse(stdout));
  expect(report).toMatchObject({
    ok: true,
    failover: { fault: "region", new_leader: expect.stringMatching(/^b/) },
    switchback: { new_leader: expect.stringMatching(/^a/) },
    verify: { lost: 0, duplicated: 0, phantom: 0 },
    left_behind: [],
  });
  expect(report.failover?.struck).toEqual(expect.arrayContaining(["a1", "a2"]));
  expect(report.verify?.nodes.map(({ id }) => id)).toEqual(["a1", "a2", "b1", "b2"]);
  expect(report.writer.acked).toBeGreaterThan(0);
});
