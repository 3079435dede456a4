import type { SnapshotOptions } from "../api/status_snapshot.js";
import type { ClusterConfig } from "../config/cluster_config.js";

export function snapshotOptions(config: ClusterConfig): SnapshotOptions {
  return {
    cluster: config.cluster,
    superuser: config.nodes[0]?.postgres.superuser.user ?? "postgres",
    places: config.nodes.map((n) => ({
      id: n.id,
      host: n.host,
      postgresPort: n.postgres.port,
      labels: n.labels,
      dataDir: n.data_dir,
    })),
  };
}
