import { type ClusterConfig, membersOf } from "../../config/cluster_config.js";
import { memberOf } from "../../core/ruleset/ruleset.js";
import type { State } from "../../core/state/state.js";
import { newestTrustedRulesets } from "../../core/view/membership.js";
import type { Membership } from "../../grpc/authorizer.js";

/** Until this node has a ruleset, membership comes from its configuration file. */
export function membershipOf(state: State | null, { nodes }: Pick<ClusterConfig, "nodes">, id: string): Membership {
  const rulesets = state === null ? undefined : newestTrustedRulesets(state);
  const entries =
    rulesets === undefined
      ? membersOf(nodes).filter((node) => node.id === id)
      : rulesets.all.flatMap((ruleset) => memberOf(ruleset, id) ?? []);
  if (entries.length === 0) return nodes.some((node) => node.id === id && !node.witness) ? "configured" : "none";
  return entries.some(({ witness }) => witness === true) ? "witness" : "member";
}
