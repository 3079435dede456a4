/** Finds and describes a primary that serves without its sidecar: docs/concepts/transient-faults.md#sidecar-failures */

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
const UNSUPERVISED_PRIMARY = z.object({
  role: z.literal("primary"),
  patroni: z.object({ scope: z.string(), name: z.string() }),
  quorate: z.object({ unsupervised: z.literal(true) }),
});

/** If no sidecar reports a leader, asks the failsafe processes of the nodes that did not respond. */
export async function withUnsupervised(
  config: ClusterConfig,
  responses: readonly StatusResponse[],
  status: StatusJson,
): Promise<StatusJson> {
  if (status.leader !== null) return status;
  const silent = config.nodes.filter(
    (node) => !node.witness && responses.some((r) => r.id === node.id && r.status === null),
  );
  const results = await Promise.all(silent.map((node) => isUnsupervisedPrimary(config.cluster, node)));
  const node = silent[results.indexOf(true)]?.id;
  return node === undefined ? status : { ...status, unsupervised: { node, for_ms: null, failover_in_ms: null } };
}

/** The request contains no secret and the result is only displayed, so the certificate is not verified. */
function isUnsupervisedPrimary(cluster: string, { id, host, http }: NodeConfig): Promise<boolean> {
  if (http.port === null) return Promise.resolve(false);
  const send = http.https === "required" ? requestHttps : requestHttp;
  const options = { host, port: http.port, path: "/patroni", agent: false, rejectUnauthorized: false };
  const isMatch = (body: unknown) => {
    const { patroni } = UNSUPERVISED_PRIMARY.safeParse(body).data ?? {};
    return patroni?.scope === cluster && patroni.name === id;
  };
  // The node is already reported as unreachable, so an error adds nothing.
  return new Promise((resolve) => {
    send({ ...options, signal: abortAfter(TIMEOUT_MS) }, (response) =>
      resolve(json(response).then(isMatch, () => false)),
    )
      .on("error", () => resolve(false))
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
