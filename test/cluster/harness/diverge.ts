import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster.js";
import type { Load } from "./load.js";

/** WAL that removes a file cannot be truncated, so the node is rewound or cloned. */
export const REMOVES_FILE = "create table diverged (); drop table diverged";

/** Runs `setup` on the leader, before any later branch point. */
export async function prepareTruncation(cluster: TestCluster, setup: string): Promise<void> {
  const leader = await cluster.leader();
  // This commit returns once a quorum has all earlier WAL.
  await cluster.queryValue(leader, `${setup}; select pg_logical_emit_message(true, 'test', '')`);
}

/** Commits a statement on the leader alone, and kills all nodes. Returns that leader. */
export async function writeUnreplicated(cluster: TestCluster, statement: string): Promise<string> {
  const victim = await cluster.leader();
  // Connect in advance, because the lease expires soon after the followers are frozen.
  const client = await connect({ host: HOST, port: cluster.node(victim).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  for (const id of cluster.others(victim)) cluster.freezeNode(id);
  await client.query(`set synchronous_commit = local; ${statement}`).finally(() => disconnect(client));
  await cluster.killNodes(cluster.ids);
  return victim;
}

/**
 * Kills the leader while it has commits that no other node has, and waits for the next leader. The caller restarts the
 * node.
 */
export async function diverge(cluster: TestCluster, load: Load, statement = REMOVES_FILE): Promise<string> {
  const victim = await writeUnreplicated(cluster, statement);
  for (const id of cluster.others(victim)) cluster.start(id);
  await cluster.untilLeader([victim]);
  await load.expectProgress();
  return victim;
}
