import { connectivityState } from "@grpc/grpc-js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { formatHostPort } from "../platform/host_port.js";
import { hostResolver } from "../platform/host_resolver.js";
import type { TlsMaterial } from "../platform/tls/material.js";
import { ADMIN_CALLS, type Call, type JsonRpc, jsonCall, SIDECAR_CALLS } from "./calls.js";
import { callUnary, type Failure, openChannel } from "./channel.js";
import { checkCompatibility, PROTOCOL } from "./envelope.js";
import { type SidecarLocation, trustedServerUsers } from "./listening.js";

export { ADMIN_CALLS, type Call, type JsonRpc, jsonCall, SIDECAR_CALLS };

/** The sidecar that receives an administrative request. */
export interface AdminRequestTarget extends SidecarLocation {
  readonly id: NodeId;
  readonly port: number;
  readonly cluster: string;
  readonly deadlineMs: number;
  /** The cluster's failure detection timeout. The wait ends early if the sidecar is unresponsive for that long. */
  readonly detectMs?: number;
  /** Null disables TLS. */
  readonly tls: TlsMaterial | null;
}

/** Whatever `detect` is, a sidecar that stalls for a moment must not turn the outcome of a request into "unknown". */
const SILENCE_MIN_MS = 2_000;
/** The TLS handshake needs time too. */
const CONNECT_MIN_MS = 3_000;

/** If `ok` is false and the request was not `denied`, it is unknown whether the request was executed. */
export type AdminRequestReply<T> =
  { readonly ok: true; readonly result: T } | ({ readonly ok: false } & Omit<Failure, "kind">);

/**
 * Sends an administrative request to one sidecar. Never rejects. The signal stops the wait but does not cancel the
 * request.
 */
export async function sendAdminRequest<Q, A>(
  { id, host, port, dataDir, cluster, deadlineMs, detectMs = 0, tls }: AdminRequestTarget,
  { method, request, response }: Call<Q, A>,
  body: Q,
  signal?: AbortSignal,
): Promise<AdminRequestReply<A>> {
  const wasAborted = signal?.aborted;
  await hostResolver.prepare(host, signal);
  if (signal?.aborted !== wasAborted) return { ok: false, reason: "call was canceled" };
  const local = { cluster, protocol: PROTOCOL };
  const bytes = request.encode({ ...local, sender: null, to: id }, body);
  const clientTls = tls === null ? null : { cluster, expected: id, material: tls };
  const silenceMs = Math.max(detectMs, SILENCE_MIN_MS);
  const channel = openChannel({ host, port, tls: clientTls, silenceMs, ...trustedServerUsers(host, dataDir) });
  return new Promise((resolve) => {
    const cancel = () => call.cancel();
    // Pings begin only once the connection is established.
    const connectMs = Math.max(detectMs, CONNECT_MIN_MS);
    const connecting = setTimeout(() => {
      if (channel.getChannel().getConnectivityState(false) === connectivityState.READY) return;
      resolve({ ok: false, reason: `could not connect to ${formatHostPort(host, port)} within ${connectMs} ms` });
      cancel();
    }, connectMs);
    const call = callUnary({ channel, method, bytes, deadlineMs }, (reply) => {
      clearTimeout(connecting);
      signal?.removeEventListener("abort", cancel);
      channel.close();
      if (!reply.ok)
        return resolve({ ok: false, reason: reply.reason, unimplemented: reply.unimplemented, denied: reply.denied });
      const decoded = response.decode(reply.bytes);
      if (!decoded.ok) return resolve(decoded);
      const reason = checkCompatibility(decoded.value.envelope, local);
      resolve(reason === undefined ? { ok: true, result: decoded.value.body } : { ok: false, reason });
    });
    signal?.addEventListener("abort", cancel, { once: true });
  });
}
