/**
 * The source of a migration when it is a standalone PostgreSQL server. It has no sidecar, so the target cluster reports
 * whether clients still belong on it and when to pause them.
 */
import type { Route } from "../../../core/view/route.js";
import { type HostPort, leaderRoute, type NodeView } from "./node_view.js";

export interface StandaloneSource extends HostPort {
  /** Whether the last known state is that the databases have been cut over to the cluster. */
  readonly isCutOver: boolean;
}

/**
 * The server is modelled as the only node of its own cluster. This ID cannot collide, because node IDs contain no
 * spaces.
 */
export const STANDALONE_NODE = "the standalone server";
const FIRST_TERM = 1n;

type Nodes = Readonly<Record<string, NodeView>>;

export function withStandaloneNode(
  nodes: Nodes,
  standalone: StandaloneSource,
): { readonly nodes: Nodes; readonly isCutOver: boolean } {
  const cluster = Object.entries(nodes).flatMap(([id, node]) => (id === STANDALONE_NODE ? [] : [node]));
  // The cluster reports no role before or after the migration. Only its leader's report is current.
  const isCutOver = leaderRoute(cluster)?.part?.serves ?? standalone.isCutOver;
  const askedMs = isCutOver ? null : (standalonePauseRequest(nodes)?.askedMs ?? null);
  const route: Route = {
    state: isCutOver ? "closed" : askedMs === null ? "serves" : "leaves",
    term: FIRST_TERM,
    askedMs,
    port: standalone.port,
  };
  const view = { host: standalone.host, clusterIndex: 0, route, connected: true, postgresReachable: null };
  return { nodes: { ...nodes, [STANDALONE_NODE]: view }, isCutOver };
}

/** The pause request of a target node, on behalf of the standalone source. */
export function standalonePauseRequest(nodes: Nodes): { readonly node: string; readonly askedMs: number } | null {
  for (const [node, { route, connected }] of Object.entries(nodes))
    if (node !== STANDALONE_NODE && connected && route?.state === "closed" && route.askedMs !== null)
      return { node, askedMs: route.askedMs };
  return null;
}
