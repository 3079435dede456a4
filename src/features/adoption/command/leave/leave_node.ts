/** Converts the local node into a standalone PostgreSQL server, if that is safe for the cluster. */

import { requireConfirmation } from "../../../../admin/confirmation.js";
import { type AdminContext, stderrLines } from "../../../../admin/context.js";
import { CommandFailed, EXIT, errorCodeOf } from "../../../../admin/errors.js";
import { requireClientTls } from "../../../../admin/sidecars/certificates.js";
import { fetchAllStatuses, mostCurrentStatus, type StatusResponse } from "../../../../admin/sidecars/status_query.js";
import type { LeaveJson } from "../../../../api/operation_schemas.js";
import type { StatusJson } from "../../../../api/schemas.js";
import type { ClusterConfig, NodeConfig } from "../../../../config/cluster_config.js";
import type { LeaveRefusal, ReachableNode } from "../../../../core/proposal/last_leader.js";
import { parseLsn } from "../../../../core/wal/lsn.js";
import type { LeaveOutcome, LeaveRequest } from "./steps.js";

/** The PostgreSQL operation behind the command. Tests substitute their own. */
export type LeaveCluster = (request: LeaveRequest) => Promise<LeaveOutcome>;

export interface LeaveSettings {
  /** A connection string, or true if the option was given without a value. */
  readonly standby?: string | true;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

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
      `cannot convert ${node.id} to a standalone server: a witness has no data; nothing was changed. Hint: stop ` +
        "its sidecar after the other nodes have left.",
    );
  const tls = await requireClientTls(context, config, node.id);
  const others = (
    await fetchAllStatuses({ ...config, nodes: config.nodes.filter(({ id }) => id !== node.id) }, tls)
  ).filter(({ status }) => status !== null);
  const startedMs = performance.now();
  const as = targetRole(options, others);
  const dryRun = options.dryRun === true;
  const common = { schema: "quorate.leave/1" as const, node: node.id, as: as.kind, dry_run: dryRun, plan: null };
  const refusal = as.kind === "standby" ? refuseIfNeeded(mostCurrentStatus(others), others, node.id) : null;
  if (refusal !== null) return { ...common, ...refusedOutcome(refusal), took_ms: 0 };
  const consequence =
    as.kind === "primary" ? "This dissolves the cluster" : "The node will no longer take part in elections";
  const question = `convert ${node.id} to a standalone ${as.kind}? ${consequence}.`;
  if (!dryRun) await requireConfirmation(context, options, { question });
  const warn = stderrLines(context);
  const outcome = await leave({ config, node, as, dryRun, warn }).catch((error: Error) => {
    throw new CommandFailed(
      EXIT.failed,
      errorCodeOf(error, "leave_failed"),
      `${error.message}. Hint: fix the error and run the command again.`,
    );
  });
  return { ...common, ...outcomeToJson(outcome), took_ms: Math.round(performance.now() - startedMs) };
}

function targetRole({ standby }: LeaveSettings, others: readonly StatusResponse[]): LeaveRequest["as"] {
  if (standby === undefined) return { kind: "primary", peers: others.flatMap(peerState) };
  return { kind: "standby", conninfo: standby === true ? null : standby };
}

function peerState({ id, status }: StatusResponse): ReachableNode[] {
  const self = status?.nodes.find((node) => node.id === id);
  if (status === null || self === undefined) return [];
  const { timeline, flush_lsn: lsn, promise, member } = self;
  const position = timeline === null || lsn === null ? null : { timeline: BigInt(timeline), lsn: parseLsn(lsn) };
  // A node without a position or a promise cannot contribute to the safety check.
  const counts = member !== false && position !== null && promise !== null;
  return [{ id, member: counts, paused: status.paused, promise: BigInt(promise ?? 0), position }];
}

/**
 * Refuses if the cluster still needs the node for its commit quorum or for an election. For example, n1 has crashed
 * after a commit that only n2 has received. If n2 left now, n3 could neither be elected nor obtain that commit.
 * @param status the most current of `others`.
 */
function refuseIfNeeded(
  status: StatusJson | null,
  others: readonly StatusResponse[],
  node: string,
): LeaveRefusal | null {
  if (status === null) return null;
  const { leader, established, paused, ruleset } = status;
  const hasLeader = leader !== null && others.some((other) => other.id === leader && other.status?.leader === leader);
  if (hasLeader && established && ruleset?.cohort.includes(node) !== false)
    return {
      code: "member",
      missing: [],
      reason: `${node} still counts toward the commit quorum of leader ${leader}`,
      next_step:
        `to keep the cluster running without ${node}, run quorate remove ${node}. To dissolve the cluster, start ` +
        `with ${leader}; see docs/installation/uninstall.md`,
    };
  if (hasLeader || paused) return null;
  return {
    code: "not_paused",
    missing: [],
    reason: `the other nodes are electing a leader and may need the vote of ${node}`,
    next_step: "run quorate pause, then try again",
  };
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
