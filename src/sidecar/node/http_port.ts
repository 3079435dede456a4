/** Takes the HTTP port over from the process that has answered health checks since the previous sidecar exited. */

import { unlinkSync } from "node:fs";
import { join } from "node:path";
import type { NodeConfig } from "../../config/cluster_config.js";
import { isLoopback } from "../../config/hosts.js";
import { hasCode } from "../../platform/errors.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { findPortConflict } from "../../postgres/server/port_conflict.js";

const RELEASE_MS = 2_000;
const POLL_MS = 5;

/** That process closes the port when this file is removed. */
export function portMarkerPath({ data_dir }: Pick<NodeConfig, "data_dir">): string {
  return join(data_dir, "state", "restart_responder");
}

/**
 * Waits until the port is free, if such a process may exist.
 * @param asOwner runs a function as the user who owns the state directory.
 */
export async function reclaimHttpPort(
  node: Pick<NodeConfig, "data_dir" | "http">,
  host: string,
  asOwner = (run: () => void) => run(),
): Promise<void> {
  try {
    asOwner(() => unlinkSync(portMarkerPath(node)));
  } catch (error) {
    if (hasCode(error, "ENOENT", "EACCES")) return;
    throw error;
  }
  const { port } = node.http;
  const isFree = async () => port === null || (await findPortConflict([host === "::" ? "*" : host], port)) === null;
  await pollUntil(deadlineAfter(RELEASE_MS), POLL_MS, isFree);
}

export function httpHost({ host, http }: NodeConfig): string {
  return http.host ?? (isLoopback(host) ? host : "::");
}
