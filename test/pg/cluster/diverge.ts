import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster.js";
import type { Load } from "./load.js";

const LOCAL_COMMIT = "set synchronous_commit = local; select pg_logical_emit_message(true, 'diverge', '')";

/**
 * Kills the leader with commits that no other node has, and waits for the next leader. The caller starts the node
 * again.
 */
export async function diverge(cluster: TestCluster, load: Load): Promise<string> {
  const victim = await cluster.leader();
  const followers = cluster.others(victim);
  // Connected in advance: without followers, the leader's lease lasts only for a moment.
  const client = await connect({ host: HOST, port: cluster.node(victim).pgPort }, CONNECT_PATIENTLY_MS);
  for (const id of followers) cluster.freezeNode(id);
  await client.query(LOCAL_COMMIT).finally(() => hangUp(client));
  await cluster.killNodes(cluster.ids);
  for (const id of followers) cluster.start(id);
  await cluster.untilLed([victim]);
  await load.goesOn();
  return victim;
}
