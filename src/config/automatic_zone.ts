/** With `automatic.zone`, the zones of the nodes are unknown until their sidecars report them. */

import type { Policy } from "../core/ruleset/policy.js";
import type { Ruleset } from "../core/ruleset/ruleset.js";

export const ZONE_LABEL = "zone";

/** Whether the label `zone` affects which nodes are a quorum. */
export function dependsOnZones(policy: Policy): boolean {
  return JSON.stringify(policy).includes(`"${ZONE_LABEL}"`);
}

/**
 * The ruleset to validate and describe instead of one whose zones are not reported yet. Each node without the label is
 * assumed to have a zone of its own. That is no use for a policy that names a zone or requires copies in the leader's
 * zone, so the result then has the policy `all`, under which such a cluster is bootstrapped.
 */
export function withAssumedZones(ruleset: Ruleset): Ruleset {
  const { policy, members } = ruleset;
  if (!dependsOnZones(policy) || members.every(({ labels }) => Object.hasOwn(labels, ZONE_LABEL))) return ruleset;
  if (/"of":\{("zone":|"same":"zone")/.test(JSON.stringify(policy))) return { ...ruleset, policy: "all" };
  const withZones = members.map((member) => ({
    ...member,
    labels: { [ZONE_LABEL]: `zone of ${member.id}`, ...member.labels },
  }));
  return { ...ruleset, members: withZones };
}
