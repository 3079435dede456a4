import { Failure } from "../../core/failure.js";
import { createClusterDir, removeClusterDir } from "../cluster_dir.js";
import { freePorts } from "../free_ports.js";
import { portsNeeded } from "../plan.js";
import type { ClusterOptions, TestCluster } from "./api.js";
import { buildPlan, checkOptions } from "./cluster_options.js";
import { withKeepAlive } from "./keep_alive.js";
import { reportStartupProgress } from "./progress.js";
import { RunningCluster } from "./running_cluster.js";
import { Supervisor } from "./supervisor.js";

export type { ClusterNode, ClusterOptions, Failover, TestCluster } from "./api.js";

/**
 * Starts a local cluster of real PostgreSQL servers for an application's tests. Resolves when the cluster accepts
 * writes and all followers are streaming. Call `stop` to remove it; it is also removed when this process exits.
 */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  if (process.platform !== "linux")
    throw new Failure(
      "UNSUPPORTED_PLATFORM",
      `quorate/testing is not supported on ${process.platform}: it requires /proc to find the cluster's processes`,
      { hint: "run these tests on Linux or in a container" },
    );
  options.signal?.throwIfAborted();
  const checked = await checkOptions(options);
  const [port = 0, poolerPort = 0, ...ports] = await freePorts(2 + portsNeeded(checked.nodes));
  const paths = await createClusterDir(undefined);
  const plan = buildPlan(paths, checked, ports);
  let supervisor: Supervisor;
  try {
    supervisor = new Supervisor(paths, { port, backends: plan.nodes });
  } catch (error) {
    await removeClusterDir(paths);
    throw error;
  }
  const pooler = checked.bouncer === null ? null : { binary: checked.bouncer, port: poolerPort };
  const cluster = new RunningCluster({ home: paths, plan, port, pooler, supervisor, signal: options.signal });
  const progress = reportStartupProgress(checked.nodes, paths.dir, options.tell);
  try {
    await supervisor.ready();
    await withKeepAlive(() => cluster.bootstrap());
    return cluster;
  } catch (error) {
    await cluster.stop();
    throw error;
  } finally {
    progress.end();
  }
}
