/** Helpers shared by all administrative requests: addressing, and the cause. */

import { hostname } from "node:os";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { AdminRequestTarget } from "../../grpc/admin_request_client.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import type { AdminContext } from "../context.js";

/** How to reach the sidecar that receives a request, and when to consider it unreachable. */
export function requestTarget(
  { cluster, timings }: ClusterConfig,
  { id, host, port, data_dir: dataDir }: NodeConfig,
  tls: TlsMaterial | null,
): Omit<AdminRequestTarget, "deadlineMs"> {
  return { id, host, port, dataDir, cluster, tls, detectMs: timings.detect_ms };
}

/** The default of `--reason`. */
export const DEFAULT_REASON = "no reason given";

/** Builds the cause of a request, including the user who sent it. It appears in `status`, the logs and the history. */
export function requestCause(context: AdminContext, reason: string): string {
  if (userOf(context) === "") return reason;
  const origin = requestOrigin(context);
  return reason === DEFAULT_REASON ? `by ${origin}` : `${reason} (${origin})`;
}

const userOf = ({ env }: AdminContext) => env.SUDO_USER ?? env.USER ?? env.LOGNAME ?? "";

/** The user, if known, and the host that run this command. */
export function requestOrigin(context: AdminContext): string {
  return userOf(context) === "" ? hostname() : `${userOf(context)} on ${hostname()}`;
}

/** Parses text from the network. Returns undefined, which no schema accepts, for invalid JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
