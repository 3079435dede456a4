import { freePorts } from "../local_cluster/free_ports.js";
import { makeHome, removeHome } from "../local_cluster/home.js";
import { portsNeeded } from "../local_cluster/plan.js";
import type { ClusterOptions, TestCluster } from "./api.js";
import { awake } from "./awake.js";
import { checkOptions, planOf } from "./cluster_options.js";
import { Guardian } from "./guardian.js";
import { RunningCluster } from "./running_cluster.js";

export type { ClusterNode, ClusterOptions, Failover, TestCluster } from "./api.js";

/**
 * Starts a local cluster of real PostgreSQL servers for an application's tests. Resolves when the cluster accepts
 * writes and all followers are streaming. Call `stop` to remove it; it is also removed when this process exits.
 */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  if (process.platform !== "linux")
    throw new Error(
      `quorate/testing is not supported on ${process.platform}: it requires /proc to find the cluster's ` +
        "processes. Hint: run these tests on Linux or in a container.",
    );
  options.signal?.throwIfAborted();
  const checked = await checkOptions(options);
  const [port = 0, poolerPort = 0, ...ports] = await freePorts(2 + portsNeeded(checked.nodes));
  const home = await makeHome(undefined);
  const plan = planOf(home, checked, ports);
  let guardian: Guardian;
  try {
    guardian = new Guardian(home, { port, backends: plan.nodes });
  } catch (error) {
    await removeHome(home);
    throw error;
  }
  const pooler = checked.bouncer === null ? null : { program: checked.bouncer, port: poolerPort };
  const cluster = new RunningCluster({ home, plan, port, pooler, guardian, signal: options.signal });
  const told = tellWhileItStarts(checked.nodes, home.dir, options.tell);
  try {
    await guardian.ready();
    await awake(() => cluster.form());
    return cluster;
  } catch (error) {
    await cluster.stop();
    throw error;
  } finally {
    told.end();
  }
}

/** Report progress during a slow startup, which would otherwise look like a hang. */

const FIRST_MS = 2_000;
const AGAIN_MS = 10_000;

const toStderr = (sentence: string): void => void process.stderr.write(`quorate/testing: ${sentence}\n`);

export function tellWhileItStarts(
  nodes: number,
  home: string,
  tell: (sentence: string) => void = toStderr,
): { readonly end: () => void } {
  const startedMs = performance.now();
  const say = (): void => {
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    tell(`still bootstrapping a cluster of ${nodes} nodes after ${seconds} s; logs are in ${home}`);
    timer = setTimeout(say, AGAIN_MS).unref();
  };
  let timer = setTimeout(say, FIRST_MS).unref();
  return { end: () => clearTimeout(timer) };
}
