/** A forced removal is refused while a primary serves, because nothing would stop that primary afterwards. */

import type { ServingPrimary } from "../../../admin_client/analysis/unsupervised.js";
import { newRefusal } from "../../../admin_client/refusal.js";
import type { StatusResponse } from "../../../admin_client/sidecars/status_query.js";
import { type ClusterConfig, postgresDirOf } from "../../../config/cluster_config.js";
import type { Refusal } from "../../../json_output/operation_schemas.js";
import { inKubernetes } from "../../../platform/deployment.js";
import { checkNamedNodes, joinNames } from "../decide/force_removal.js";

interface Request {
  /** The nodes to remove. Empty with `keep`. */
  readonly nodes: readonly string[];
  readonly keep?: string;
}

export function servingPrimaryRefusal(
  config: ClusterConfig,
  responses: readonly StatusResponse[],
  primary: ServingPrimary,
  { nodes, keep }: Request,
): Refusal {
  const { node } = primary;
  const reason = `the primary on ${node} is still running: ${describeEvidence(primary)}`;
  if (keep === node) return newRefusal("not_gone", reason, "no recovery is needed; check quorate status");
  if (keep !== undefined || nodes.includes(node) || primary.evidence !== "status")
    return newRefusal("not_gone", reason, stopPrimaryHint(config, node));
  const names = joinNames(nodes);
  return (
    checkNamedNodes(responses, nodes, []) ??
    newRefusal(
      "not_needed",
      `forced removal of ${names} is not needed: the primary on ${node} has a quorum`,
      `start the sidecars that are down, or remove lost nodes with quorate remove. If commits hang, power off ${names}, then retry`,
    )
  );
}

function describeEvidence({ evidence, reporter }: ServingPrimary): string {
  switch (evidence) {
    case "status":
      return `${reporter} reports that it accepts writes`;
    case "replication":
      return `${reporter} receives its WAL`;
    case "health_check":
      return "it passes the health check /primary";
    case "login":
      return `${reporter} has logged in to it`;
  }
}

/** For a primary whose sidecar may be dead, or only unreachable. */
function stopPrimaryHint(config: ClusterConfig, id: string): string {
  const node = config.nodes.find((each) => each.id === id);
  const directory = node === undefined ? "PGDATA" : postgresDirOf(node);
  return (
    `to keep that primary, start the sidecar of ${id} or restore the connection to it. To discard it, power off its ` +
    `host, or stop its ${inKubernetes() ? "pod" : "service"}. If PostgreSQL still runs, stop it with ` +
    `pg_ctl stop -m immediate -D ${directory}`
  );
}
