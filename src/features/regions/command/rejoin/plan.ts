/** Determines the steps that each returning node still needs, so that a repeated command resumes an interrupted one. */

import type { Cluster } from "../../../../admin/context.js";
import { newRefusal } from "../../../../admin/refusal.js";
import type { Refusal } from "../../../../api/operation_schemas.js";
import type { StatusJson } from "../../../../api/schemas.js";
import type { NodeConfig } from "../../../../config/cluster_config.js";
import { readPolicy } from "../../../../core/ruleset/read_policy.js";
import { formatBytes } from "../../../../platform/format.js";
import { isMember } from "../../../membership/command/membership.js";
import type { RejoinStateJson } from "../../schema/rejoin.js";
import { type PlannedChange, planChange } from "./policy.js";
import { askNode, type RejoinReply } from "./requests.js";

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

function refuseOlder(ids: readonly string[]): Refusal {
  const reason = `the version of Quorate on ${ids.join(" and ")} does not support quorate rejoin`;
  return newRefusal("earlier_version", reason, `upgrade Quorate on ${ids.join(" and ")}, then retry`, ids);
}

export async function planRejoin(
  cluster: Cluster,
  { leader, status }: { readonly leader: NodeConfig; readonly status: StatusJson },
  options: PlanOptions,
): Promise<RejoinPlan | Refusal> {
  const asked = await askNode(cluster, leader, { action: "inspect_cluster" });
  if (asked.state === null && asked.isOlder) return refuseOlder([leader.id]);
  if (asked.state?.cluster == null) {
    const reason = `could not inspect leader ${leader.id}: ${asked.state === null ? asked.reason : "empty response"}`;
    return newRefusal("leader_silent", reason, "check quorate status, then retry", [leader.id]);
  }
  const { removed, clone_bytes, replaced_policy } = asked.state.cluster;
  const isNamed = ({ id }: NodeConfig) => options.nodes.includes(id);
  const isConcerned = (node: NodeConfig) =>
    removed.includes(node.id) || node.observer || options.discardOldData === true;
  const inspect = { action: "inspect", clone_bytes, discards: options.discardOldData === true } as const;
  const replies = await Promise.all(
    cluster.config.nodes
      .filter(options.nodes.length > 0 ? isNamed : isConcerned)
      .map(async (node) => ({ node, reply: await askNode(cluster, node, inspect) })),
  );
  const older = replies
    .filter(({ node, reply }) => reply.state === null && reply.isOlder && (isNamed(node) || removed.includes(node.id)))
    .map(({ node }) => node.id);
  if (older.length > 0) return refuseOlder(older);
  const nodes: ReturningNode[] = [];
  for (const { node, reply } of replies) {
    const standing = { isRemoved: removed.includes(node.id), isMember: isMember(status, node.id) };
    const steps = reply.state === null ? [] : stepsOf(node, reply.state, standing, options);
    const refusal = checkNode(node, reply, steps, { status, isNamed: isNamed(node) });
    if (refusal !== null) return refusal;
    if (reply.state !== null && steps.length > 0) nodes.push({ node, state: reply.state, steps });
  }
  const joining = nodes.filter(({ steps }) => steps.includes("join")).map(({ node }) => node);
  const remaining = removed.filter((id) => !joining.some((node) => node.id === id));
  if (nodes.length === 0 && remaining.length > 0 && options.nodes.length === 0) {
    const reason = `no force-removed node is reachable and listed in ${cluster.config.file}: ${remaining.join(", ")}`;
    return newRefusal("node_unreachable", reason, "restore the network, then start their sidecars", remaining);
  }
  const plan = { leader, nodes, remaining, cloneBytes: clone_bytes, change: null };
  if (joining.length === 0 || cluster.config.automatic?.membership === true) return plan;
  const read = replaced_policy === null ? null : readPolicy(replaced_policy);
  if (read?.ok === false)
    return newRefusal("earlier_version", `could not read the former policy: ${read.message}`, "upgrade this command");
  const change = await planChange(cluster, leader, joining, { replaced: read?.policy ?? null, cause: options.cause });
  return "code" in change ? change : { ...plan, change };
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

function checkNode(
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

export function formatRejoinPlan({ leader, nodes, remaining, cloneBytes, change }: RejoinPlan): string {
  const lines = nodes.map(({ node, state, steps }) => {
    const copy = node.witness ? "copy the recent WAL" : `clone about ${formatBytes(cloneBytes)}`;
    const parts = [
      ...(steps.includes("renew") ? ["save the lost commits"] : []),
      steps.includes("discard") ? "DELETE the old data directory" : "keep the old data directory",
      ...(state.unsaved_data ?? []).map((dir) => `LOSE any unsaved commits in ${dir}`),
      ...(steps.includes("renew") || steps.includes("join") ? [copy] : []),
      ...(steps.includes("join") ? ["become a member"] : []),
    ];
    return `${node.id}: ${parts.join(", ")}`;
  });
  if (remaining.length > 0) lines.push(`not included, and still force-removed: ${remaining.join(", ")}`);
  if (change !== null) lines.push(change.note, `${leader.id} remains the leader`);
  else if (nodes.some(({ steps }) => steps.includes("join")))
    lines.push("automatic.membership adds the nodes and applies the policy of the configuration file");
  return lines.join("\n");
}
