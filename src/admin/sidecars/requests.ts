/** Helpers shared by all administrative requests: addressing, the cause, and reporting the outcome. */

import { hostname } from "node:os";
import type { Refusal } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { OrderRefusal } from "../../core/messages/operators.js";
import type { TlsMaterial } from "../../tls/material.js";
import type { OrderTo } from "../../transport/order_client.js";
import type { AdminContext } from "../context.js";
import { EXIT, type ExitCode } from "../errors.js";

/** How to reach the sidecar that receives a request, and when to consider it unreachable. */
export function orderTo(
  { cluster, timings }: ClusterConfig,
  { id, host, port, data_dir: dataDir }: NodeConfig,
  tls: TlsMaterial | null,
): Omit<OrderTo, "deadlineMs"> {
  return { id, host, port, dataDir, cluster, tls, detectMs: timings.detect_ms };
}

/** The default of `--reason`. */
export const NO_REASON = "by hand";

/** Builds the cause of a request, including the user who sent it. It appears in `status`, the logs and the history. */
export function causeOf({ env }: AdminContext, reason: string): string {
  const user = env.SUDO_USER ?? env.USER ?? env.LOGNAME;
  if (user === undefined || user === "") return reason;
  const who = `${user} on ${hostname()}`;
  return reason === NO_REASON ? `by ${who}` : `${reason} (${who})`;
}

export function exitCodeOf({ ok, refusal }: { readonly ok: boolean; readonly refusal: Refusal | null }): ExitCode {
  return ok ? EXIT.done : refusal !== null ? EXIT.refused : EXIT.failed;
}

export function refusalJson({ code, reason, missing, nextStep }: OrderRefusal): Refusal {
  return { code, reason, missing: [...missing], next_step: nextStep };
}

/** @param untouched states that the cluster is unchanged. */
export function refusedText({ reason, next_step }: Refusal, untouched = "nothing was changed"): string {
  return `request refused, ${untouched}: ${reason}. Hint: ${next_step}`;
}

export function withNextStep({ reason, nextStep }: { readonly reason: string; readonly nextStep: string }): string {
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
