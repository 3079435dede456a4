/** Calls the RPC of a feature, whose request and response are JSON. */

import type { NodeConfig } from "../../config/cluster_config.js";
import { type AdminRequestReply, type JsonRpc, jsonCall, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { Cluster } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { requestTarget } from "./requests.js";
import { parseResponse } from "./status_query.js";

/** The sidecar did not respond, so the outcome of the request is unknown. */
export const NO_RESPONSE = "no_response";

/** For work that the sidecar ends if it stalls, such as reading a repository. A dead sidecar ends the call earlier. */
export const WATCHED_WORK_MS = 24 * 3_600_000;

interface Refused {
  readonly kind: "refused";
  readonly code: string;
  readonly message: string;
}

/** Never rejects. The result is undefined if the response does not match the schema. */
export async function callJsonRpc<Request, Response>(
  { config, tls }: Cluster,
  node: NodeConfig,
  rpc: JsonRpc<Request, Response>,
  request: NoInfer<Request>,
  deadlineMs: number,
  signal?: AbortSignal,
): Promise<AdminRequestReply<Response | undefined>> {
  const target = { ...requestTarget(config, node, tls), deadlineMs };
  const reply = await sendAdminRequest(target, jsonCall(rpc.method), JSON.stringify(request), signal);
  return reply.ok ? { ok: true, result: parseResponse(rpc.response, reply.result).data } : reply;
}

/**
 * For an RPC whose responses are distinguished by `kind`.
 * @throws CommandFailed with the sidecar's code if it refuses, or with `NO_RESPONSE`.
 */
export async function sendJsonRequest<
  Request,
  Response extends { readonly kind: string },
  Kind extends Response["kind"],
>(
  cluster: Cluster,
  node: NodeConfig,
  rpc: JsonRpc<Request, Response>,
  request: NoInfer<Request>,
  {
    expected,
    deadlineMs,
    signal,
  }: {
    readonly expected: Kind | readonly Kind[];
    readonly deadlineMs: number;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<Extract<Response, { kind: Kind }>> {
  const reply = await callJsonRpc(cluster, node, rpc, request, deadlineMs, signal);
  if (!reply.ok && reply.unimplemented === true)
    throw new CommandFailed(EXIT.refused, "old_sidecar", `the sidecar of ${node.id} does not support ${rpc.command}`, {
      hint: `upgrade Quorate on ${node.id}`,
    });
  if (!reply.ok)
    throw new CommandFailed(EXIT.unreachable, NO_RESPONSE, `request to ${node.id} failed: ${reply.reason}`);
  const response = reply.result;
  if (isRefused(response)) throw new CommandFailed(EXIT.refused, response.code, response.message);
  if (![expected].flat().some((kind) => kind === response?.kind))
    throw new CommandFailed(EXIT.failed, "invalid_response", `unrecognized response format from ${node.id}`);
  return response as Extract<Response, { kind: Kind }>;
}

function isRefused(response: { readonly kind: string } | undefined): response is Refused {
  return response?.kind === "refused";
}
