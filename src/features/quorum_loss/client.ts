/** Collects the evidence of a primary that still serves: design/membership.md#force-removing-lost-nodes */

import { checkPrimary, type ServingPrimary } from "../../admin_client/analysis/unsupervised.js";
import type { Cluster } from "../../admin_client/context.js";
import { callJsonRpc } from "../../admin_client/sidecars/json_request.js";
import { fetchNodeStatus, type StatusResponse } from "../../admin_client/sidecars/status_query.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { abortAfter } from "../../platform/polling.js";
import { primaryInStatuses } from "./decide/serving_primary.js";
import { LAST_COPY_RPC } from "./schema/last_copy.js";

/** No longer than the status of a lost host takes to fail. */
const PROBE_MS = 3_000;

export interface Survey {
  readonly responses: readonly StatusResponse[];
  readonly primary: ServingPrimary | null;
}

/** Fetches all statuses. The probes run meanwhile, so that a lost host delays the command only once. */
export async function surveyNodes(cluster: Cluster): Promise<Survey> {
  const { config, tls } = cluster;
  const finished = new AbortController();
  const surveys = config.nodes.map((node) => {
    const response = fetchNodeStatus(config, node, tls);
    const check = checkPrimary(config.cluster, node, abortAfter(PROBE_MS, finished.signal));
    const evidence = response.then(async ({ status }): Promise<ServingPrimary | null> => {
      if (status !== null) return askForPrimary(cluster, node, finished.signal);
      return (await check) === null ? null : { node: node.id, evidence: "health_check", reporter: node.id };
    });
    return { response, evidence };
  });
  try {
    const responses = await Promise.all(surveys.map(({ response }) => response));
    const reported = primaryInStatuses(responses);
    const isSilent = (node: string) => responses.some(({ id, status }) => id === node && status === null);
    if (reported !== null || !responses.some(({ id }) => isSilent(id))) return { responses, primary: reported };
    const found = (await Promise.all(surveys.map(({ evidence }) => evidence))).flatMap((each) =>
      each !== null && isSilent(each.node) ? [each] : [],
    );
    return { responses, primary: found.find(({ evidence }) => evidence === "health_check") ?? found[0] ?? null };
  } finally {
    finished.abort();
  }
}

/** A failed request, like a failed login, is no evidence. */
async function askForPrimary(cluster: Cluster, node: NodeConfig, signal: AbortSignal): Promise<ServingPrimary | null> {
  const reply = await callJsonRpc(cluster, node, LAST_COPY_RPC, { kind: "find_primaries" }, PROBE_MS, signal);
  const [primary] = reply.ok && reply.result?.kind === "primaries" ? reply.result.nodes : [];
  return primary === undefined ? null : { node: primary, evidence: "login", reporter: node.id };
}
