/** What all requests to a sidecar share: the address, the cause, and how the outcome is reported. */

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

/** What `--reason` is if nobody gives one. */
export const NO_REASON = "by hand";

/** The cause of an order, with the person who gives it: others see it in `status`, in the logs and in the history. */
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

/** @param untouched What did not happen to the cluster. */
export function refusedText({ reason, next_step }: Refusal, untouched = "nothing was done"): string {
  return `refused, ${untouched}: ${reason}; next: ${next_step}`;
}

export function withNextStep({ reason, nextStep }: { readonly reason: string; readonly nextStep: string }): string {
  return `${reason}; next: ${nextStep}`;
}

/** Parses text from the network. Undefined, which no schema accepts, if it is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
