import type { ServingPrimary } from "../../../admin_client/analysis/unsupervised.js";
import type { StatusResponse } from "../../../admin_client/sidecars/status_query.js";
import type { StatusJson } from "../../../json_output/schemas.js";

/** A leader that has lost its quorum does not count: it is the reason for many forced removals. */
export function primaryInStatuses(responses: readonly StatusResponse[]): ServingPrimary | null {
  const found = responses.flatMap(({ id, status }): ServingPrimary[] => {
    if (status?.unsupervised !== undefined)
      return [{ node: status.unsupervised.node, evidence: "replication", reporter: id }];
    if (status?.leader == null || !acceptsWrites(status)) return [];
    // A follower's report of a leader that responds itself may be outdated.
    const isOutdated =
      id !== status.leader && responses.some((each) => each.id === status.leader && each.status !== null);
    return isOutdated ? [] : [{ node: status.leader, evidence: "status", reporter: id }];
  });
  return found[0] ?? null;
}

function acceptsWrites({ leader, established, blocked, rejects_clients, nodes }: StatusJson): boolean {
  const isReachable = nodes.some(({ id, reachable }) => id === leader && reachable);
  return isReachable && established && blocked === null && rejects_clients !== true;
}
