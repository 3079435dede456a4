/** Restarts the PostgreSQL server of one node. */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { RESTART_SWITCHOVER_TIMEOUT_MS } from "../../core/limits.js";
import type { RestartResult } from "../../core/messages/admin_requests.js";
import { requiresPrimaryFirst } from "../../core/messages/postgres_facts.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { RestartJson } from "../../json_output/operation_schemas.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { formatPendingSettings, pendingSettings } from "../analysis/pending_settings.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { type Consent, withFitnessConsent } from "../leadership/consent.js";
import { refusalJson, refusalText } from "../refusal.js";
import { sendInterruptibly } from "../sidecars/cancellation.js";
import { requireClientTls } from "../sidecars/certificates.js";
import { requestCause, requestTarget } from "../sidecars/requests.js";
import { fetchAllStatuses, fetchNodeStatus, mostCurrentStatus } from "../sidecars/status_query.js";
import { abortableSleep } from "../waiting.js";

/** Exceeds the time that the leader may take after its deadline to respond to a switchover. */
const RESPONSE_MARGIN_MS = 30_000;
const POLL_INTERVAL_MS = 300;

export interface NodeRestartOptions {
  readonly context: AdminContext;
  readonly config: ClusterConfig;
  readonly options: Consent & { readonly force?: boolean; readonly pending?: boolean; readonly reason: string };
  readonly deadlineMs: number;
}

/** Returns null if interrupted by Ctrl-C. */
export async function restartNode(restartOptions: NodeRestartOptions, node: NodeConfig): Promise<RestartJson | null> {
  const { context, config, options } = restartOptions;
  const tls = await requireClientTls(context, config, node.id);
  const responses = await fetchAllStatuses(config, tls);
  const nodeResponse = responses.find(({ id }) => id === node.id);
  if (nodeResponse?.status == null)
    throw new CommandFailed(
      EXIT.unreachable,
      "no_sidecar_answered",
      `could not reach the sidecar of ${node.id}: ${nodeResponse?.reason ?? "reason unknown"}`,
    );
  const pending = pendingSettings(nodeResponse.status.nodes.find(({ id }) => id === node.id));
  const isLeader = mostCurrentStatus(responses)?.leader === node.id;
  const pendingNote = pending.length === 0 ? "" : ` (pending: ${formatPendingSettings(pending)})`;
  context.stderr.write(`requesting a restart of PostgreSQL on ${node.id}${pendingNote}\n`);
  if (isLeader && nodeResponse.status.ruleset?.cohort.length === 1)
    context.stderr.write(`${node.id} is the only member: the database is unavailable during the restart\n`);
  else if (isLeader && pending.some(requiresPrimaryFirst))
    context.stderr.write(`${node.id} is the leader: to lower a parameter, it restarts without a switchover\n`);
  else if (isLeader)
    context.stderr.write(
      `${node.id} is the leader: it will switch over to another node first and rejoin as a follower, unless that ` +
        "would lose unlogged rows or a slot\n",
    );
  const json = await withFitnessConsent(context, options, (allowUnfit) =>
    requestRestart({ ...restartOptions, options: { ...options, allowUnfit } }, node, tls),
  );
  return json === null ? null : { schema: "quorate.restart/1", node: node.id, ...json, pending };
}

async function requestRestart(
  { context, config, options, deadlineMs }: NodeRestartOptions,
  node: NodeConfig,
  tls: TlsMaterial | null,
): Promise<(Outcome & Pick<RestartJson, "took_ms">) | null> {
  const startedMs = performance.now();
  const to = requestTarget(config, node, tls);
  const request = {
    force: options.force === true,
    acceptsUnfit: options.allowUnfit,
    pendingOnly: options.pending === true,
    deadlineMs,
    cause: requestCause(context, options.reason),
  };
  let progress: Promise<void> | null = null;
  const reply = await sendInterruptibly({
    context,
    to,
    cause: request.cause,
    send: (signal) => {
      progress = showProgress(context, config, node, tls, signal);
      return sendAdminRequest(
        { ...to, deadlineMs: deadlineMs + RESTART_SWITCHOVER_TIMEOUT_MS + RESPONSE_MARGIN_MS },
        ADMIN_CALLS.restart,
        request,
        signal,
      );
    },
  });
  if (reply === null) return null;
  await progress;
  const outcome = reply.ok
    ? toJson(reply.result)
    : {
        ...EMPTY_OUTCOME,
        restarted: null,
        reason: `${node.id} did not report the outcome of the restart: ${reply.reason}`,
      };
  return { ...outcome, took_ms: Math.round(performance.now() - startedMs) };
}

/** Prints each state change of the node's PostgreSQL server to stderr. */
async function showProgress(
  context: AdminContext,
  config: ClusterConfig,
  node: NodeConfig,
  tls: TlsMaterial | null,
  signal: AbortSignal,
): Promise<void> {
  let lastLine = "";
  while (!signal.aborted) {
    const { status } = await fetchNodeStatus(config, node, tls, signal);
    const row = status?.nodes.find(({ id }) => id === node.id);
    const replication = row?.role === "leader" ? "leader" : row?.streaming === true ? "streaming" : "not streaming";
    const line =
      row === undefined || !hasPostgres(row)
        ? lastLine
        : `${node.id}: PostgreSQL ${row.postgres ?? "unknown"}, ${replication}`;
    if (line !== lastLine && !signal.aborted) context.stderr.write(`${line}\n`);
    lastLine = line;
    await abortableSleep(POLL_INTERVAL_MS, signal);
  }
}

type Outcome = Pick<RestartJson, "ok" | "restarted" | "handed_over" | "leader" | "term" | "refusal" | "reason">;

const EMPTY_OUTCOME: Outcome = {
  ok: false,
  restarted: false,
  handed_over: false,
  leader: null,
  term: null,
  refusal: null,
  reason: null,
};

function toJson(result: RestartResult): Outcome {
  switch (result.kind) {
    case "done": {
      const { leader, term, handedOver } = result;
      return { ...EMPTY_OUTCOME, ok: true, restarted: true, handed_over: handedOver, leader, term: Number(term) };
    }
    case "not_needed":
      return { ...EMPTY_OUTCOME, ok: true, reason: "no parameter change requires a restart" };
    case "unknown":
      return { ...EMPTY_OUTCOME, restarted: null, reason: refusalText(result) };
    case "refused":
      return { ...EMPTY_OUTCOME, refusal: refusalJson(result.refusal) };
  }
}
