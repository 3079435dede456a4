/** Adopts an existing primary as the first leader. */

import { type Cluster, writeLines } from "../../../admin_client/context.js";
import { handoverOutcome, outcomeFromStatus } from "../../../admin_client/leadership/handover.js";
import { sendInterruptibly } from "../../../admin_client/sidecars/cancellation.js";
import { requestCause, requestTarget } from "../../../admin_client/sidecars/requests.js";
import { fetchAllStatuses, noSidecarAnswered } from "../../../admin_client/sidecars/status_query.js";
import type { CliContext } from "../../../cli/context.js";
import { type ApprovalOptions, approvePlan, printText } from "../../../cli/operation.js";
import type { ClusterConfig, NodeConfig } from "../../../config/cluster_config.js";
import type { AdoptionPlan, AdoptRequest, AdoptResult } from "../../../core/messages/admin_requests.js";
import { ADMIN_CALLS, type AdminRequestReply, sendAdminRequest } from "../../../grpc/admin_request_client.js";
import type { TlsMaterial } from "../../../platform/tls/material.js";
import type { AdoptJson } from "../schema.js";
import { formatPlan } from "../text.js";

/** Exceeds the time that the sidecar may still wait after its deadline for a leader to be established. */
const RESPONSE_MARGIN_MS = 30_000;
const PLAN_TIMEOUT_MS = 10_000;

export interface AdoptionOptions extends ApprovalOptions {
  readonly emptyUnlogged?: boolean;
  readonly waitForClones?: boolean;
  readonly deadlineMs: number;
  readonly reason: string;
}

/**
 * Returns null if interrupted by Ctrl-C.
 * @param nominee takes the part of the primary in a cutover that the operator has approved.
 */
export async function adopt(
  context: CliContext,
  { config, tls }: Cluster,
  options: AdoptionOptions,
  nominee?: string,
): Promise<AdoptJson | null> {
  const { deadlineMs } = options;
  const responses = await fetchAllStatuses(config, tls);
  const reachable = responses.filter(({ status }) => status !== null).map(({ id }) => id);
  if (reachable.length === 0) throw noSidecarAnswered(responses, "start quorate run on every node first");
  const cause = requestCause(context, options.reason);
  const accepted = { emptyUnlogged: options.emptyUnlogged === true, waitForClones: options.waitForClones === true };
  const request = { ...accepted, deadlineMs, cause };
  const planResult = await requestPlan(config, tls, nominee === undefined ? reachable : [nominee], {
    ...request,
    dryRun: true,
  });
  const head = { schema: "quorate.adopt/1" as const, dry_run: options.dryRun === true, took_ms: 0 };
  const { plan } = planResult;
  const common = { ...head, plan: plan === null ? null : planToJson(plan) };
  if (planResult.kind === "answered") {
    if (plan !== null) printText(context, options, formatPlan(plan));
    return { ...common, ...planResult.outcome };
  }
  const { node } = planResult;
  const question = "stop this PostgreSQL server now and restart it as the leader of the cluster?";
  const isApproved =
    nominee !== undefined || (await approvePlan(context, options, formatPlan(planResult.plan), { question }));
  if (!isApproved) return { ...common, ...EMPTY_OUTCOME, ok: true };
  const to = { ...requestTarget(config, node, tls), deadlineMs: deadlineMs + RESPONSE_MARGIN_MS };
  writeLines(
    context.stderr,
    nominee !== undefined
      ? `promoting the copy on ${nominee}`
      : `stopping PostgreSQL on ${node.id} and restarting it as the leader`,
  );
  const startedMs = performance.now();
  const reply = await sendInterruptibly({
    context,
    to,
    cause,
    send: (signal) => sendAdminRequest(to, ADMIN_CALLS.adopt, { ...request, dryRun: false }, signal),
  });
  if (reply === null) return null;
  const outcome = reply.ok ? toOutcome(reply.result) : await outcomeFromStatus(config, tls, node.id, reply);
  return { ...common, ...outcome, took_ms: Math.round(performance.now() - startedMs) };
}

export const EMPTY_OUTCOME = { ok: false, leader: null, term: null, refusal: null, reason: null };

const toOutcome = (result: AdoptResult) =>
  result.kind === "planned"
    ? { ...EMPTY_OUTCOME, reason: "nothing was changed: the sidecar responded with a dry-run plan" }
    : handoverOutcome(result);

type PlanResult =
  | { readonly kind: "planned"; readonly plan: AdoptionPlan; readonly node: NodeConfig }
  /** Includes the plan if resolving the blockers would not change it. */
  | {
      readonly kind: "answered";
      readonly outcome: ReturnType<typeof handoverOutcome>;
      readonly plan: AdoptionPlan | null;
    };

/** Requests the plan from the node that runs the primary. Any other node redirects to that one. */
async function requestPlan(
  config: ClusterConfig,
  tls: TlsMaterial | null,
  reachable: readonly string[],
  request: AdoptRequest,
): Promise<PlanResult> {
  let last: AdminRequestReply<AdoptResult> = { ok: false, reason: "the request was not sent to any node" };
  const queue = [...reachable];
  const visited = new Set<string>();
  for (let id = queue.shift(); id !== undefined; id = queue.shift()) {
    const node = config.nodes.find((n) => n.id === id);
    if (node === undefined || visited.has(id)) continue;
    visited.add(id);
    last = await sendAdminRequest(
      { ...requestTarget(config, node, tls), deadlineMs: PLAN_TIMEOUT_MS },
      ADMIN_CALLS.adopt,
      request,
    );
    if (!last.ok) continue;
    if (last.result.kind === "planned") return { kind: "planned", plan: last.result.plan, node };
    if (last.result.kind !== "refused" || last.result.refusal.code !== "not_here") break;
    queue.unshift(...last.result.refusal.missing);
  }
  if (last.ok) {
    const plan = last.result.kind === "refused" ? (last.result.plan ?? null) : null;
    return { kind: "answered", outcome: toOutcome(last.result), plan };
  }
  return { kind: "answered", outcome: { ...EMPTY_OUTCOME, reason: `nothing was changed: ${last.reason}` }, plan: null };
}

function planToJson({
  leader,
  systemIdentifier,
  term,
  nodes,
  toDo = [],
}: AdoptionPlan): NonNullable<AdoptJson["plan"]> {
  const to_do = toDo.map(({ reason, nextStep }) => ({ reason, next_step: nextStep }));
  return { leader, system_identifier: systemIdentifier, term: Number(term), nodes: [...nodes], to_do };
}
