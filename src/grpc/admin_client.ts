import { type Client, status } from "@grpc/grpc-js";
import { hostResolver } from "../platform/host_resolver.js";
import { BUSY_MAX_MS, withTimeoutExcludingOwnDelay } from "../platform/scheduling/starvation.js";
import type { TlsMaterial } from "../platform/tls/material.js";
import { ADMIN_QUERIES, type Call } from "./calls.js";
import { callUnary, type Failure, failure, openChannel } from "./channel.js";
import { checkCompatibility, PROTOCOL } from "./envelope.js";
import { type SidecarLocation, trustedServerUsers } from "./listening.js";

export interface AdminQuery extends SidecarLocation {
  /** The node expected at this address. */
  readonly node: string;
  readonly port: number;
  readonly cluster: string;
  /** Starts after the first DNS lookup of the host. */
  readonly deadlineMs: number;
  /** For commands, which have no priority on a busy host: the deadline excludes the time that this process was late. */
  readonly excludesOwnDelay?: boolean;
  /** Null disables TLS. */
  readonly tls: TlsMaterial | null;
  /** Cancels the call. The promise then resolves immediately with a failure. */
  readonly signal?: AbortSignal;
  /** For polling: the connections of successful queries, by node. The next query reuses them; the caller closes them. */
  readonly channels?: Map<string, Client>;
}

export type StatusReply =
  /** `certificateUntilMs` is the expiry of the node's certificate in Unix time, or null without TLS. */
  | { readonly ok: true; readonly json: string; readonly certificateUntilMs: number | null }
  /**
   * `refused` means that the server is reachable but rejected the call, or that one side does not trust the other's
   * certificate.
   */
  | ({ readonly ok: false; readonly refused: boolean } & Omit<Failure, "kind">);

/** Fetches one sidecar's view of the cluster. Never rejects. */
export function fetchStatus(query: AdminQuery): Promise<StatusReply> {
  return runQuery(query, ADMIN_QUERIES.status);
}

/** Fetches the leadership history from one sidecar. Never rejects. */
export function fetchHistory(query: AdminQuery): Promise<StatusReply> {
  return runQuery(query, ADMIN_QUERIES.history);
}

/** Fetches the configuration that one sidecar has loaded. Never rejects. */
export function fetchConfiguration(query: AdminQuery): Promise<StatusReply> {
  return runQuery(query, ADMIN_QUERIES.configuration);
}

/** Fetches one sidecar's diagnostics for `quorate support-bundle`. Never rejects. */
export function fetchReport(query: AdminQuery): Promise<StatusReply> {
  return runQuery(query, ADMIN_QUERIES.report);
}

async function runQuery(query: AdminQuery, call: Call<null, string>): Promise<StatusReply> {
  const { host, deadlineMs, signal } = query;
  await hostResolver.prepare(host, signal);
  if (query.excludesOwnDelay !== true) return send(query, call);
  const late = new AbortController();
  const cancelled = signal === undefined ? late.signal : AbortSignal.any([signal, late.signal]);
  const reply = send({ ...query, deadlineMs: deadlineMs + BUSY_MAX_MS, signal: cancelled }, call);
  return withTimeoutExcludingOwnDelay(reply, deadlineMs, () => {
    late.abort();
    return { ok: false, refused: false, reason: failure(status.DEADLINE_EXCEEDED, undefined).reason };
  });
}

function send(
  { node, host, port, dataDir, cluster, deadlineMs, tls, signal, channels }: AdminQuery,
  { method, request, response }: Call<null, string>,
): Promise<StatusReply> {
  const local = { cluster, protocol: PROTOCOL };
  const bytes = request.encode({ ...local, sender: null, to: null }, null);
  const clientTls = tls === null ? null : { cluster, expected: node, material: tls };
  const channel =
    channels?.get(node) ?? openChannel({ host, port, tls: clientTls, ...trustedServerUsers(host, dataDir) });
  channels?.delete(node);
  return new Promise((resolve) => {
    const call = callUnary({ channel, method, bytes, deadlineMs }, (reply) => {
      const validTo = call.getAuthContext()?.sslPeerCertificate?.valid_to;
      signal?.removeEventListener("abort", cancel);
      if (reply.ok && channels !== undefined) channels.set(node, channel);
      else channel.close();
      if (!reply.ok)
        return resolve({
          ok: false,
          refused: reply.kind !== "lost",
          reason: reply.reason,
        });
      const decoded = response.decode(reply.bytes);
      if (!decoded.ok) return resolve({ ok: false, refused: true, reason: decoded.reason });
      const reason = checkCompatibility(decoded.value.envelope, local);
      if (reason !== undefined) return resolve({ ok: false, refused: true, reason });
      const certificateUntilMs = validTo === undefined ? null : Date.parse(validTo);
      resolve({ ok: true, json: decoded.value.body, certificateUntilMs });
    });
    const cancel = () => call.cancel();
    if (signal?.aborted) cancel();
    else signal?.addEventListener("abort", cancel, { once: true });
  });
}
