/** Chooses the policy that is applied together with the returning members. The leader must remain the leader. */

import type { Cluster } from "../../../../admin/context.js";
import { refusalJson } from "../../../../admin/refusal.js";
import type { Refusal } from "../../../../api/operation_schemas.js";
import type { NodeConfig } from "../../../../config/cluster_config.js";
import type { RulesetChangeRequest } from "../../../../core/messages/admin_requests.js";
import { allowsLeader, type Policy } from "../../../../core/ruleset/policy.js";
import { readPolicy } from "../../../../core/ruleset/read_policy.js";
import { REGION_LABEL, regionOf } from "../../../../core/ruleset/regions.js";
import { memberOf } from "../../../../core/ruleset/ruleset.js";
import { formatPolicyYaml } from "../../../../core/status/config_drift.js";
import { askLeader } from "./requests.js";

export interface PlannedChange {
  readonly request: RulesetChangeRequest;
  /** The line of the plan about the policy. */
  readonly note: string;
  /** Only `quorate policy set` returns to the ruleset of the configuration file, and that moves leadership. */
  readonly isMirrored: boolean;
}

/** Returns the policy with region `to` in place of `from`, or null if it does not name `from`. */
export function mirrorPolicy(policy: Policy, from: string, to: string): Policy | null {
  const text = JSON.stringify(policy, (key, value: unknown) => (key === REGION_LABEL && value === from ? to : value));
  const read = readPolicy(JSON.parse(text));
  return read.ok && text !== JSON.stringify(policy) ? read.policy : null;
}

function candidates(leader: NodeConfig, joining: readonly NodeConfig[], replaced: Policy | null, cause: string) {
  const request = { join: joining.map(({ id }) => id), remove: [], policy: null, members: [], waitMs: 0, cause };
  const unchanged = (note: string) => ({ request: { ...request, dryRun: false }, note, isMirrored: false });
  if (replaced === null) return [unchanged("the policy stays unchanged")];
  const name = formatPolicyYaml(replaced);
  const kept = unchanged(`the policy stays unchanged: ${name} is not possible with these members and this leader`);
  const serving = regionOf(leader);
  for (const region of new Set(joining.map(regionOf))) {
    const policy = region === null || serving === null || leader.lead ? null : mirrorPolicy(replaced, region, serving);
    if (policy === null) continue;
    const members = request.join.map((id) => ({ id, labels: null, eligible: false, priority: null }));
    const note =
      `the policy becomes ${formatPolicyYaml(policy)}, and the returning nodes are not eligible to lead: the former ` +
      `policy ${name} is meant for a leader in region ${region}`;
    return [{ request: { ...kept.request, policy, members }, note, isMirrored: true }, kept];
  }
  const note = `the policy that the forced removal replaced is restored: ${name}`;
  return [{ request: { ...kept.request, policy: replaced }, note, isMirrored: false }, kept];
}

/** The leader validates each candidate in a dry run, which also works with the old incarnations. */
export async function planChange(
  cluster: Cluster,
  leader: NodeConfig,
  joining: readonly NodeConfig[],
  { replaced, cause }: { readonly replaced: Policy | null; readonly cause: string },
): Promise<PlannedChange | Refusal> {
  const next_step = "check quorate status, then run the command again";
  let refusal: Refusal = {
    code: "not_possible",
    reason: `${leader.id} could not remain leader`,
    missing: [],
    next_step,
  };
  for (const change of candidates(leader, joining, replaced, cause)) {
    const reply = await askLeader(cluster, leader, { ...change.request, dryRun: true });
    if (!reply.ok)
      return { code: "leader_silent", reason: `${leader.id}: ${reply.reason}`, missing: [leader.id], next_step };
    const { result } = reply;
    if (result.kind === "refused") refusal = refusalJson(result.refusal);
    if (result.kind === "refused" && !["invalid_ruleset", "not_enforceable"].includes(refusal.code)) break;
    if (result.kind !== "planned") continue;
    const { after, enforced } = result.plan;
    const mayLead = memberOf(after, leader.id)?.eligible === true && allowsLeader(after.policy, leader.id);
    if (mayLead && enforced.joint !== null) return change;
  }
  return refusal;
}
