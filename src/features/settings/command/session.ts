/** What the commands for cluster-wide settings share: the calls to the sidecars, and finding the leader. */

import { fetchRunningConfig, type RunningConfigResult } from "../../../admin_client/configuration/running_config.js";
import type { Cluster } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { callJsonRpc } from "../../../admin_client/sidecars/json_request.js";
import { requestTarget } from "../../../admin_client/sidecars/requests.js";
import {
  fetchAllStatuses,
  mostCurrentStatus,
  type StatusResponse,
} from "../../../admin_client/sidecars/status_query.js";
import type { ClusterConfig, NodeConfig } from "../../../config/cluster_config.js";
import type {
  ChangeSettingsRequest,
  ChangeSettingsResult,
  ReadSettingsRequest,
  ReadSettingsResult,
  SettingsVersion,
} from "../../../core/messages/cluster_settings.js";
import { type AdminRequestReply, SIDECAR_CALLS, sendAdminRequest } from "../../../grpc/admin_request_client.js";
import type { Refusal } from "../../../json_output/operation_schemas.js";
import { type Deadline, deadlineAfter, poll } from "../../../platform/polling.js";
import { RESOURCES_RPC, type Resources } from "../schema.js";

/** No call rejects. */
export interface SettingsSidecars {
  statuses(): Promise<readonly StatusResponse[]>;
  running(node: NodeConfig): Promise<RunningConfigResult>;
  resources(node: NodeConfig): Promise<AdminRequestReply<Resources | undefined>>;
  read(node: NodeConfig, request: ReadSettingsRequest): Promise<AdminRequestReply<ReadSettingsResult>>;
  change(node: NodeConfig, request: ChangeSettingsRequest): Promise<AdminRequestReply<ChangeSettingsResult>>;
}

export interface Session {
  readonly config: ClusterConfig;
  readonly sidecars: SettingsSidecars;
  /** Limits each wait: for a leader, for the outcome of a request, and for the nodes to apply a version. */
  readonly deadlineMs: number;
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal;
  /** Prints a progress message. */
  readonly report: (line: string) => void;
  readonly warn: (text: string) => void;
}

export const POLL_INTERVAL_MS = 200;
const READ_TIMEOUT_MS = 15_000;
/** Validation starts PostgreSQL several times. The call ends much earlier if the leader becomes unresponsive. */
const CHANGE_TIMEOUT_MS = 300_000;

export function connectSidecars({ config, tls }: Cluster, signal: AbortSignal): SettingsSidecars {
  const target = (node: NodeConfig, deadlineMs: number) => ({ ...requestTarget(config, node, tls), deadlineMs });
  return {
    statuses: () => fetchAllStatuses(config, tls, signal),
    running: (node) => fetchRunningConfig(config, node, tls),
    resources: (node) => callJsonRpc({ config, tls }, node, RESOURCES_RPC, {}, READ_TIMEOUT_MS, signal),
    read: (node, body) => sendAdminRequest(target(node, READ_TIMEOUT_MS), SIDECAR_CALLS.readSettings, body, signal),
    change: (node, body) =>
      sendAdminRequest(target(node, CHANGE_TIMEOUT_MS), SIDECAR_CALLS.changeSettings, body, signal),
  };
}

/** Refusals that only other input can resolve. A script may retry after the others. */
const PERMANENT_REFUSALS: ReadonlySet<string> = new Set([
  "settings_invalid",
  "settings_differ",
  "unknown_version",
  "no_memory_limit",
  "too_little_memory",
]);

/** A request that changed nothing. */
export class SettingsRefused extends CommandFailed {
  readonly refusal: Refusal;

  constructor(code: string, reason: string, hint: string, nodes: readonly string[] = []) {
    super(PERMANENT_REFUSALS.has(code) ? EXIT.configuration : EXIT.refused, code, reason, { hint, layout: "open" });
    this.refusal = { code, reason, missing: [...nodes], next_step: hint };
  }
}

export interface Leader {
  readonly node: NodeConfig;
  readonly term: number;
}

/** Only the leader's own response counts, because the others still name a leader that has just failed. */
export function leaderIn({ file, nodes }: ClusterConfig, responses: readonly StatusResponse[]): Leader | undefined {
  const status = mostCurrentStatus(responses);
  if (status?.leader == null || !status.established) return undefined;
  const node = nodes.find(({ id }) => id === status.leader);
  if (node === undefined)
    throw new CommandFailed(EXIT.failed, "leader_not_in_config", `leader ${status.leader} is not listed in ${file}`, {
      hint: "add it to the file",
    });
  const responder = responses.find((response) => response.status === status);
  return responder?.id === node.id ? { node, term: status.term ?? 0 } : undefined;
}

/** Fails at once if no sidecar responds. */
export async function requireStatuses({ sidecars }: Session): Promise<readonly StatusResponse[]> {
  const responses = await sidecars.statuses();
  if (responses.some(({ status }) => status !== null)) return responses;
  const reasons = responses.map(({ id, reason }) => `${id}: ${reason}`).join("; ");
  throw new CommandFailed(EXIT.unreachable, "no_sidecar_answered", `could not reach any sidecar: ${reasons}`);
}

/**
 * Calls `attempt` with the current leader until it returns a value, across failovers.
 * @returns undefined if the deadline passed first.
 */
export function pollLeader<T>(
  { config, sidecars, signal, report }: Session,
  deadline: Deadline,
  attempt: (leader: Leader) => Promise<T | undefined>,
): Promise<T | undefined> {
  let reported = false;
  const check = async () => {
    const leader = leaderIn(config, await sidecars.statuses());
    signal.throwIfAborted();
    if (leader !== undefined) return attempt(leader);
    if (!reported) report(`waiting up to ${Math.max(0, Math.ceil(deadline.remainingMs() / 1000))} s for a leader`);
    reported = true;
    return undefined;
  };
  return poll(deadline, POLL_INTERVAL_MS, check, signal);
}

/** @param detail the last error of a node that was the leader. */
export function noLeader(detail: string | null): SettingsRefused {
  const reason = detail === null ? "there is no leader" : `no leader accepted the request in time (${detail})`;
  return new SettingsRefused("no_leader", reason, "run quorate explain to see why, then try again");
}

/** Reads the newest version, or the newest one up to `upTo`, from the leader. */
export async function readVersion(
  session: Session,
  upTo: number | null,
): Promise<{ readonly leader: NodeConfig; readonly version: SettingsVersion | null }> {
  let failure: string | null = null;
  const read = await pollLeader(session, deadlineAfter(session.deadlineMs), async ({ node }) => {
    const reply = await session.sidecars.read(node, { limit: 1, upTo });
    if (reply.ok) return { leader: node, version: reply.result.versions[0] ?? null };
    failure = `${node.id}: ${reply.reason}`;
    return undefined;
  });
  if (read === undefined) throw noLeader(failure);
  return read;
}
