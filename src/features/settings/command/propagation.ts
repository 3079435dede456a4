/** Waits until the data nodes have applied a version. */

import { pendingSettings } from "../../../admin_client/analysis/pending_settings.js";
import { mostCurrentStatus, type StatusResponse } from "../../../admin_client/sidecars/status_query.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { hasPostgres } from "../../../core/status/cluster_state.js";
import type { StatusJson } from "../../../json_output/schemas.js";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { POLL_INTERVAL_MS, type Session } from "./session.js";

type NodeJson = StatusJson["nodes"][number];

/** Each data node as it reports itself, or else as the most current status reports it. */
export function dataNodesIn(config: ClusterConfig, responses: readonly StatusResponse[]): NodeJson[] {
  const isWitness = (id: string) => config.nodes.some((node) => node.id === id && node.witness);
  return (mostCurrentStatus(responses)?.nodes ?? [])
    .map((row) => responses.find(({ id }) => id === row.id)?.status?.nodes.find(({ id }) => id === row.id) ?? row)
    .filter((row) => hasPostgres(row) && row.role !== "witness" && !isWitness(row.id));
}

export interface Propagation {
  readonly applied: readonly NodeJson[];
  /** Reachable nodes that had not applied the version by the deadline. */
  readonly behind: readonly NodeJson[];
  readonly unreachable: readonly NodeJson[];
}

export async function untilApplied(session: Session, version: number): Promise<Propagation> {
  let state: Propagation = { applied: [], behind: [], unreachable: [] };
  const isComplete = async () => {
    const nodes = dataNodesIn(session.config, await session.sidecars.statuses());
    session.signal.throwIfAborted();
    const reachable = nodes.filter((node) => node.reachable);
    const applied = reachable.filter(({ settings_version = 0 }) => settings_version >= version);
    const behind = reachable.filter((node) => !applied.includes(node));
    state = { applied, behind, unreachable: nodes.filter((node) => !node.reachable) };
    return behind.length === 0 && applied.length > 0;
  };
  await pollUntil(deadlineAfter(session.deadlineMs), POLL_INTERVAL_MS, isComplete, session.signal);
  return state;
}

/** A node may report a pending restart slightly later than the version. */
const PENDING_RESTART_TIMEOUT_MS = 3000;

/**
 * Returns the nodes with a pending restart.
 * @param expected the nodes whose validation predicted one.
 */
export async function pendingRestarts(session: Session, expected: readonly string[]): Promise<string[]> {
  let nodes: readonly NodeJson[] = [];
  const isSettled = (node: NodeJson) =>
    !expected.includes(node.id) ||
    !node.reachable ||
    pendingSettings(node).length + (node.held_settings?.length ?? 0) > 0;
  const isComplete = async () => {
    nodes = dataNodesIn(session.config, await session.sidecars.statuses());
    return nodes.every(isSettled);
  };
  const deadline = deadlineAfter(Math.min(session.deadlineMs, PENDING_RESTART_TIMEOUT_MS));
  await pollUntil(deadline, POLL_INTERVAL_MS, isComplete, session.signal);
  return nodes.filter((node) => pendingSettings(node).length > 0).map(({ id }) => id);
}
