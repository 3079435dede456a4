/**
 * Prevents failover in a cluster that subscribes to another one, where promoting a node that lacks the latest rows
 * would silently lose them.
 */

import type { AdminContext, Cluster } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { findLeader, requestRulesetChange } from "../../../admin_client/leadership/ruleset_change.js";
import { describeChangeFailure } from "../../../admin_client/refusal.js";
import { requestCause } from "../../../admin_client/sidecars/requests.js";
import type { RulesetChangeRequest } from "../../../core/messages/admin_requests.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../../grpc/admin_request_client.js";
import type { StatusJson } from "../../../json_output/schemas.js";

const WAIT_MS = 10_000;

/** A removed or force-removed node may still be listed in the configuration and in the migration state. */
function membersAmong(nodes: readonly string[], { ruleset }: StatusJson): readonly string[] {
  return nodes.filter((id) => ruleset?.cohort.includes(id));
}

/** The members that could replace the current leader. */
export async function eligibleSuccessors(cluster: Cluster): Promise<readonly string[]> {
  const { leader, status } = await findLeader(cluster);
  const others = status.nodes.filter(({ id, eligible }) => id !== leader.id && eligible).map(({ id }) => id);
  return membersAmong([...others, ...(status.ruleset?.regions?.outside_home ?? [])], status);
}

export async function setLeaderEligibility(
  context: AdminContext,
  cluster: Cluster,
  nodeIds: readonly string[],
  eligible: boolean,
): Promise<void> {
  const nodes = nodeIds.length === 0 ? [] : membersAmong(nodeIds, (await findLeader(cluster)).status);
  if (nodes.length === 0) return;
  const members = nodes.map((id) => ({ id, eligible, labels: null, priority: null }));
  const cause = requestCause(context, eligible ? "online migration finished" : "online migration started");
  const request: RulesetChangeRequest = {
    policy: null,
    members,
    join: [],
    remove: [],
    waitMs: WAIT_MS,
    cause,
    dryRun: false,
  };
  const what =
    `make ${nodes.join(" and ")} ` +
    `${eligible ? "eligible as leader again" : "ineligible as leader until the migration ends"}`;
  const options = { ...cluster, description: what, cause, waitMs: WAIT_MS, joiningNode: null };
  const changeResponse = await requestRulesetChange(context, {
    ...options,
    send: (to, signal) => sendAdminRequest(to, ADMIN_CALLS.changeRules, request, signal),
  });
  if (changeResponse === null) throw new CommandFailed(EXIT.interrupted, "interrupted", "interrupted");
  if (!changeResponse.outcome.ok)
    throw new CommandFailed(
      EXIT.failed,
      changeResponse.outcome.refusal?.code ?? "ruleset_change_failed",
      describeChangeFailure(changeResponse.outcome),
    );
}
