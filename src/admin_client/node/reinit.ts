/** Reinitializes the local node: removes its data so that it is cloned from the leader again. */

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { NodeDataDeletion } from "../../core/retention/facts.js";
import { UNRECORDED_DATA, whyKeep, whyNotSetAside } from "../../core/retention/rule.js";
import type { Refusal, ReinitJson } from "../../json_output/operation_schemas.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { RequestedSource } from "../../platform/requested_source.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { rejoinProgress } from "../analysis/rejoin_progress.js";
import { requireConfirmation } from "../confirmation.js";
import { type AdminContext, invocationCommand, stderrLines } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { refusalJson } from "../refusal.js";
import { fetchAllStatuses, fetchNodeStatus } from "../sidecars/status_query.js";
import { progressPrinter } from "../waiting.js";
import {
  dataRemovalBlocker,
  hasLocalState,
  isUnrecorded,
  type NodeDataPorts,
  type RemovalSafety,
  readLocalFacts,
  removeData,
} from "./data_removal.js";
import { clusterFactsOf } from "./reinit_safety.js";
import type { SidecarUnit } from "./systemd_unit.js";

const MANUAL_REINIT_HINT =
  "reinitialize the node manually, as described in docs/operations/nodes.md#reinitialize-a-node";
const POLL_INTERVAL_MS = 500;
/** A member that has just started checks its disks within a few seconds. */
const FIRST_CHECK_MS = 15_000;

interface ReinitRequest {
  readonly context: AdminContext;
  readonly options: {
    readonly dryRun?: boolean;
    readonly yes?: boolean;
    readonly discardOldData?: boolean;
    readonly wait: boolean;
    readonly from?: RequestedSource;
  };
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly tls: TlsMaterial | null;
  readonly ports: NodeDataPorts;
  readonly unit: SidecarUnit;
}

export type Outcome = Pick<
  ReinitJson,
  "ok" | "leader" | "removed" | "keeps_data" | "kept" | "streams" | "refusal" | "next_step"
>;

const DONE: Outcome = { ok: true, leader: null, removed: [], streams: false, refusal: null, next_step: null };

function refused(refusal: Refusal): Outcome {
  return { ...DONE, ok: false, refusal };
}

export async function reinit(request: ReinitRequest): Promise<Outcome> {
  const { context, options, node, ports } = request;
  if (request.config.kubernetes !== undefined) return checkVolumeDeletion(request);
  if (!hasLocalState(node))
    throw new CommandFailed(
      EXIT.usage,
      "data_dir_not_local",
      `data_dir ${node.data_dir} of ${node.id} is not on this host`,
      { hint: `run the command as root on ${node.host}` },
    );
  if (options.from === "backup" && node.backup === undefined)
    throw new CommandFailed(
      EXIT.usage,
      "backup_not_configured",
      `could not reinitialize ${node.id} from a backup: ` +
        `${node.witness ? "a witness has no data" : "the configuration has no backup section"}`,
      { hint: "omit --from" },
    );
  const safety = await checkSafety(request);
  if (safety.refusal !== null) return refused(safety.refusal);
  const { leader } = safety.deletion.cluster;
  const blocker = await dataRemovalBlocker(node, ports);
  if (blocker !== null)
    return refused({ code: "data_elsewhere", reason: blocker, missing: [], next_step: MANUAL_REINIT_HINT });
  const unit = await unitToStop(request);
  if (unit !== null && "reason" in unit) return refused(unit);
  const keepsData = isUnrecorded(safety.deletion);
  if (options.dryRun === true) return { ...DONE, leader, keeps_data: keepsData };
  const source = describeSource(node, options.from, leader);
  const question = `${keepsData ? "set aside" : "delete"} the data of ${node.id} in ${node.data_dir} and clone it again from ${source}?`;
  await requireConfirmation(context, options, { question });
  // Ignore Ctrl-C, which would leave the node stopped.
  const ignore = () => undefined;
  process.on("SIGINT", ignore);
  const outcome = await removeAndRestart(request, leader, unit, keepsData).finally(() => process.off("SIGINT", ignore));
  if (!outcome.ok || unit === null || !options.wait) return outcome;
  context.stderr.write(`${node.id} is cloning from ${source}; Ctrl-C stops waiting but does not cancel the clone\n`);
  await waitUntilStreaming(request);
  return { ...outcome, streams: true, next_step: null };
}

/** A pod cannot stop its own sidecar, so the command only checks, and the operator replaces the volume. */
async function checkVolumeDeletion(request: ReinitRequest): Promise<Outcome> {
  const { id } = request.node;
  const safety = await checkSafety(request, request.context.env.QUORATE_NODE !== id);
  if (safety.refusal !== null) return refused(safety.refusal);
  const next_step = `run kubectl delete pvc data-${id} --wait=false && kubectl delete pod ${id}`;
  return { ...DONE, leader: safety.deletion.cluster.leader, next_step };
}

export function describeSource(
  { backup }: NodeConfig,
  from: RequestedSource | undefined,
  leader: string | null,
): string {
  const usesBackup = from === undefined ? backup?.replicas === true : from === "backup";
  return usesBackup ? `the newest backup if possible, otherwise from ${leader}` : String(leader);
}

function whyRefuse({ config }: ReinitRequest, deletion: NodeDataDeletion) {
  if (config.kubernetes === undefined) return isUnrecorded(deletion) ? whyNotSetAside(deletion) : whyKeep(deletion);
  const refusal = whyKeep(deletion);
  return refusal?.code === UNRECORDED_DATA && deletion.acceptsLoss ? null : refusal;
}

/** @param assumesUnrecorded ignores the local files: they are another pod's, or the operator expects them to be kept. */
async function checkSafety(request: ReinitRequest, assumesUnrecorded = false): Promise<RemovalSafety> {
  const { node, ports } = request;
  const acceptsLoss = request.options.discardOldData === true;
  for (const deadline = deadlineAfter(FIRST_CHECK_MS); ; await sleep(POLL_INTERVAL_MS)) {
    const cluster = await fetchClusterFacts(request);
    if ("code" in cluster) return { refusal: refusalJson(cluster) };
    const local = assumesUnrecorded
      ? { node: node.id, isWitness: node.witness, hasData: true, stored: null }
      : await readLocalFacts(node, ports);
    const deletion = { kind: "node_data", ...local, cluster, acceptsLoss } as const;
    const refusal = whyRefuse(request, deletion);
    if (refusal === null) return { deletion, refusal };
    if (refusal.code !== "not_checked" || deadline.hasPassed()) return { refusal: refusalJson(refusal) };
  }
}

async function fetchClusterFacts({ config, node, tls }: ReinitRequest) {
  const responses = await fetchAllStatuses(config, tls);
  if (responses.every(({ id, status }) => id === node.id || status === null)) {
    const reasons = responses.map(
      ({ id, reason }) => `${id}: ${reason ?? "reachable, but is the node to reinitialize"}`,
    );
    throw new CommandFailed(
      EXIT.unreachable,
      "no_sidecar_answered",
      `could not reach the sidecar of any other node: ${reasons.join("; ")}`,
      { hint: `${node.id} may have the only copy of the data; run quorate explain` },
    );
  }
  return clusterFactsOf(responses, node.id);
}

/**
 * Returns the unit that runs the node's sidecar, null if no sidecar is running, or a refusal if it runs outside that
 * unit.
 */
async function unitToStop({ node, ports, unit }: ReinitRequest): Promise<SidecarUnit | null | Refusal> {
  const lockResult = await ports.lock(join(node.data_dir, "state"));
  if (lockResult.kind === "locked") {
    await lockResult.lock.release();
    return null;
  }
  if (lockResult.ownerPid !== null && lockResult.ownerPid === (await unit.pid())) return unit;
  const pid = lockResult.ownerPid ?? "unknown";
  const stopCommand = node.witness ? `kill -TERM ${pid}` : `kill -HUP ${pid} also stops PostgreSQL`;
  return {
    code: "sidecar_runs",
    missing: [],
    reason: `the sidecar of ${node.id} is running (PID ${pid}), but not under the systemd unit ${unit.name}`,
    next_step: `specify its unit with --unit, or stop it manually (${stopCommand}), and run this command again`,
  };
}

async function removeAndRestart(
  request: ReinitRequest,
  leader: string,
  unit: SidecarUnit | null,
  keepsData: boolean,
): Promise<Outcome> {
  const { context, config, node, ports } = request;
  if (unit !== null) {
    context.stderr.write(`stopping ${unit.name}${node.witness ? "" : ` and PostgreSQL on ${node.id}`}\n`);
    await unit.stop();
  }
  const result = await removeData(request, ports, () => checkSafety(request, keepsData), request.options.from);
  await unit?.start();
  if (result.refusal !== null) return refused(result.refusal);
  const start = `${invocationCommand()} run -c ${config.file} --node ${node.id}`;
  const next_step =
    unit === null
      ? `start the sidecar the usual way, for example: ${start}`
      : "run quorate status to follow the progress of the clone";
  const { removed, kept } = result;
  return { ...DONE, leader, removed: [...removed], keeps_data: kept !== undefined, kept, next_step };
}

/** Waits until the node is streaming, and prints the progress of the clone when it changes. */
async function waitUntilStreaming({ context, config, node, tls }: ReinitRequest): Promise<void> {
  const print = progressPrinter(stderrLines(context));
  for (; ; await sleep(POLL_INTERVAL_MS)) {
    const { status } = await fetchNodeStatus(config, node, tls);
    const row = status?.nodes.find(({ id }) => id === node.id);
    if (row === undefined) continue;
    if (row.streaming === true && row.voter) return;
    const { line, percent } = rejoinProgress(row.rejoin);
    const progress = `${node.id}: ${line ?? row.why_not ?? `PostgreSQL ${row.postgres ?? "unknown"}`}`;
    // Print in steps of 10%, because the byte count and rate change on every poll.
    print(progress, `${Math.floor((percent ?? 0) / 10)} ${row.postgres}`);
  }
}
