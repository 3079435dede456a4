/** Requests to a sidecar whose body and response are JSON, distinguished by `kind`. */

import type * as z from "zod";
import type { NodeConfig } from "../../config/cluster_config.js";
import { type Call, sendAdminRequest } from "../../transport/admin_request_client.js";
import type { Cluster } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { requestTarget } from "./requests.js";
import { parseResponse } from "./status_query.js";

/** The sidecar did not respond, so the outcome of the request is unknown. */
export const NO_RESPONSE = "no_response";

interface Refused {
  readonly kind: "refused";
  readonly code: string;
  readonly message: string;
}

export interface JsonService<Response> {
  readonly call: Call<string, string>;
  readonly responseShape: z.ZodType<Response | Refused>;
  /** The command that an older sidecar does not support, such as `quorate backup`. */
  readonly command: string;
  readonly deadlineMs: number;
}

/** @throws CommandFailed with the sidecar's code if it refuses, or with `NO_RESPONSE`. */
export async function sendJsonRequest<Response extends { readonly kind: string }, Kind extends Response["kind"]>(
  { config, tls }: Cluster,
  node: NodeConfig,
  { call, responseShape, command, deadlineMs }: JsonService<Response>,
  request: object,
  expected: Kind | readonly Kind[],
): Promise<Extract<Response, { kind: Kind }>> {
  const target = { ...requestTarget(config, node, tls), deadlineMs };
  const reply = await sendAdminRequest(target, call, JSON.stringify(request));
  if (!reply.ok && reply.unimplemented === true)
    throw new CommandFailed(
      EXIT.refused,
      "old_sidecar",
      `the sidecar of ${node.id} does not support ${command}. Hint: upgrade Quorate on ${node.id}.`,
    );
  if (!reply.ok)
    throw new CommandFailed(EXIT.unreachable, NO_RESPONSE, `request to ${node.id} failed: ${reply.reason}`);
  const response = parseResponse(responseShape, reply.result).data;
  if (isRefused(response)) throw new CommandFailed(EXIT.refused, response.code, response.message);
  if (![expected].flat().some((kind) => kind === response?.kind))
    throw new CommandFailed(EXIT.failed, "invalid_response", `unrecognized response format from ${node.id}`);
  return response as Extract<Response, { kind: Kind }>;
}

function isRefused(response: { readonly kind: string } | undefined): response is Refused {
  return response?.kind === "refused";
}
