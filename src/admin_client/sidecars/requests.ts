/** Helpers shared by all administrative requests: addressing, and the cause. */

import { hostname, userInfo } from "node:os";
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

/**
 * Builds the cause of a request from the command, the reason and the user. It appears in `status`, the logs and the
 * history.
 */
export function requestCause(context: AdminContext, reason: string): string {
  const parts = [context.command ?? [], reason === DEFAULT_REASON ? [] : reason].flat();
  return parts.length === 0 ? `by ${requestOrigin(context)}` : `${parts.join(": ")} (${requestOrigin(context)})`;
}

/** The user and the host that run this command. */
export function requestOrigin({ env }: AdminContext): string {
  return `${env.SUDO_USER || env.USER || env.LOGNAME || processUser()} on ${hostname()}`;
}

function processUser(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may run under an ID without a name.
    return `uid ${process.getuid?.()}`;
  }
}

/** Parses text from the network. Returns undefined, which no schema accepts, for invalid JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
