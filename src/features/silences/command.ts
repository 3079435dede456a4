import type { Cluster } from "../../admin_client/context.js";
import { callJsonRpc } from "../../admin_client/sidecars/json_request.js";
import type { SilencesJson } from "../../json_output/silences.js";
import { summarizeSilences } from "./decide.js";
import { SILENCES_RPC } from "./schema.js";

const TIMEOUT_MS = 3_000;

/** Never rejects. @param unreachable the nodes that the command has already waited for. */
export async function fetchSilences(
  cluster: Cluster,
  unreachable: readonly string[] = [],
): Promise<SilencesJson | undefined> {
  const replies = cluster.config.nodes.map(async (node) => {
    const reply = unreachable.includes(node.id) ? null : await callJsonRpc(cluster, node, SILENCES_RPC, {}, TIMEOUT_MS);
    return { ...node, records: reply?.ok ? reply.result : undefined };
  });
  return summarizeSilences(await Promise.all(replies), Date.now());
}
