import type { ClusterConfig, NodeConfig } from "./cluster_config.js";
import { isOnThisHost } from "./hosts.js";

export interface NodeHints {
  /** `--node` */
  readonly flag?: string | undefined;
  /** `QUORATE_NODE` */
  readonly env?: string | undefined;
  /** Names and addresses of this host. */
  readonly hosts: readonly string[];
}

export type NodeSelection =
  | { readonly kind: "selected"; readonly node: NodeConfig }
  /** Formatted like a configuration error without a location: `path: error; hint`. */
  | { readonly kind: "refused"; readonly message: string };

/** Selects the local node: the specified one, or else the only node whose host is a name or address of this machine. */
export function selectNode(config: ClusterConfig, hints: NodeHints): NodeSelection {
  const ids = config.nodes.map(({ id }) => id).join(", ");
  const requested = hints.flag ?? (hints.env === "" ? undefined : hints.env);
  if (requested !== undefined) {
    const node = config.nodes.find(({ id }) => id === requested);
    if (node !== undefined) return { kind: "selected", node };
    const from = hints.flag !== undefined ? "--node" : "QUORATE_NODE";
    return {
      kind: "refused",
      message: `${from}: node ${JSON.stringify(requested)} is not listed in ${config.file}; use one of ${ids}`,
    };
  }
  const matching = config.nodes.filter(({ host }) => isOnThisHost(host, hints.hosts));
  const [node, another] = matching;
  if (node !== undefined && another === undefined) return { kind: "selected", node };
  if (node === undefined) {
    return {
      kind: "refused",
      message: `--node: no node in ${config.file} matches a name or address of this host; specify one of ${ids}`,
    };
  }
  const several = matching.map(({ id }) => id).join(", ");
  return { kind: "refused", message: `--node: several nodes are on this host (${several}); specify one of them` };
}
