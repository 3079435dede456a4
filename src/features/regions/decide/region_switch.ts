/** The checks before a region switch. They change nothing. */

import { activeMembers, memberRegion, possibleLeadersIn } from "../../../admin_client/analysis/home_region.js";
import { unfitRank } from "../../../admin_client/analysis/takeover_summary.js";
import { newRefusal } from "../../../admin_client/refusal.js";
import { LAG_CAUGHT_UP_BYTES } from "../../../core/limits.js";
import { satisfied } from "../../../core/quorum/policy.js";
import { revokes } from "../../../core/quorum/sufficiency.js";
import { validateRuleset } from "../../../core/quorum/validate_ruleset.js";
import { withHome } from "../../../core/ruleset/home.js";
import { regionOf } from "../../../core/ruleset/regions.js";
import type { Ruleset } from "../../../core/ruleset/ruleset.js";
import type { Refusal } from "../../../json_output/operation_schemas.js";
import type { StatusJson } from "../../../json_output/schemas.js";

/** The node that is to lead, which is the current leader if that is in the region already. */
export function chooseRegionLeader(status: StatusJson, region: string, to: string | undefined): string | Refusal {
  const known = [...new Set((status.ruleset?.members ?? []).flatMap((member) => regionOf(member) ?? []))].sort();
  if (!known.includes(region)) {
    const hint = known.length === 0 ? "give every node the label `region`" : `use one of ${known.join(", ")}`;
    return newRefusal("region_unknown", `no member is in region ${region}`, hint);
  }
  if (to !== undefined && memberRegion(status, to) !== region)
    return newRefusal("target_outside_region", `${to} is not a member in region ${region}`, "omit --to", [to]);
  const eligible = possibleLeadersIn(status, region).filter(({ id }) => (to ?? id) === id);
  if (eligible.length === 0 && to !== undefined)
    return newRefusal("target_not_eligible", `${to} may not become leader`, "specify another node, or omit --to", [to]);
  if (eligible.length === 0) return regionCannotLead(status, region);
  if (status.leader !== null && eligible.some(({ id }) => id === status.leader)) return status.leader;
  const streaming = eligible.flatMap(({ id, priority }) => {
    const node = activeMembers(status).find((active) => active.id === id);
    if (node === undefined) return [];
    const isLagging = Math.max(node.lag_bytes ?? 0, node.replay_lag_bytes ?? 0) > LAG_CAUGHT_UP_BYTES;
    return [
      { id, priority, penalty: Number(isLagging) + 2 * Number(node.lacks_room === true) + 4 * unfitRank(status, id) },
    ];
  });
  const [best] = streaming.sort((a, b) => a.penalty - b.penalty || b.priority - a.priority);
  if (best !== undefined) return best.id;
  const ids = eligible.map(({ id }) => id);
  const reason = `no node that may lead in region ${region} is streaming`;
  return newRefusal("target_not_streaming", reason, `check ${ids.join(" and ")} in quorate status`, ids);
}

function regionCannotLead(status: StatusJson, region: string): Refusal {
  const reason = `no member in region ${region} may become leader`;
  const hint =
    status.ruleset?.regions === undefined
      ? `remove \`lead: false\` from its data nodes; set \`regions: { home: ${memberRegion(status, status.leader)}, ` +
        "failover: manual }` and `policy: { at_least: 2, of: { same: region } }` to keep the leader in one region; " +
        "then run quorate policy set FILE"
      : "end the maintenance of a data node there, or remove its `lead: false` and run quorate policy set FILE";
  return newRefusal("region_cannot_lead", reason, hint);
}

/** @param during the ruleset under which the candidate is elected. */
export function checkRegionSwitch(status: StatusJson, during: Ruleset, candidate: string): Refusal | null {
  const fault = validateRuleset(withHome(during, { ...during, previousHome: undefined }));
  if (fault !== null) return newRefusal(fault.code, fault.reason, fault.nextStep);
  const active = new Set(activeMembers(status).map(({ id }) => id));
  const needsElection = candidate !== status.leader;
  if (satisfied(during, candidate, active) && (!needsElection || revokes(during, active))) return null;
  const missing = during.members.map(({ id }) => id).filter((id) => !active.has(id));
  const reason = `too few members are streaming for ${candidate} to be elected and to commit`;
  return newRefusal("not_possible", reason, `bring ${missing.join(" and ")} back online`, missing);
}
