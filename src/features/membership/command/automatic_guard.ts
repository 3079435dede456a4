/** Refuses a manual ruleset change that `automatic.membership` would revert. */

import * as z from "zod";
import { fetchRunningConfig } from "../../../admin_client/configuration/running_config.js";
import type { Cluster } from "../../../admin_client/context.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import type { RulesetChangeRequest } from "../../../core/messages/admin_requests.js";
import { policyText } from "../../../core/ruleset/policy.js";
import { readPolicy } from "../../../core/ruleset/read_policy.js";
import type { MembershipJson } from "../../../json_output/membership.js";

const automaticShape = z.object({
  automatic: z.object({ membership: z.literal(true) }),
  policy: z.unknown(),
  nodes: z.array(z.object({ id: z.string(), observer: z.boolean() })),
});

type ManualChange = Pick<RulesetChangeRequest, "join" | "remove" | "policy" | "members">;

/**
 * The leader's running configuration decides, because the command may have been given any file. A change toward that
 * configuration is allowed, so that an operator can make one that the leader does not consider safe.
 */
export async function checkAutomaticMembership(
  { config, tls }: Cluster,
  leader: NodeConfig,
  change: ManualChange,
): Promise<MembershipJson["refusal"]> {
  const reply = await fetchRunningConfig(config, leader, tls);
  const conflict = describeConflict(reply.ok ? reply.running.values : config, change);
  if (conflict === null) return null;
  return {
    code: "automatic_membership",
    reason: `automatic.membership is on, and the leader would revert the change, because ${conflict}`,
    missing: [],
    next_step: "change the configuration file of all nodes instead",
  };
}

/** @param values a running configuration. */
function describeConflict(values: unknown, { join, remove, policy, members }: ManualChange): string | null {
  const parsed = automaticShape.safeParse(values);
  if (!parsed.success) return null;
  const listed = parsed.data.nodes.filter(({ observer }) => !observer).map(({ id }) => id);
  const added = join.find((id) => !listed.includes(id));
  if (added !== undefined) return `its configuration does not list ${added} as a member`;
  const removed = remove.find((id) => listed.includes(id));
  if (removed !== undefined) return `its configuration lists ${removed}`;
  const read = readPolicy(parsed.data.policy);
  if (policy !== null && read.ok && policyText(read.policy) !== policyText(policy))
    return "its configuration has another policy";
  // The settings in a file lack the labels that the leader maintains.
  return members.length > 0 ? "it applies labels, lead and priority from its own configuration" : null;
}
