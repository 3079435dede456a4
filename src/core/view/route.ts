import type { MigrationStatus } from "../messages/postgres_facts.js";
import { isUnfitForReads } from "../messages/takeover.js";
import { hasOwnEligibility } from "../ruleset/home.js";
import { hasNoLoadBalanceLabel, memberOf, type NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { Term } from "../wal/position.js";
import { TERM_NONE } from "../wal/position.js";
import { applyDelayMsOf } from "./apply_delay.js";
import { refusesConnections } from "./health.js";
import { isSuspended, isSwitchingOver } from "./leadership.js";
import { newestTrustedRulesets } from "./membership.js";
import { takeoverOf } from "./takeover.js";

/** The state that a pooler needs in order to route clients to a node. */
export interface Route {
  /**
   * - `serves`: an established leader that accepts clients.
   * - `leaves`: a leader that is about to reject clients, or already does, for a switchover or a restart. Without a term, a follower
   *   that is about to stop PostgreSQL.
   * - `reads`: a streaming follower that accepts clients. The sidecar also considers its lag.
   * - `closed`: any other state.
   */
  readonly state: "serves" | "leaves" | "reads" | "closed";
  /**
   * The term in which the node leads or follows; otherwise 0. Also set on a leader that is `closed` because of a
   * migration or a suspension.
   */
  readonly term: Term;
  /**
   * The request number that poolers echo in their response; null if no response is expected. With `leaves`, it asks
   * them to pause their clients, or to route a follower's readers elsewhere. With `closed`, it asks them to pause the
   * clients of the standalone server that is being migrated to this cluster.
   */
  readonly askedMs: number | null;
  /** The PostgreSQL port. */
  readonly port: number;
  /** Absent unless this cluster is part of a migration. */
  readonly part?: MigrationRouting | undefined;
  /** How many nodes were ever force-removed. A leader that reports fewer has been replaced, whatever its term. */
  readonly forceRemoved?: number | undefined;
  /** With `closed`: the leader of `term` is suspended. It may serve again, and should be notified of a successor. */
  readonly suspended?: boolean | undefined;
  /** From a follower whose leader has no sidecar that could send its own route. */
  readonly unsupervised?: UnsupervisedRoute | undefined;
}

/** An established leader whose WAL is arriving. */
export interface UnsupervisedRoute extends Pick<Route, "term" | "port" | "forceRemoved"> {
  readonly node: NodeId;
}

/** A cluster's role in an online migration: docs/operations/online-migration.md#how-the-cutover-works */
export interface MigrationRouting {
  /** If false, clients must use the other cluster. */
  readonly serves: boolean;
  /** The number of cutovers so far. */
  readonly turn: number;
}

export function routeOf(state: State): Route {
  const { leading, leaderTransfer, following, postgres, restart } = state.volatile;
  const port = state.config.postgresPort;
  const closed: Route = { state: "closed", term: TERM_NONE, askedMs: null, port };
  if (leading?.stage !== "established") {
    if (restart?.stage === "due" && restart.rerouteRequest !== undefined)
      return { ...closed, state: "leaves", askedMs: restart.rerouteRequest.atMs };
    const reads = following !== null && postgres.streaming && mayServeReaders(state);
    return reads ? { state: "reads", term: following.term, askedMs: null, port } : closed;
  }
  const { term } = leading;
  if (isSuspended(state)) return { ...closed, term, suspended: true };
  const requestedMs =
    leaderTransfer?.stage === "waiting" && leaderTransfer.term === term ? leaderTransfer.pauseRequestedMs : undefined;
  if (restart?.stage === "due" && restart.led === term && restart.rerouteRequest !== undefined)
    return { state: "leaves", term, askedMs: restart.rerouteRequest.atMs, port };
  if (requestedMs !== undefined) return { state: "leaves", term, askedMs: requestedMs, port };
  if (isSwitchingOver(state)) return { state: "leaves", term, askedMs: null, port };
  return acceptsClients(state) ? { state: "serves", term, askedMs: null, port } : closed;
}

/** Whether this is a follower that is waiting for pooler clients to finish reading from it. */
export function isFollowerLeaving({ state, term }: Route): boolean {
  return state === "leaves" && term === TERM_NONE;
}

/**
 * Adjusts a route during a migration. A leader whose databases are served by the other cluster accepts no clients, and
 * one that is about to cut over has its clients paused.
 * @param askedMs identifies the pause request.
 */
export function routeDuringMigration(route: Route, migration: MigrationStatus | null, askedMs: number | null): Route {
  if (migration === null || isFollowerLeaving(route)) return route;
  const { state, turn } = migration;
  const { term, port } = route;
  if (state === "follows" || state === "left") {
    // A standalone source has no sidecar that could request the pause.
    const pauseRequest = route.state === "serves" ? askedMs : null;
    const leads = route.state === "serves" || route.state === "leaves";
    return {
      state: "closed",
      term: leads ? term : TERM_NONE,
      askedMs: pauseRequest,
      port,
      part: { serves: false, turn },
    };
  }
  const part = { serves: true, turn };
  const leaves = route.state === "serves" && (state === "shut" || askedMs !== null);
  return leaves ? { state: "leaves", term, askedMs, port, part } : { ...route, part };
}

function acceptsClients(state: State): boolean {
  return state.volatile.postgres.clientAccess === "open" && !refusesConnections(state);
}

/** Whether this node is a standby that is meant for readers, regardless of its replication. */
export function mayServeReaders(state: State): boolean {
  const { self, initial } = state.config;
  const { leading, postgres } = state.volatile;
  if (leading !== null || postgres.process !== "running" || !acceptsClients(state)) return false;
  if (applyDelayMsOf(state) > 0 || isUnfitForReads(takeoverOf(state, self))) return false;
  return !isInMaintenance(state) && !hasNoLoadBalanceLabel(initial.nodes.find(({ id }) => id === self)?.labels);
}

/** Whether the node is configured as eligible but is currently ineligible in the ruleset (`quorate maintenance`). */
function isInMaintenance(state: State): boolean {
  const { self, initial } = state.config;
  const rules = newestTrustedRulesets(state);
  const member = rules === undefined ? undefined : memberOf(rules.newest, self);
  return (
    member !== undefined && !hasOwnEligibility(member) && initial.nodes.find(({ id }) => id === self)?.lead !== false
  );
}
