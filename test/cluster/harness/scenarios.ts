import { afterAll, beforeAll, beforeEach, onTestFinished, type TestContext } from "vitest";
import type { ClusterPlan } from "../../../src/local_cluster/plan.js";
import { type CustomizeNodes, TestCluster } from "./cluster.js";
import { Load, type LoadRate } from "./load.js";
import { expectReplayed } from "./recordings.js";

/** A cluster for one test, removed afterwards. If the test fails, the sidecar logs are printed. */
export async function dedicatedCluster(
  { task }: Pick<TestContext, "task">,
  existing?: TestCluster,
): Promise<TestCluster> {
  const cluster = existing ?? (await TestCluster.create());
  onTestFinished(async () => {
    // `onTestFailed` would run after this hook, when the logs have already been removed.
    if (task.result?.state === "fail") printLogs(cluster);
    await checkAndDestroy(cluster);
  });
  return cluster;
}

/** One cluster for all tests of a file. Each test must leave it healthy. After a failed test, it is replaced. */
export function sharedCluster(
  overrides: Partial<ClusterPlan> = {},
  customizeNodes?: CustomizeNodes,
): () => TestCluster {
  let cluster: TestCluster | null = null;
  beforeAll(async () => {
    cluster = await TestCluster.bootstrap(overrides, customizeNodes);
  });
  let isSuspect = false;
  beforeEach(async ({ onTestFailed }) => {
    if (isSuspect) {
      isSuspect = false;
      await requireCluster(cluster).destroy();
      cluster = await TestCluster.bootstrap(overrides, customizeNodes);
    }
    onTestFailed(() => {
      isSuspect = true;
      printLogs(requireCluster(cluster));
    });
  });
  afterAll(async () => {
    if (cluster !== null) await checkAndDestroy(cluster);
  });
  return () => requireCluster(cluster);
}

/** Starts a load that the test must end with `stopAndVerify`. If the test fails earlier, the load is abandoned. */
export async function loadOn(cluster: TestCluster, rate?: LoadRate): Promise<Load> {
  const load = await Load.start(cluster, rate);
  onTestFinished(() => load.abandon());
  return load;
}

async function checkAndDestroy(cluster: TestCluster): Promise<void> {
  try {
    await expectReplayed(cluster);
  } finally {
    await cluster.destroy();
  }
}

function requireCluster(cluster: TestCluster | null): TestCluster {
  if (cluster === null) throw new Error("cluster was not bootstrapped");
  return cluster;
}

function printLogs(cluster: TestCluster): void {
  process.stderr.write(`sidecar logs:\n${cluster.logTail()}\n`);
}
