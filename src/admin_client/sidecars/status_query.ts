/** Fetches the cluster status from the sidecars and selects the most current one. */

import * as z from "zod";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import { describeUnsupportedVersion, isUnsupportedVersion, UNREPORTED_VERSION } from "../../core/releases.js";
import { fetchStatus } from "../../grpc/admin_client.js";
import { type StatusJson, statusShape } from "../../json_output/schemas.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { CommandFailed, EXIT } from "../errors.js";
import { isReplaced, withReplacedLeader } from "./replaced_side.js";
import { parseJson } from "./requests.js";

const DEADLINE_MS = 3000;

export interface StatusResponse {
  readonly id: string;
  readonly status: StatusJson | null;
  readonly reason: string | null;
  /** The node is reachable but rejected the command, because of a certificate error or a different cluster name. */
  readonly refused?: boolean;
  /** The node responded, but runs this version of Quorate, which is too old. */
  readonly unsupportedVersion?: string;
  /** Expiry of the node's certificate, in Unix milliseconds. Null without TLS or if the node did not respond. */
  readonly certificateUntilMs: number | null;
}

/** The part of a status that every release has. */
const versionsShape = z.object({ nodes: z.array(z.object({ id: z.string(), quorate_version: z.string().nullish() })) });

export function fetchAllStatuses(
  config: ClusterConfig,
  tls: TlsMaterial | null,
  signal?: AbortSignal,
): Promise<StatusResponse[]> {
  return Promise.all(config.nodes.map((node) => fetchNodeStatus(config, node, tls, signal)));
}

export async function fetchNodeStatus(
  { cluster }: ClusterConfig,
  { id, host, port, data_dir: dataDir }: NodeConfig,
  tls: TlsMaterial | null,
  signal?: AbortSignal,
  deadlineMs = DEADLINE_MS,
): Promise<StatusResponse> {
  const request = { node: id, host, port, dataDir, cluster, deadlineMs, tls, excludesOwnDelay: true };
  const reply = await fetchStatus(signal === undefined ? request : { ...request, signal });
  if (!reply.ok) return { id, status: null, reason: reply.reason, refused: reply.refused, certificateUntilMs: null };
  const { certificateUntilMs } = reply;
  const self = parseResponse(versionsShape, reply.json).data?.nodes.find((node) => node.id === id);
  const { quorate_version: version = UNREPORTED_VERSION } = self ?? { quorate_version: null };
  if (version !== null && isUnsupportedVersion(version)) {
    const reason = describeUnsupportedVersion(id, version);
    return { id, status: null, reason, refused: true, unsupportedVersion: version, certificateUntilMs };
  }
  const parsed = parseResponse(statusShape, reply.json);
  return parsed.success
    ? { id, status: parsed.data, reason: null, certificateUntilMs }
    : { id, status: null, reason: "unrecognized response format", certificateUntilMs };
}

/**
 * Returns the status with the highest term, except from the side that a forced promotion has replaced. Ties go to the
 * leader's, which is the most complete.
 */
export function mostCurrentStatus(responses: readonly StatusResponse[]): StatusJson | null {
  const successful = responses.filter((a): a is StatusResponse & { readonly status: StatusJson } => a.status !== null);
  const all = successful.map(({ status }) => status);
  const rank = ({ id, status }: (typeof successful)[number]) =>
    [
      isReplaced(status, all) ? -1 : (status.term ?? 0),
      Number(status.leader === id),
      Number(status.established),
    ] as const;
  successful.sort((a, b) => {
    const [ra, rb] = [rank(a), rank(b)];
    return rb[0] - ra[0] || rb[1] - ra[1] || rb[2] - ra[2];
  });
  const [best] = successful;
  return best === undefined ? null : withReplacedLeader(best.id, best.status, all);
}

/** The nodes whose version of Quorate is too old, according to their own response or else to the most current status. */
export function unsupportedNodes(responses: readonly StatusResponse[]): { id: string; version: string }[] {
  const observed = mostCurrentStatus(responses)?.nodes ?? [];
  return [...new Set([...responses, ...observed].map(({ id }) => id))].flatMap((id) => {
    const own = responses.find((response) => response.id === id);
    if (own?.status != null) return [];
    const version = own?.unsupportedVersion ?? observed.find((node) => node.id === id)?.quorate_version;
    return version != null && isUnsupportedVersion(version) ? [{ id, version }] : [];
  });
}

/** A placeholder status, built from the configuration, for when no node responds. */
export function unreachableStatus(config: ClusterConfig, responses: readonly StatusResponse[]): StatusJson {
  return {
    schema: "quorate.status/1",
    cluster: config.cluster,
    system_identifier: null,
    term: null,
    leader: null,
    established: false,
    paused: false,
    quorum_lsn: null,
    ruleset: null,
    enforced_by: null,
    survives: [],
    nodes: config.nodes.map((n) => ({
      id: n.id,
      role: "none",
      reachable: false,
      postgres: null,
      version: null,
      host: n.host,
      port: n.postgres.port,
      labels: { ...n.labels },
      term: null,
      timeline: null,
      promise: null,
      flush_lsn: null,
      replay_lsn: null,
      lag_bytes: null,
      ack_age_ms: null,
      seen_age_ms: null,
      voter: false,
      eligible: true,
      why_not: responses.find(({ id }) => id === n.id)?.reason ?? "sidecar is not responding",
      sidecar_pid: null,
      postmaster_pid: null,
      data_dir: n.data_dir,
    })),
    lease: null,
    blocked: null,
    uri: null,
  };
}

/** Parses a sidecar's response. A command parses only a few, so compiling the schema would cost more than it saves. */
export function parseResponse<Shape extends z.ZodType>(
  shape: Shape,
  json: string,
): z.ZodSafeParseResult<z.output<Shape>> {
  return shape.safeParse(parseJson(json), { jitless: true });
}

export function noSidecarAnswered(
  responses: readonly Pick<StatusResponse, "id" | "reason">[],
  hint?: string,
): CommandFailed {
  const reasons = responses.map(({ id, reason }) => `${id}: ${reason}`).join("; ");
  const detail = hint === undefined ? reasons : withHint(reasons, hint);
  return new CommandFailed(EXIT.unreachable, "no_sidecar_answered", `could not reach any sidecar: ${detail}`);
}
