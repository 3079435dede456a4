/** Finds and describes a primary that serves without its sidecar: docs/concepts/failover.md#when-the-sidecar-fails */

import { request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { json } from "node:stream/consumers";
import * as z from "zod";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { formatDuration } from "../../platform/format.js";
import { abortAfter } from "../../platform/polling.js";
import type { StatusResponse } from "../sidecars/status_query.js";

const TIMEOUT_MS = 1_000;
const PRIMARY = z.object({
  role: z.literal("primary"),
  patroni: z.object({ scope: z.string(), name: z.string() }),
  quorate: z.object({ unsupervised: z.boolean().optional() }),
});

export interface ServingPrimary {
  readonly node: string;
  readonly evidence: "status" | "replication" | "health_check" | "login";
  /** The node that provided the evidence. */
  readonly reporter: string;
}

/** If no sidecar reports a leader, asks the failsafe processes of the nodes that did not respond. */
export async function withUnsupervised(
  config: ClusterConfig,
  responses: readonly StatusResponse[],
  status: StatusJson,
): Promise<StatusJson> {
  if (status.leader !== null) return status;
  const silent = config.nodes.filter((node) => responses.some((r) => r.id === node.id && r.status === null));
  const results = await Promise.all(silent.map((node) => checkPrimary(config.cluster, node, abortAfter(TIMEOUT_MS))));
  const node = silent[results.indexOf("unsupervised")]?.id;
  if (node === undefined) return status;
  return { ...withoutLastCopy(status), unsupervised: { node, for_ms: null, failover_in_ms: null } };
}

/** A node that cannot reach a running primary takes its own data for the last copy, and advises a forced removal. */
export function withoutLastCopy(status: StatusJson): StatusJson {
  const nodes = status.nodes.map((node) =>
    node.troubles == null ? node : { ...node, troubles: node.troubles.filter(({ code }) => code !== "last_copy") },
  );
  return { ...status, nodes };
}

/**
 * Null unless the node passes the health check of a primary. The request contains no secret, and a forged response can
 * only cause a message or a refusal, so the certificate is not verified.
 */
export function checkPrimary(
  cluster: string,
  { id, host, http, witness }: NodeConfig,
  signal: AbortSignal,
): Promise<"supervised" | "unsupervised" | null> {
  if (http.port === null || witness) return Promise.resolve(null);
  const send = http.https === "required" ? requestHttps : requestHttp;
  const options = { host, port: http.port, path: "/primary", agent: false, rejectUnauthorized: false, signal };
  const classify = (body: unknown) => {
    const { patroni, quorate } = PRIMARY.safeParse(body).data ?? {};
    if (patroni?.scope !== cluster || patroni.name !== id) return null;
    return quorate?.unsupervised === true ? "unsupervised" : "supervised";
  };
  // The node is already reported as unreachable, so an error adds nothing.
  return new Promise((resolve) => {
    send(options, (response) => resolve(json(response).then(classify, () => null)))
      .on("error", () => resolve(null))
      .end();
  });
}

export function describeUnsupervised({
  node,
  for_ms: forMs,
  failover_in_ms: inMs,
}: NonNullable<StatusJson["unsupervised"]>) {
  const since = forMs === null ? "is not running" : `has not responded for ${formatDuration(forMs)}`;
  const failover =
    inMs === null ? "No other node will replace it" : `Another node replaces it in ${formatDuration(inMs)}`;
  return {
    text:
      `the primary on ${node} accepts writes, but its sidecar ${since}. ${failover}. Meanwhile there are no switchovers, ` +
      "membership or settings changes, and nothing limits the WAL of the primary or restarts it",
    next: `start the sidecar of ${node}, or restore the connection to it${inMs === null ? "" : "; or run quorate failover"}`,
  };
}
