/** The calls that `quorate readmit` makes. */

import type { Cluster } from "../../../../admin_client/context.js";
import { CommandFailed } from "../../../../admin_client/errors.js";
import { sendJsonRequest } from "../../../../admin_client/sidecars/json_request.js";
import { requestTarget } from "../../../../admin_client/sidecars/requests.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../../../admin_client/sidecars/status_query.js";
import type { NodeConfig } from "../../../../config/cluster_config.js";
import type { ChangeResult, RulesetChangeRequest } from "../../../../core/messages/admin_requests.js";
import { ADMIN_CALLS, type AdminRequestReply, sendAdminRequest } from "../../../../grpc/admin_request_client.js";
import { REJOIN_RPC, type RejoinRequest, type RejoinStateJson } from "../../schema/rejoin.js";

const DEADLINE_MS = 120_000;
/** Deleting takes one system call per file. */
const DISCARD_DEADLINE_MS = 3_600_000;

export type RejoinReply = { readonly state: RejoinStateJson } | { readonly state: null; readonly reason: string };

/** Returns the error instead of throwing it, because nodes are expected to be down or restarting. */
export async function askNode(cluster: Cluster, node: NodeConfig, body: RejoinRequest): Promise<RejoinReply> {
  const deadlineMs = body.action === "discard" ? DISCARD_DEADLINE_MS : DEADLINE_MS;
  try {
    return { state: await sendJsonRequest(cluster, node, REJOIN_RPC, body, { expected: "state", deadlineMs }) };
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    return { state: null, reason: error.message };
  }
}

/** Only a leader's own status counts, because force-removed nodes may have reached a higher term among themselves. */
export async function fetchLeader({ config, tls }: Cluster) {
  const responses = await fetchAllStatuses(config, tls);
  const status = mostCurrentStatus(responses.filter(({ id, status }) => status?.established && status.leader === id));
  const leader = config.nodes.find(({ id }) => id === status?.leader);
  return status === null || leader === undefined ? null : { leader, status };
}

export function askLeader(
  { config, tls }: Cluster,
  leader: NodeConfig,
  request: RulesetChangeRequest,
): Promise<AdminRequestReply<ChangeResult>> {
  const to = { ...requestTarget(config, leader, tls), deadlineMs: request.waitMs + DEADLINE_MS };
  return sendAdminRequest(to, ADMIN_CALLS.changeRules, request);
}
