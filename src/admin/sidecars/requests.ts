/** Helpers shared by all administrative requests: addressing, the cause, and reporting the outcome. */

import { hostname } from "node:os";
import type { Refusal } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { AdminRefusal } from "../../core/messages/admin_requests.js";
import type { TlsMaterial } from "../../tls/material.js";
import type { AdminRequestTarget } from "../../transport/admin_request_client.js";
import type { AdminContext } from "../context.js";
import { EXIT, type ExitCode } from "../errors.js";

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

export function exitCodeOf({ ok, refusal }: { readonly ok: boolean; readonly refusal: Refusal | null }): ExitCode {
  return ok ? EXIT.done : refusal !== null ? EXIT.refused : EXIT.failed;
}

export function refusalJson({ code, reason, missing, nextStep }: AdminRefusal): Refusal {
  return { code, reason, missing: [...missing], next_step: nextStep };
}

/** @param unchanged states that the cluster is unchanged. */
export function formatRefusal({ reason, next_step }: Refusal, unchanged = "nothing was changed"): string {
  return `request refused, ${unchanged}: ${reason}. Hint: ${next_step}`;
}

export function withHint({ reason, nextStep }: { readonly reason: string; readonly nextStep: string }): string {
  return `${reason}. Hint: ${nextStep}`;
}

/** Parses text from the network. Returns undefined, which no schema accepts, for invalid JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
