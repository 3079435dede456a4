import type { ClusterConfig, KubernetesConfig, NodeConfig } from "../../../config/cluster_config.js";
import type { Logger } from "../../../platform/telemetry/log.js";
import type { KubernetesApi } from "../api.js";

export type Role = "primary" | "replica" | "witness" | "none";

/** What the adapter needs to know about the local node. */
export interface NodeState {
  /** Null while a restarted sidecar confirms the role of the running server. Nothing is published then. */
  readonly role: Role | null;
  /** The term that a primary leads; otherwise the highest term that the node has promised. */
  readonly term: bigint;
  readonly systemIdentifier: string | null;
  /** The node has the PostgreSQL data of a cluster whose bootstrap is complete. */
  readonly isBootstrapped: boolean;
  /** The node has never had data nor observed a cluster, so only the bootstrap record can prevent a bootstrap. */
  readonly isNew: boolean;
  /** Every configured data node is reachable, and none has data. */
  readonly areAllEmpty: boolean;
  /** The configured nodes whose sidecars send no heartbeats. */
  readonly unreachable?: readonly string[];
  /** The major version of the node's data, followed by the target of an upgrade in progress. */
  readonly postgresMajors?: readonly number[];
}

export interface AdapterContext {
  readonly api: KubernetesApi;
  readonly objects: KubernetesConfig;
  readonly config: Pick<ClusterConfig, "nodes" | "founded"> & {
    readonly timings: Pick<ClusterConfig["timings"], "detect_ms">;
  };
  /** Its name is that of the pod. */
  readonly node: NodeConfig;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
}
