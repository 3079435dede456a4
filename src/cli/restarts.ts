import { stderrLines } from "../admin_client/context.js";
import { formatRefusal } from "../admin_client/refusal.js";
import { type NodeRestartOptions, restartNode } from "../admin_client/restart/restart.js";
import { restartAll } from "../admin_client/restart/rolling_restart.js";
import { requireClientTls } from "../admin_client/sidecars/certificates.js";
import { withHint } from "../core/failure.js";
import type { RestartAllJson, RestartJson } from "../json_output/operation_schemas.js";

export async function rollingRestart(request: NodeRestartOptions): Promise<RestartAllJson> {
  const { context, config, deadlineMs, options } = request;
  return restartAll({
    config,
    tls: await requireClientTls(context, config, undefined),
    pendingOnly: options.pending === true,
    force: options.force === true,
    settleMs: deadlineMs,
    report: stderrLines(context),
    restart: async (node) => {
      const result = await restartNode(request, node);
      if (result?.ok === true) context.stderr.write(`${formatResult(result)}\n`);
      return result;
    },
  });
}

export function formatAllResults({ ok, nodes, left, refusal, reason }: RestartAllJson): string {
  const done = nodes.filter((node) => node.restarted === true).map(({ node }) => node);
  if (ok)
    return done.length === 0
      ? "no parameter change is pending a restart"
      : `rolling restart complete: ${done.join(", ")}`;
  const cause =
    refusal !== null
      ? withHint(refusal.reason, refusal.next_step, "open")
      : (reason ?? "the node is not streaming yet");
  return (
    `rolling restart stopped (restarted: ${done.length === 0 ? "none" : done.join(", ")}; remaining: ` +
    `${left.join(", ")}): ${cause}`
  );
}

export function formatResult({
  node,
  restarted,
  handed_over,
  leader,
  term,
  took_ms,
  refusal,
  reason,
}: RestartJson): string {
  if (refusal !== null) return formatRefusal(refusal);
  if (restarted !== true) return reason ?? "nothing was changed";
  const state =
    leader === node
      ? `is the leader ${handed_over ? `again in term ${term}, because no other node took over` : `of term ${term}`}`
      : `is streaming from ${leader} in term ${term}`;
  return `${node} restarted PostgreSQL in ${took_ms} ms and ${state}`;
}
