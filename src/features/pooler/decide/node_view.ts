import type { MigrationRouting, Route } from "../../../core/view/route.js";

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

export type TermReport = Pick<Route, "term" | "forceRemoved">;

/** The agent's view of one node. */
export interface NodeView {
  readonly host: string;
  /** The node's cluster in a migration: 0 for the source, 1 for the target. */
  readonly clusterIndex: number;
  /** The last route received from the node, or null if there is none yet. */
  readonly route: Route | null;
  /** From the last route in which the node led or followed. */
  readonly lastTerm?: TermReport | null;
  /** Whether the agent is currently connected to the node's sidecar. */
  readonly connected: boolean;
  /**
   * Whether its PostgreSQL accepts connections. Probed only while the leader's sidecar is unreachable. Null: unknown.
   */
  readonly postgresReachable: boolean | null;
}

/** The route reported by a cluster's leader, or null if no leader is connected. */
export function leaderRoute(nodes: readonly NodeView[]): Route | null {
  let leader: Route | null = null;
  for (const { route, connected } of nodes)
    if (connected && route !== null && route.state !== "reads" && route.term > (leader?.term ?? 0n)) leader = route;
  return leader;
}

/**
 * A cluster's role in a migration, or null if none is known. The leader reports a change immediately, and other nodes
 * up to a few seconds later. The last report of a disconnected node may describe a migration that ended long ago.
 */
export function migrationRoleOf(nodes: readonly NodeView[]): MigrationRouting | null {
  const leader = leaderRoute(nodes);
  if (leader?.part !== undefined) return leader.part;
  let newest: MigrationRouting | null = null;
  // A leader's sidecar reports no role just after it starts, so fall back to the other nodes.
  for (const { route, connected } of nodes)
    if (route?.part !== undefined && (connected || leader === null) && route.part.turn > (newest?.turn ?? -1))
      newest = route.part;
  return newest;
}
