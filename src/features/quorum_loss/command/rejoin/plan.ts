/** Determines the steps that each returning node still needs, so that a repeated command resumes an interrupted one. */

import type { Cluster } from "../../../../admin_client/context.js";
import { newRefusal, refusalJson } from "../../../../admin_client/refusal.js";
import type { NodeConfig } from "../../../../config/cluster_config.js";
import { allowsLeader, type Policy } from "../../../../core/ruleset/policy.js";
import { readPolicy } from "../../../../core/ruleset/read_policy.js";
import { memberOf } from "../../../../core/ruleset/ruleset.js";
import type { Refusal } from "../../../../json_output/operation_schemas.js";
import type { StatusJson } from "../../../../json_output/schemas.js";
import { isMember } from "../../../membership/decide.js";
import {
  candidates,
  checkNode,
  type PlannedChange,
  type PlanOptions,
  type RejoinPlan,
  type ReturningNode,
  stepsOf,
} from "../../decide/rejoin.js";
import { askLeader, askNode } from "./requests.js";

export async function planRejoin(
  cluster: Cluster,
  { leader, status }: { readonly leader: NodeConfig; readonly status: StatusJson },
  options: PlanOptions,
): Promise<RejoinPlan | Refusal> {
  const asked = await askNode(cluster, leader, { action: "inspect_cluster" });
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
