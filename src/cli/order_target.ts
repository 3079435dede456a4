import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import type { TlsMaterial } from "../tls/material.js";
import type { OrderTo } from "../transport/order_client.js";

/** How to reach the sidecar that receives a request, and when to consider it unreachable. */
export function orderTo(
  { cluster, timings }: ClusterConfig,
  { id, host, port, data_dir: dataDir }: NodeConfig,
  tls: TlsMaterial | null,
): Omit<OrderTo, "deadlineMs"> {
  return { id, host, port, dataDir, cluster, tls, detectMs: timings.detect_ms };
}
