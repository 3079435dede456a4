/**
 * The source of a migration when it is a standalone PostgreSQL server. It has no sidecar, so the target cluster reports
 * whether clients still belong on it and when to pause them.
 */
import type { Route } from "../core/view/route.js";
import { type Heard, leaderAmong, type Place } from "./heard.js";
import { hostsFileText, movedLine } from "./hosts_file.js";

export interface SinglePostgres extends Place {
  /** Whether the last known state is that the databases have been cut over to the cluster. */
  readonly left: boolean;
}

/**
 * The server is modelled as the only node of its own cluster. This ID cannot collide, because node IDs contain no
 * spaces.
 */
export const SINGLE_NODE = "the standalone server";
const FIRST_TERM = 1n;

type Nodes = Readonly<Record<string, Heard>>;

export function withSingle(nodes: Nodes, single: SinglePostgres): { readonly nodes: Nodes; readonly left: boolean } {
  const cluster = Object.entries(nodes).flatMap(([id, node]) => (id === SINGLE_NODE ? [] : [node]));
  // The cluster reports no role before or after the migration. Only its leader's report is current.
  const left = leaderAmong(cluster)?.part?.serves ?? single.left;
  const askedMs = left ? null : (asker(nodes)?.askedMs ?? null);
  const route: Route = {
    state: left ? "closed" : askedMs === null ? "serves" : "leaves",
    term: FIRST_TERM,
    askedMs,
    port: single.port,
  };
  const heard = { host: single.host, side: 0, route, connected: true, answers: null };
  return { nodes: { ...nodes, [SINGLE_NODE]: heard }, left };
}

/** The pause request of a target node, on behalf of the standalone source. */
export function asker(nodes: Nodes): { readonly node: string; readonly askedMs: number } | null {
  for (const [node, { route, connected }] of Object.entries(nodes))
    if (node !== SINGLE_NODE && connected && route?.state === "closed" && route.askedMs !== null)
      return { node, askedMs: route.askedMs };
  return null;
}

/** @param file the include file, as an earlier agent wrote it. */
export function singleAt(place: Place, file: string): SinglePostgres {
  return { ...place, left: hostsFileText(file).split("\n").includes(movedLine(place)) };
}
