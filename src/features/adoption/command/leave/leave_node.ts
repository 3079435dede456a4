/** Converts the local node into a standalone PostgreSQL server, if that is safe for the cluster. */

import { requireConfirmation } from "../../../../admin_client/confirmation.js";
import { type AdminContext, stderrLines } from "../../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../../admin_client/errors.js";
import { requireClientTls } from "../../../../admin_client/sidecars/certificates.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../../../admin_client/sidecars/status_query.js";
import type { ClusterConfig, NodeConfig } from "../../../../config/cluster_config.js";
import { errorCodeOf } from "../../../../core/failure.js";
import type { LeaveRefusal } from "../../../../core/proposal/last_leader.js";
import { type LeaveSettings, refuseIfNeeded, targetRole } from "../../decide.js";
import type { LeaveJson } from "../../schema.js";
import { notifyPeers } from "./notify_peers.js";
import type { LeaveOutcome, LeaveRequest } from "./steps.js";

/** The PostgreSQL operation behind the command. Tests substitute their own. */
export type LeaveCluster = (request: LeaveRequest) => Promise<LeaveOutcome>;

interface LeaveInvocation {
  readonly context: AdminContext;
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly options: LeaveSettings;
  readonly leave: LeaveCluster;
}

export async function leaveNode({ context, config, node, options, leave }: LeaveInvocation): Promise<LeaveJson> {
  if (node.witness)
    throw new CommandFailed(
      EXIT.refused,
      "node_is_witness",
      `cannot convert ${node.id} to a standalone server: a witness has no data; nothing was changed`,
      { hint: "stop its sidecar after the other nodes have left" },
    );
  const tls = await requireClientTls(context, config, node.id);
  const others = (
    await fetchAllStatuses({ ...config, nodes: config.nodes.filter(({ id }) => id !== node.id) }, tls)
  ).filter(({ status }) => status !== null);
  const startedMs = performance.now();
  const status = mostCurrentStatus(others);
  const as = targetRole(options, status, others);
  const dryRun = options.dryRun === true;
  const common = { schema: "quorate.leave/1" as const, node: node.id, as: as.kind, dry_run: dryRun, plan: null };
  const refusal = as.kind === "standby" ? refuseIfNeeded(status, others, node.id) : null;
  if (refusal !== null) return { ...common, ...refusedOutcome(refusal), took_ms: 0 };
  const consequence =
    as.kind === "primary" ? "This dissolves the cluster" : "The node will no longer take part in elections";
  const question = `convert ${node.id} to a standalone ${as.kind}? ${consequence}.`;
  if (!dryRun) await requireConfirmation(context, options, { question });
  const warn = stderrLines(context);
  const notify: LeaveRequest["notify"] = (notice) => notifyPeers({ config, tls }, notice, warn);
  const outcome = await leave({ config, node, as, dryRun, notify, warn }).catch((error: Error) => {
    throw new CommandFailed(EXIT.failed, errorCodeOf(error, "leave_failed"), error.message, {
      hint: "fix the error and run the command again",
    });
  });
  return { ...common, ...outcomeToJson(outcome), took_ms: Math.round(performance.now() - startedMs) };
}

function outcomeToJson(outcome: LeaveOutcome) {
  if ("would" in outcome) return { ...EMPTY_OUTCOME, ok: true, plan: [...outcome.would] };
  if (outcome.left === null) return refusedOutcome(outcome.refusal);
  const { timeline, kept, next } = outcome.left;
  return { ok: true, timeline: Number(timeline), refusal: null, kept: [...kept], next_steps: [...next] };
}

const EMPTY_OUTCOME = { ok: false, timeline: null, kept: [], next_steps: [], refusal: null };

function refusedOutcome(refusal: LeaveRefusal): Pick<LeaveJson, "ok" | "timeline" | "kept" | "next_steps" | "refusal"> {
  return { ...EMPTY_OUTCOME, refusal: { ...refusal, missing: [...refusal.missing] } };
}
