/** Selects the sidecar for a request of `quorate backup`, and sends the request. */

import type { Cluster } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { sendJsonRequest, WATCHED_WORK_MS } from "../../admin_client/sidecars/json_request.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../admin_client/sidecars/status_query.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { BACKUP_RPC, type BackupRequest, type BackupResponse } from "../../json_output/backup.js";
import type { StatusJson } from "../../json_output/schemas.js";
import type { RepoNumber } from "../../postgres/backup_repository/settings.js";

const DEADLINE_MS = 90_000;

export interface Candidates {
  /** Null unless the leader is established and responds. */
  readonly leader: NodeConfig | null;
  /** The other data nodes that respond, the one with the most free disk space first. */
  readonly others: readonly NodeConfig[];
}

/** @throws CommandFailed if no data node responds. */
export async function findCandidates({ config, tls }: Cluster): Promise<Candidates> {
  const responses = await fetchAllStatuses(config, tls);
  const status = mostCurrentStatus(responses);
  const responding = config.nodes.filter(
    ({ id, witness }) => !witness && responses.some((response) => response.id === id && response.status !== null),
  );
  if (status === null || responding.length === 0) {
    const reasons = responses.flatMap(({ id, reason }) => (reason === null ? [] : [`${id}: ${reason}`]));
    throw new CommandFailed(EXIT.unreachable, "unreachable", `no data node responded: ${reasons.join("; ")}`);
  }
  const leader = responding.find(({ id }) => status.established && id === status.leader) ?? null;
  const others = responding.filter((node) => node !== leader);
  return { leader, others: others.sort((a, b) => freeBytes(status, b) - freeBytes(status, a)) };
}

export function parseRepo(text: string): RepoNumber {
  if (text === "1" || text === "2") return text === "1" ? 1 : 2;
  throw new CommandFailed(EXIT.usage, "invalid_argument", `invalid value for --repo: ${text}`, {
    hint: "use 1, or 2 for backup.second",
  });
}

export async function requireSecondRepository(
  { config, tls }: Cluster,
  repo: RepoNumber | undefined,
  nodes = config.nodes,
): Promise<void> {
  if (repo !== 2) return;
  const lacking = (await fetchAllStatuses(config, tls))
    .filter(({ status }) => status !== null && status.backup?.second === undefined)
    .map(({ id }) => id)
    .filter((id) => nodes.some((node) => node.id === id && !node.witness));
  if (lacking.length === 0) return;
  throw new CommandFailed(
    EXIT.refused,
    "backup_not_configured",
    `no second repository is configured on ${lacking.join(", ")}`,
    { hint: "add backup.second, and run quorate reload --all" },
  );
}

function freeBytes({ nodes }: StatusJson, node: NodeConfig): number {
  return nodes.find(({ id }) => id === node.id)?.free_bytes ?? 0;
}

/** @throws CommandFailed with the sidecar's code if it refuses, or with `NO_RESPONSE`. */
export function sendBackupRequest<Kind extends "list" | "job" | "configuration" | "timelines">(
  cluster: Cluster,
  node: NodeConfig,
  request: BackupRequest,
  expected: Kind,
): Promise<Extract<BackupResponse, { kind: Kind }>> {
  const deadlineMs = expected === "list" || expected === "configuration" ? WATCHED_WORK_MS : DEADLINE_MS;
  return sendJsonRequest(cluster, node, BACKUP_RPC, request, { expected, deadlineMs });
}

/** Sends the request to each node in turn, until one accepts it. @throws CommandFailed with every node's reason. */
export async function firstAccepting<T>(
  nodes: readonly NodeConfig[],
  send: (node: NodeConfig) => Promise<T>,
): Promise<T> {
  const failures: CommandFailed[] = [];
  for (const node of nodes) {
    try {
      return await send(node);
    } catch (error) {
      if (!(error instanceof CommandFailed)) throw error;
      failures.push(error);
    }
  }
  const [{ exitCode, code } = { exitCode: EXIT.unreachable, code: "unreachable" }] = failures;
  throw new CommandFailed(exitCode, code, [...new Set(failures.map(({ message }) => message))].join("\n"));
}
