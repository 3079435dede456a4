/** Force-removes lost members, so that the remaining ones can elect a leader. */

import type { Confirmation } from "../../../admin_client/confirmation.js";
import type { AdminContext, Cluster } from "../../../admin_client/context.js";
import { CommandFailed, EXIT, RejectedWord } from "../../../admin_client/errors.js";
import { handoverOutcome, outcomeFromStatus, responseMarginMs } from "../../../admin_client/leadership/handover.js";
import { refuseIfUninstalled } from "../../../admin_client/leadership/uninstalled.js";
import { sendInterruptibly } from "../../../admin_client/sidecars/cancellation.js";
import { requestCause, requestTarget } from "../../../admin_client/sidecars/requests.js";
import { fetchAllStatuses, type StatusResponse } from "../../../admin_client/sidecars/status_query.js";
import type { CliContext } from "../../../cli/context.js";
import { type ApprovalOptions, approvePlan } from "../../../cli/operation.js";
import { applyDelayOf } from "../../../config/apply_delay.js";
import { type ClusterConfig, membersOf } from "../../../config/cluster_config.js";
import type { Policy } from "../../../core/ruleset/policy.js";
import type { Term } from "../../../core/wal/position.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../../grpc/admin_request_client.js";
import { inKubernetes } from "../../../platform/deployment.js";
import { sendBackupRequest } from "../../backup/client.js";
import { requireKnownNodes } from "../../membership/decide.js";
import { type ForceRemovalPlan, planForceRemoval } from "../decide/force_removal.js";
import type { ForceRemovalJson } from "../schema.js";
import { formatForceRemovalPlan } from "../text.js";
import { findMissingAfter, later } from "./lost/missing_after.js";

interface ForceRemovalOptions extends ApprovalOptions {
  readonly nodes: readonly string[];
  readonly policy: Policy | null;
  /** The node that receives the request. */
  readonly node?: string;
  readonly deadlineMs: number;
  readonly reason: string;
}

/** Returns null if interrupted by Ctrl-C. */
export async function forceRemove(
  context: CliContext,
  { config, tls }: Cluster,
  options: ForceRemovalOptions,
): Promise<ForceRemovalJson | null> {
  const { nodes, policy, deadlineMs } = options;
  const responses = await fetchAllStatuses(config, tls);
  if (responses.every(({ id, status }) => status === null || nodes.includes(id)))
    throw new CommandFailed(
      EXIT.unreachable,
      "no_sidecar_answered",
      "could not reach the sidecar of any remaining node: " +
        `${responses.map(({ id, reason }) => `${id}: ${reason ?? "is to be force-removed"}`).join("; ")}`,
    );
  refuseIfUninstalled(responses);
  requireKnownNodes(
    config,
    responses.flatMap(({ status }) => status ?? []),
    nodes,
  );
  const configured = membersOf(config.nodes).map(({ id }) => id);
  const observers = config.nodes.filter((node) => node.observer && applyDelayOf(node) === 0).map(({ id }) => id);
  const planned = planForceRemoval(responses, { nodes, policy, configured, observers });
  const head = { schema: "quorate.give_up/1" as const, nodes: [...nodes], dry_run: options.dryRun === true };
  const nothing = { ...EMPTY_OUTCOME, asked: null, took_ms: 0 };
  if (!planned.ok) return { ...head, ...nothing, refusal: planned.refusal, plan: null };
  const plan = await withMissingAfter({ config, tls }, planned.plan);
  const isApproved = await approvePlan(context, options, formatForceRemovalPlan(plan), typeNodeNames(nodes));
  if (!isApproved) return { ...head, ...nothing, ok: true, plan: plan.json };
  const asked = requireConfiguredNode(config, options.node ?? plan.asked);
  const { id } = asked;
  const to = { ...requestTarget(config, asked, tls), deadlineMs: deadlineMs + responseMarginMs(config) };
  const cause = requestCause(context, options.reason);
  const archivedTimeline = await highestArchivedTimeline(context, { config, tls }, responses, nodes);
  const giveUp = { nodes: plan.gone, policy, archivedTimeline, stranded: plan.json.stranded };
  const startedMs = performance.now();
  const reply = await sendInterruptibly({
    context,
    to,
    cause,
    send: (signal) => sendAdminRequest(to, ADMIN_CALLS.giveUp, { to: null, deadlineMs, cause, giveUp }, signal),
  });
  if (reply === null) return null;
  const outcome = reply.ok
    ? handoverOutcome(reply.result)
    : reply.unimplemented
      ? { ...EMPTY_OUTCOME, refusal: unsupportedVersionRefusal(id) }
      : await outcomeFromStatus(config, tls, id, reply);
  const took_ms = Math.round(performance.now() - startedMs);
  const next_step = outcome.ok ? `${pauseHint(responses)}${recoveryHint(plan)}` : null;
  const missing_after = outcome.ok ? await finalMissingAfter({ config, tls }, plan, outcome) : null;
  return { ...head, ...outcome, asked: id, took_ms, plan: plan.json, missing_after, next_step };
}

/** Only members count, because the election proceeds without an observer whose WAL no candidate can fetch. */
async function withMissingAfter(cluster: Cluster, plan: ForceRemovalPlan): Promise<ForceRemovalPlan> {
  const missing_after =
    plan.json.lost_with.length === 0 ? null : await findMissingAfter(cluster, plan.onNewestTimeline);
  return { ...plan, json: { ...plan.json, missing_after } };
}

async function finalMissingAfter(
  cluster: Cluster,
  { json }: ForceRemovalPlan,
  { leader, term }: Pick<ForceRemovalJson, "leader" | "term">,
) {
  const planned = json.missing_after ?? null;
  if (json.lost_with.length === 0 || leader === null || term === null) return planned;
  return later(planned, await findMissingAfter(cluster, [leader], term));
}

const EMPTY_OUTCOME = { ok: false, leader: null, term: null, refusal: null, reason: null };

function requireConfiguredNode(config: ClusterConfig, id: string) {
  const configured = config.nodes.find((node) => node.id === id);
  if (configured === undefined)
    throw new RejectedWord(id, "unknown_node", `node ${id} is not listed in ${config.file}. Hint: add it to the file.`);
  return configured;
}

function typeNodeNames(nodes: readonly string[]): Confirmation {
  const asSet = (ids: readonly string[]) => [...new Set(ids)].sort().join();
  return {
    question: `to confirm that these nodes are down and will never run in isolation, type their names (${nodes.join(" ")}):`,
    accepts: (typed) => asSet(typed.split(/[\s,]+/).filter((word) => word !== "")) === asSet(nodes),
    ifDeclined: "the names that you typed do not match the nodes to force-remove; nothing was changed",
  };
}

function unsupportedVersionRefusal(id: string): NonNullable<ForceRemovalJson["refusal"]> {
  return {
    code: "earlier_version",
    reason: `${id} runs an older version of Quorate that does not support force-removal`,
    missing: [],
    next_step: "upgrade the remaining nodes, then try again",
  };
}

/** A forced removal holds one election, and does not end a pause. */
function pauseHint(responses: readonly StatusResponse[]): string {
  const isPaused = responses.some(({ status }) => status?.paused === true);
  return isPaused ? "run quorate resume, or no leader is elected after the next restart; " : "";
}

function recoveryHint({ gone, json }: ForceRemovalPlan): string {
  const names = gone.join(" and ");
  const copies = json.remaining.length === 1 ? "only one copy of the data remains, so act now: " : "";
  if (inKubernetes()) {
    const claims = gone.map((id) => `data-${id}`).join(" ");
    return (
      `${copies}replace ${names} with empty nodes, and never start them with their old volumes: kubectl delete pvc ` +
      `${claims} --wait=false && kubectl delete pod ${gone.join(" ")}`
    );
  }
  return (
    `${copies}start new nodes and add them with quorate join. If ${names} can be repaired, start them only where ` +
    "they can reach the leader, then run quorate readmit; otherwise remove them from all configuration files"
  );
}

/** Undefined without the section `backup`, or if the repository is unreadable: it may have been lost with the nodes. */
export async function highestArchivedTimeline(
  context: AdminContext,
  cluster: Cluster,
  responses: readonly StatusResponse[],
  removed: readonly string[],
): Promise<Term | undefined> {
  const remaining = responses.filter(({ id, status }) => status !== null && !removed.includes(id)).map(({ id }) => id);
  const node = cluster.config.nodes.find(({ id, witness, backup }) => remaining.includes(id) && !witness && backup);
  if (node === undefined) return undefined;
  try {
    const { highest, unreadable } = await sendBackupRequest(cluster, node, { kind: "timelines" }, "timelines");
    if (unreadable !== undefined)
      context.stderr.write(`warning: continuing with the archived timelines of only one repository: ${unreadable}\n`);
    return BigInt(highest);
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    context.stderr.write(`warning: could not list the archived timelines, continuing without them: ${error.message}\n`);
    return undefined;
  }
}
