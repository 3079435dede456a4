/** Decides the steps of each returning node, and the policies to try, under which the leader must remain the leader. */

import { newRefusal } from "../../../admin_client/refusal.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import type { RulesetChangeRequest } from "../../../core/messages/admin_requests.js";
import type { Policy } from "../../../core/ruleset/policy.js";
import { readPolicy } from "../../../core/ruleset/read_policy.js";
import { REGION_LABEL, regionOf } from "../../../core/ruleset/regions.js";
import { formatPolicyYaml } from "../../../core/status/config_drift.js";
import type { Refusal } from "../../../json_output/operation_schemas.js";
import type { StatusJson } from "../../../json_output/schemas.js";
import type { SavedLoss } from "../command/lost/save.js";
import type { RejoinReply } from "../command/rejoin/requests.js";
import type { RejoinStateJson } from "../schema/rejoin.js";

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

export function candidates(leader: NodeConfig, joining: readonly NodeConfig[], replaced: Policy | null, cause: string) {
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

export interface ReturningNode {
  readonly node: NodeConfig;
  readonly state: RejoinStateJson;
  readonly steps: readonly ("renew" | "discard" | "join")[];
}

export interface RejoinPlan {
  readonly leader: NodeConfig;
  readonly nodes: readonly ReturningNode[];
  readonly remaining: readonly string[];
  readonly cloneBytes: number;
  /** Null if no node joins, or if `automatic.membership` adds them. */
  readonly change: PlannedChange | null;
}

export interface PlanOptions {
  /** Empty for all nodes that need it. */
  readonly nodes: readonly string[];
  readonly discardOldData?: boolean;
  readonly cause: string;
}

export function stepsOf(
  { id, observer }: Pick<NodeConfig, "id" | "observer">,
  state: Pick<RejoinStateJson, "reason" | "old_data">,
  { isRemoved, isMember }: { readonly isRemoved: boolean; readonly isMember: boolean },
  { nodes, discardOldData = false }: Omit<PlanOptions, "cause">,
) {
  // A spare node has never been a member of the surviving side, so it becomes one only if it is named.
  const isNamed = nodes.includes(id);
  const renews = state.reason === "force_removed" || (state.reason !== null && (isRemoved || observer || isNamed));
  const isRenewedSpare = isNamed && !isMember && !discardOldData && state.old_data.length > 0;
  const steps: ReturningNode["steps"][number][] = [];
  if (renews) steps.push("renew");
  if (discardOldData && (renews || state.old_data.length > 0)) steps.push("discard");
  if (!observer && (renews || isRemoved || isRenewedSpare)) steps.push("join");
  return steps;
}

export function checkNode(
  { id }: NodeConfig,
  reply: RejoinReply,
  steps: ReturningNode["steps"],
  { status, isNamed }: { readonly status: StatusJson; readonly isNamed: boolean },
): Refusal | null {
  if (reply.state === null)
    return isNamed
      ? newRefusal("node_unreachable", `${id}: ${reply.reason}`, `start the sidecar of ${id}`, [id])
      : null;
  const { state } = reply;
  const row = status.nodes.find((each) => each.id === id);
  if (state.reason === null && state.is_force_removed)
    return newRefusal("leader_unreachable", `${id} has no contact with the leader`, "restore the network, then retry", [
      id,
    ]);
  if (isNamed && steps.length === 0 && state.old_data.length === 0)
    return newRefusal("not_force_removed", `${id} is not force-removed`, "use quorate join or quorate reinit", [id]);
  const isCopied = row?.streaming === true || row?.postgres === "cloning";
  const needsClone = steps.includes("renew") || (steps.includes("join") && !isCopied);
  if (!needsClone || steps.includes("discard") || state.space_shortage === null) return null;
  const reason = `not enough disk space on ${id} for a clone beside the old data: ${state.space_shortage}`;
  return newRefusal("disk_full", reason, "free disk space, or delete the old data with --discard-old-data", [id]);
}

/**
 * The operator confirmed the deletion before it was known that the old data has commits that are saved nowhere else.
 * For example, a1 saves its lost transactions but cannot read one of their rows. Its old data may hold the only copy of
 * that row, so `--discard-old-data` takes effect only when the command is repeated.
 */
export function defersDiscard(
  { node, steps }: Pick<ReturningNode, "steps"> & { readonly node: Pick<NodeConfig, "id" | "witness"> },
  saved: readonly Pick<SavedLoss, "node" | "complete">[],
): boolean {
  if (!steps.includes("renew") || !steps.includes("discard")) return false;
  // A witness has only WAL, which it has copied with its report.
  return !saved.some((loss) => loss.node === node.id && (loss.complete || node.witness));
}
