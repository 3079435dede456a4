import { PatroniCluster } from "../../../../../bench/patroni.js";
import { clusterBinaries } from "../../../harness/binaries.js";
import type { TestCluster } from "../../../harness/cluster.js";
import { testUser } from "../../../server_harness/instance.js";

/** Starts Patroni on the nodes of a test cluster, with settings that an adoption must preserve. */
export async function startPatroni({ home, plan }: TestCluster): Promise<PatroniCluster> {
  const { binDir } = await clusterBinaries();
  return PatroniCluster.start({
    home,
    scope: "before",
    nodes: plan.nodes,
    binDir,
    user: testUser,
    dynamic: { ttl: 20, loop_wait: 2, retry_timeout: 5, synchronous_mode: true },
    shared: { work_mem: "7MB", max_connections: 50, dynamic_shared_memory_type: "mmap" },
    local: { shared_buffers: "16MB" },
  });
}
