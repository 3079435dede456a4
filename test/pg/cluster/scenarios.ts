import { afterAll, beforeAll, beforeEach, onTestFinished, type TestContext } from "vitest";
import type { ClusterPlan } from "../../../src/local_cluster/plan.js";
import { type Seated, TestCluster } from "./cluster.js";
import { Load, type Pace } from "./load.js";
import { expectReplayed } from "./records.js";

/** A cluster for one test, removed afterwards. If the test fails, the sidecar logs are printed. */
export async function ownCluster({ task }: Pick<TestContext, "task">, made?: TestCluster): Promise<TestCluster> {
  const cluster = made ?? (await TestCluster.create());
  onTestFinished(async () => {
    // `onTestFailed` would run after this hook, when the logs have already been removed.
    if (task.result?.state === "fail") report(cluster);
    await checkAndDestroy(cluster);
  });
  return cluster;
}

/** One cluster for all tests of a file. Each test must leave it healthy. */
export function sharedCluster(more: Partial<ClusterPlan> = {}, seated?: Seated): () => TestCluster {
  let cluster: TestCluster | null = null;
  beforeAll(async () => {
    cluster = await TestCluster.founded(more, seated);
  });
  beforeEach(({ onTestFailed }) => {
    onTestFailed(() => report(requireCluster(cluster)));
  });
  afterAll(async () => {
    if (cluster !== null) await checkAndDestroy(cluster);
  });
  return () => requireCluster(cluster);
}

/** Starts a load that the test must end with `settle`. If the test fails earlier, the load is abandoned. */
export async function loadOn(cluster: TestCluster, pace?: Pace): Promise<Load> {
  const load = await Load.start(cluster, pace);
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

function report(cluster: TestCluster): void {
  process.stderr.write(`sidecar logs:\n${cluster.story()}\n`);
}
