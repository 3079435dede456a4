/** Asks the sidecars what `quorate restore --commit` and `--undo` could use and would discard. */

import type { Cluster } from "../../../admin_client/context.js";
import { callJsonRpc, WATCHED_WORK_MS } from "../../../admin_client/sidecars/json_request.js";
import { noSidecarAnswered } from "../../../admin_client/sidecars/status_query.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import type { StateResponse } from "../decide.js";
import { RESTORE_STATE_RPC } from "../schema.js";

const INSPECT_DEADLINE_MS = 75_000;
/** Deleting takes one system call per file. */
const REMOVE_DEADLINE_MS = 3_600_000;

/** @param remove the ids of previous data to remove first. */
export async function fetchRestoreState(
  cluster: Cluster,
  node: NodeConfig,
  remove: readonly string[] = [],
  inspectMs = INSPECT_DEADLINE_MS,
): Promise<StateResponse> {
  const { id } = node;
  const deadlineMs = remove.length === 0 ? inspectMs : REMOVE_DEADLINE_MS;
  const reply = await callJsonRpc(cluster, node, RESTORE_STATE_RPC, { remove: [...remove] }, deadlineMs);
  if (!reply.ok) return { id, state: null, reason: reply.reason };
  return reply.result !== undefined
    ? { id, state: reply.result }
    : { id, state: null, reason: "unrecognized response format" };
}

/**
 * A witness has no directory to offer.
 * @param isEmpty a node has neither data nor a leader, so its response includes a listing of the repository.
 */
export function fetchRestoreStates(cluster: Cluster, isEmpty = false): Promise<StateResponse[]> {
  const inspectMs = isEmpty ? WATCHED_WORK_MS : INSPECT_DEADLINE_MS;
  const nodes = cluster.config.nodes.filter(({ witness }) => !witness);
  return Promise.all(nodes.map((node) => fetchRestoreState(cluster, node, [], inspectMs)));
}

/** @throws if no sidecar is reachable. */
export function requireAnyResponse(responses: readonly StateResponse[]): void {
  const failures = responses.flatMap((each) => (each.state === null ? each : []));
  if (failures.length === responses.length) throw noSidecarAnswered(failures);
}
