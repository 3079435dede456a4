/**
 * The old side of a move that is a single Postgres. No sidecar tells of it. So the cluster to which its databases move tells whether
 * clients still belong there, and when they are to be held.
 */
import type { Route } from "../core/view/route.js";
import { type Heard, leaderAmong, type Place } from "./heard.js";
import { hostsFileText, movedLine } from "./hosts_file.js";

export interface SinglePostgres extends Place {
  /** The databases are in the cluster, as far as is known. */
  readonly left: boolean;
}

/** As a node of its own cluster. Ids of nodes have no spaces. */
export const SINGLE_NODE = "the single Postgres";
const FIRST_TERM = 1n;

type Nodes = Readonly<Record<string, Heard>>;

export function withSingle(nodes: Nodes, single: SinglePostgres): { readonly nodes: Nodes; readonly left: boolean } {
  const cluster = Object.entries(nodes).flatMap(([id, node]) => (id === SINGLE_NODE ? [] : [node]));
  // Before the move, and after its end, the cluster tells of none. Only its leader knows at once how the move stands.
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

/** The node of the cluster that wants the clients of the other side to be held. */
export function asker(nodes: Nodes): { readonly node: string; readonly askedMs: number } | null {
  for (const [node, { route, connected }] of Object.entries(nodes))
    if (node !== SINGLE_NODE && connected && route?.state === "closed" && route.askedMs !== null)
      return { node, askedMs: route.askedMs };
  return null;
}

/** @param file of PgBouncer, which an earlier agent has written. */
export function singleAt(place: Place, file: string): SinglePostgres {
  return { ...place, left: hostsFileText(file).split("\n").includes(movedLine(place)) };
}
