import {
  type ClientTls,
  type ClusterAddresses,
  type LocalStatus,
  pollClusterStatus,
} from "../../../src/local_cluster/cluster_status.js";

/** Returns the most up-to-date status among all sidecars, or null if none responds. */
export function fetchClusterStatus(plan: ClusterAddresses, tls: ClientTls = null): Promise<LocalStatus | null> {
  return pollClusterStatus(plan, tls, (fetch) => fetch());
}
