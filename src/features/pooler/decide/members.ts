/** The members that the sidecars of one cluster report. The agent's configuration may not list all of them yet. */
import type { ClusterConfig } from "../../../config/cluster_config.js";
import type { PeerAddress } from "../../../grpc/route_client.js";

export interface SidecarAddress extends PeerAddress {
  readonly dataDir: string;
}

/** The last report of a configured node. */
export interface MemberReport {
  readonly connected: boolean;
  /** The other members that the node has reached. */
  readonly members: readonly PeerAddress[];
}

/**
 * Only configured nodes are a source, so that the nodes of a cluster that the configuration no longer describes cannot
 * keep each other listed. The reports of disconnected nodes count only while there are no others.
 */
export function reportedMembers(reports: readonly MemberReport[]): readonly PeerAddress[] {
  const withMembers = reports.filter(({ members }) => members.length > 0);
  const current = withMembers.filter(({ connected }) => connected);
  return (current.length > 0 ? current : withMembers).flatMap(({ members }) => members);
}

/** The configured nodes, then the other members. A configured address takes precedence. */
export function sidecarsOf({ nodes }: ClusterConfig, members: readonly PeerAddress[]): readonly SidecarAddress[] {
  const all = new Map(nodes.map(({ id, host, port, data_dir: dataDir }) => [id, { id, host, port, dataDir }]));
  // The directory identifies the user of a sidecar on loopback, which is the same for all nodes of a cluster.
  const dataDir = nodes[0]?.data_dir ?? "";
  for (const member of members) if (!all.has(member.id)) all.set(member.id, { ...member, dataDir });
  return [...all.values()];
}
