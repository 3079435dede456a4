import type { Ruleset } from "../ruleset/ruleset.js";
import { satisfied } from "./policy.js";

/**
 * How many pairs of an eligible leader and a standby are a quorum, which makes that standby's reads durable
 * (design/leases.md#reads-on-standbys).
 */
export function durableStandbyReads(ruleset: Ruleset): "all" | "some" | "none" {
  const dataNodes = ruleset.members.filter(({ witness }) => witness !== true);
  const pairs = dataNodes
    .filter(({ eligible }) => eligible)
    .flatMap((leader) =>
      dataNodes.filter((m) => m !== leader).map(({ id }) => satisfied(ruleset, leader.id, new Set([leader.id, id]))),
    );
  if (!pairs.includes(true)) return "none";
  return pairs.includes(false) ? "some" : "all";
}
