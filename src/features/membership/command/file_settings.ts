/** The ruleset change that applies a configuration file. */

import { type ClusterConfig, membersOf } from "../../../config/cluster_config.js";
import type { RulesetChangeRequest } from "../../../core/messages/admin_requests.js";

/**
 * The leader derives the desired ruleset from these fields and the current ruleset (`withDesiredHome`). It keeps the
 * current home region, and makes the members outside it ineligible if failover is manual.
 * @param memberIds the members after the change.
 */
export function rulesetChangeFromFile(
  { policy, regions, nodes }: ClusterConfig,
  memberIds: readonly string[],
): Pick<RulesetChangeRequest, "policy" | "regions" | "members"> {
  const members = membersOf(nodes)
    .filter(({ id }) => memberIds.includes(id))
    .map(({ id, labels, lead, priority }) => ({ id, labels, eligible: lead, priority }));
  return { policy, regions: regions ?? null, members };
}
