/** Restarts the PostgreSQL server of one node. */

import type { RestartJson } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { RestartResult } from "../../core/messages/operators.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import type { TlsMaterial } from "../../tls/material.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import { pendingOf, pendingText } from "../analysis/pending_settings.js";
import type { AdminContext, Interrupts } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { tellOfUnlogged } from "../leadership/handover.js";
import { replyUnlessInterrupted } from "../sidecars/cancellation.js";
import { requireMaterial } from "../sidecars/certificates.js";
import { causeOf, orderTo, refusalJson, withNextStep } from "../sidecars/requests.js";
import { pause } from "../sidecars/status_polling.js";
import { ask, askNode, best } from "../sidecars/status_query.js";

/** Exceeds the time that the leader may take after its deadline to respond to a switchover. */
const ANSWER_MARGIN_MS = 30_000;
const LOOK_EVERY_MS = 300;

export interface Asked {
  readonly context: AdminContext;
  readonly config: ClusterConfig;
  readonly options: { readonly force?: boolean; readonly pending?: boolean; readonly reason: string };
  readonly deadlineMs: number;
  readonly interrupts: Interrupts;
}

/** Returns null if interrupted by Ctrl-C. */
export async function restartOne(asked: Asked, node: NodeConfig): Promise<RestartJson | null> {
  const { context, config, options, deadlineMs, interrupts } = asked;
  const tls = await requireMaterial(context, config, node.id);
  const answers = await ask(config, tls);
  const own = answers.find(({ id }) => id === node.id);
  if (own?.status == null)
    throw new CommandFailed(
      EXIT.nobodyAnswered,
      "no_sidecar_answered",
      `could not reach the sidecar of ${node.id}: ${own?.reason ?? "reason unknown"}`,
    );
  const pending = pendingOf(own.status.nodes.find(({ id }) => id === node.id));
  const leads = best(answers)?.leader === node.id;
  const waits = pending.length === 0 ? "" : ` (pending: ${pendingText(pending)})`;
  context.stderr.write(`requesting a restart of PostgreSQL on ${node.id}${waits}\n`);
  if (leads)
    context.stderr.write(
      `${node.id} is the leader: it will switch over to another node first and rejoin as a follower\n`,
    );
  if (leads) tellOfUnlogged(context, own.status);
  const startedMs = performance.now();
  const to = orderTo(config, node, tls);
  const request = {
    force: options.force === true,
    pendingOnly: options.pending === true,
    deadlineMs,
    cause: causeOf(context, options.reason),
  };
  let progress: Promise<void> | null = null;
  const reply = await replyUnlessInterrupted({
    context,
    interrupts,
    to,
    cause: request.cause,
    order: (signal) => {
      progress = showProgress(context, config, node, tls, signal);
      return giveOrder({ ...to, deadlineMs: deadlineMs + ANSWER_MARGIN_MS }, ORDERS.restart, request, signal);
    },
  });
  if (reply === null) return null;
  await progress;
  const outcome = reply.ok
    ? toJson(reply.result)
    : { ...NOTHING, restarted: null, reason: `${node.id} did not report the outcome: ${reply.reason}` };
  const took_ms = Math.round(performance.now() - startedMs);
  return { schema: "quorate.restart/1", node: node.id, ...outcome, pending, took_ms };
}

/** Prints each state change of the node's PostgreSQL server to stderr. */
async function showProgress(
  context: AdminContext,
  config: ClusterConfig,
  node: NodeConfig,
  tls: TlsMaterial | null,
  signal: AbortSignal,
): Promise<void> {
  let shown = "";
  while (!signal.aborted) {
    const { status } = await askNode(config, node, tls, signal);
    const row = status?.nodes.find(({ id }) => id === node.id);
    const streams = row?.role === "leader" ? "leader" : row?.streaming === true ? "streaming" : "not streaming";
    const line =
      row === undefined || !hasPostgres(row)
        ? shown
        : `${node.id}: PostgreSQL ${row.postgres ?? "unknown"}, ${streams}`;
    if (line !== shown && !signal.aborted) context.stderr.write(`${line}\n`);
    shown = line;
    await pause(LOOK_EVERY_MS, signal);
  }
}

type Outcome = Pick<RestartJson, "ok" | "restarted" | "handed_over" | "leader" | "term" | "refusal" | "reason">;

const NOTHING: Outcome = {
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
      return { ...NOTHING, ok: true, restarted: true, handed_over: handedOver, leader, term: Number(term) };
    }
    case "not_needed":
      return { ...NOTHING, ok: true, reason: "no parameter change requires a restart" };
    case "unknown":
      return { ...NOTHING, restarted: null, reason: withNextStep(result) };
    case "refused":
      return { ...NOTHING, refusal: refusalJson(result.refusal) };
  }
}
