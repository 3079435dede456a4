import { type InitialRuleset, PRIORITY_DEFAULT } from "../core/ruleset/ruleset.js";
import { type ClusterConfig, membersOf } from "./cluster_config.js";

/** The ruleset with which the configured nodes bootstrap a cluster. */
export function initialRuleset(config: ClusterConfig): InitialRuleset {
  // Defaults are omitted, because sidecars bootstrap together only if they describe the same nodes identically.
  const nodes = membersOf(config.nodes).map(({ id, labels, lead, witness, priority }) => ({
    id,
    labels,
    ...(witness ? { witness } : lead ? {} : { lead }),
    ...(priority === PRIORITY_DEFAULT ? {} : { priority }),
  }));
  return { policy: config.policy, nodes, founded: config.founded };
}
