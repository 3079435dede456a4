/**
 * Decides where one PgBouncer routes its clients and when they are paused. A pure function of the nodes' reports and
 * the time.
 *
 * Clients are paused from the moment their leader is about to step down, or has failed, until a leader with a higher
 * term accepts clients. No pause is longer than `holdMs`.
 */
import { lookUp } from "../core/look_up.js";
import type { MovePart, Route } from "../core/view/route.js";
import { type Heard, type Place, partOf } from "./heard.js";
import { asker, SINGLE_NODE, type SinglePostgres, withSingle } from "./single_postgres.js";

export interface Leader extends Place {
  readonly node: string;
  readonly term: bigint;
}

export interface Holder {
  readonly nodes: Readonly<Record<string, Heard>>;
  /** The leader that clients are routed to; null until one is known. */
  readonly leader: Leader | null;
  /** When the pause began; null if clients are not paused. */
  readonly heldMs: number | null;
  /** The pause reached its time limit. Clients get PgBouncer's errors until another leader accepts clients. */
  readonly gaveUp: boolean;
  /** The standalone source of a migration to this cluster, if any. */
  readonly single: SinglePostgres | null;
}

/** The role of a cluster that is not part of a migration. */
const NO_PART: MovePart = { serves: true, turn: -1 };

type Hosts = Readonly<Record<string, { readonly host: string; readonly side?: number }>>;

export function freshHolder(nodes: Hosts, single: SinglePostgres | null = null): Holder {
  return withNodes({ nodes: {}, leader: null, heldMs: null, gaveUp: false, single }, nodes);
}

/** Replaces the set of nodes after a configuration change, keeping the state of those that remain. */
export function withNodes(holder: Holder, nodes: Hosts): Holder {
  const unheard = { route: null, connected: false, answers: null };
  const known = Object.entries(nodes).map(([id, { host, side = 0 }]) => {
    const before = lookUp(holder.nodes, id);
    return [id, before?.host === host ? before : { host, side, ...unheard }] as const;
  });
  // As at startup, the route is left unchanged until a leader is known.
  const { leader } = holder;
  const stays = leader !== null && (leader.node === SINGLE_NODE || Object.hasOwn(nodes, leader.node));
  return withOldSide({ ...holder, nodes: Object.fromEntries(known), leader: stays ? leader : null });
}

function withOldSide(holder: Holder): Holder {
  if (holder.single === null) return holder;
  const { nodes, left } = withSingle(holder.nodes, holder.single);
  return { ...holder, nodes, single: { ...holder.single, left } };
}

export type News =
  | { readonly kind: "route"; readonly node: string; readonly route: Route }
  | { readonly kind: "lost"; readonly node: string }
  /** The result of probing PostgreSQL on a node whose sidecar is unreachable. */
  | { readonly kind: "tried"; readonly node: string; readonly answers: boolean }
  | { readonly kind: "time" };

export function hear(before: Holder, news: News, nowMs: number, holdMs: number): Holder {
  return judge(withOldSide(taken(before, news)), nowMs, holdMs);
}

function taken(holder: Holder, news: News): Holder {
  if (news.kind === "time") return holder;
  const known = lookUp(holder.nodes, news.node);
  if (known === undefined) return holder;
  const change: Partial<Heard> =
    news.kind === "route"
      ? { route: news.route, connected: true, answers: null }
      : news.kind === "lost"
        ? { connected: false }
        : { answers: known.connected ? null : news.answers };
  return { ...holder, nodes: { ...holder.nodes, [news.node]: { ...known, ...change } } };
}

function judge(holder: Holder, nowMs: number, holdMs: number): Holder {
  const { leader, heldMs, gaveUp } = holder;
  const next = newestLeader(holder);
  const follows =
    next !== null &&
    (leader === null ||
      next.term > leader.term ||
      sideOf(holder, next) !== sideOf(holder, leader) ||
      isOfEarlierCluster(holder, leader));
  if (follows) return { ...holder, leader: next, heldMs: null, gaveUp: false };
  // Until a leader is known, PgBouncer keeps its existing configuration.
  if (leader === null || servesStill(holder, leader)) return { ...holder, heldMs: null, gaveUp: false };
  if (gaveUp) return holder;
  if (heldMs === null) return { ...holder, heldMs: nowMs };
  return nowMs - heldMs < holdMs ? holder : { ...holder, heldMs: null, gaveUp: true };
}

/** The serving node with the highest term. A former leader may not have detected yet that it was replaced. */
function newestLeader(holder: Holder): Leader | null {
  const serving = servingSide(holder);
  let newest: Leader | null = null;
  for (const [node, { host, side, route, connected }] of Object.entries(holder.nodes))
    if (side === serving && connected && route?.state === "serves" && (newest === null || route.term > newest.term))
      newest = { node, host, port: route.port, term: route.term };
  return newest;
}

/**
 * The index of the cluster that serves the databases, or null during a cutover. Terms of different clusters are not
 * comparable, so the clusters' migration roles decide. A cluster that reports a role takes precedence over one that
 * reports none. On a tie the source wins, because the target may still be empty.
 */
function servingSide({ nodes, single }: Holder): number | null {
  if (single !== null) return single.left ? 1 : 0;
  const all = Object.values(nodes);
  const parts = [...new Set(all.map(({ side }) => side))].map(
    (side) => [side, partOf(all.filter((node) => node.side === side)) ?? NO_PART] as const,
  );
  const serving = parts.filter(([, { serves }]) => serves);
  serving.sort(([a, one], [b, other]) => other.turn - one.turn || a - b);
  return serving[0]?.[0] ?? null;
}

const sideOf = ({ nodes }: Holder, { node }: Leader): number => lookUp(nodes, node)?.side ?? 0;

/**
 * Terms decrease only when a cluster is bootstrapped again, which shows as a lower term on the previous leader's node.
 * If that node is down, the pause has expired by now, so no node of the old cluster can still consider itself leader.
 */
function isOfEarlierCluster({ nodes, gaveUp }: Holder, { node, term }: Leader): boolean {
  const { route, connected } = lookUp(nodes, node) ?? { route: null, connected: false };
  return gaveUp || (connected && route !== null && route.state !== "closed" && route.term < term);
}

/** A restarting sidecar is briefly unreachable while its PostgreSQL keeps running. */
function servesStill({ nodes }: Holder, { node, term }: Leader): boolean {
  const { route, connected, answers } = lookUp(nodes, node) ?? { route: null, connected: false, answers: null };
  return route?.state === "serves" && route.term === term && (connected || answers !== false);
}

export interface Question {
  readonly node: string;
  readonly askedMs: number;
  /** The request concerns the clients of a standalone server that this PgBouncer does not route to. */
  readonly ofOthers?: true;
}

/** The pending request to pause clients, which usually comes from the leader. Null if there is none. */
export function askedBy({ leader, nodes, single }: Holder): Question | null {
  const ofSingle = asker(nodes);
  // Without a response, the cutover would time out and wrongly blame the transactions of these clients.
  if (ofSingle !== null && single === null) return { ...ofSingle, ofOthers: true };
  if (leader?.node === SINGLE_NODE) return ofSingle;
  const heard = leader === null ? undefined : lookUp(nodes, leader.node);
  const askedMs = heard?.connected === true ? (heard.route?.askedMs ?? null) : null;
  return leader === null || askedMs === null ? null : { node: leader.node, askedMs };
}

/** Nodes whose PostgreSQL must be probed to decide whether clients can continue. */
export function toTry({ leader, nodes }: Holder): readonly (Place & { readonly node: string })[] {
  if (leader === null || lookUp(nodes, leader.node)?.connected !== false) return [];
  return [{ node: leader.node, host: leader.host, port: leader.port }];
}
