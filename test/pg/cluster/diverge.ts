import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster.js";
import type { Load } from "./load.js";

const LOCAL_COMMIT = "set synchronous_commit = local; select pg_logical_emit_message(true, 'diverge', '')";

/**
 * Kills the leader while it has commits that no other node has, and waits for the next leader. The caller restarts the
 * node.
 */
export async function diverge(cluster: TestCluster, load: Load): Promise<string> {
  const victim = await cluster.leader();
  const followers = cluster.others(victim);
  // Connect in advance, because the lease expires soon after the followers are frozen.
  const client = await connect({ host: HOST, port: cluster.node(victim).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  for (const id of followers) cluster.freezeNode(id);
  await client.query(LOCAL_COMMIT).finally(() => disconnect(client));
  await cluster.killNodes(cluster.ids);
  for (const id of followers) cluster.start(id);
  await cluster.untilLeader([victim]);
  await load.expectProgress();
  return victim;
}
