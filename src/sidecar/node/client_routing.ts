/**
 * Computes the route for poolers: the core's decision, overridden while PostgreSQL is unreachable or during a migration
 * cutover.
 */

import { wasEstablished } from "../../core/detector/contact.js";
import { lookUp } from "../../core/lookup.js";
import type { MigrationStatus } from "../../core/messages/postgres_facts.js";
import { describeUnpausedClients } from "../../core/operations/pooler_pause.js";
import type { State } from "../../core/state/state.js";
import { ownRemoval } from "../../core/view/forks.js";
import { type Route, routeDuringMigration, routeOf, type UnsupervisedRoute } from "../../core/view/route.js";
import { unsupervisedLeader } from "../../core/view/unsupervised.js";
import { TERM_NONE } from "../../core/wal/position.js";
import { ReadRoute } from "./read_route.js";
import { StandbyLag } from "./standby_lag.js";

/** The value that notifies the cutover command that it may block writes. */
const HELD = "held";

/** The configured PostgreSQL port of a peer, for one that has sent this sidecar no status. */
type PortOf = (id: string) => number | undefined;

export class ClientRouting {
  /**
   * Whether the sidecar has a session on its PostgreSQL server. The core waits for proof that the server has exited,
   * and until then every new client would get an error. Pausing a client unnecessarily costs only a few milliseconds.
   */
  postgresReachable = true;
  readonly lag = new StandbyLag();
  private readonly reads = new ReadRoute(this.lag);
  private migration: MigrationStatus | null = null;
  /** The most recent pause request sent to the poolers. */
  private pauseRequest: { readonly wish: string; readonly requestedMs: number } | null = null;

  /** @returns the pause status for the command that requested the pause, or null if there is no request. */
  updateMigration(migration: MigrationStatus | null, { volatile }: State, nowMs: number): string | null {
    this.migration = migration;
    const wish = migration?.state === "open" || migration?.state === "follows" ? migration.wish : null;
    if (wish === null) this.pauseRequest = null;
    else if (this.pauseRequest?.wish !== wish) this.pauseRequest = { wish, requestedMs: nowMs };
    return this.pauseRequest === null
      ? null
      : (describeUnpausedClients(volatile.poolers, this.pauseRequest.requestedMs, nowMs) ?? HELD);
  }

  route(state: State, portOf: PortOf = () => undefined): Route {
    const own = this.ownRoute(state);
    const unsupervised = this.unsupervisedRoute(state, portOf);
    return unsupervised === null ? own : { ...own, unsupervised };
  }

  private unsupervisedRoute(state: State, portOf: PortOf): UnsupervisedRoute | null {
    const { following } = state.volatile;
    if (following === null || unsupervisedLeader(state) === null || !wasEstablished(state, following)) return null;
    // In any other state of a migration, this cluster accepts no writes.
    if (this.migration !== null && !["open", "ended"].includes(this.migration.state)) return null;
    const { leader: node, term } = following;
    const port = lookUp(state.volatile.peers, node)?.status?.facts.postgresPort ?? portOf(node);
    return port === undefined ? null : { node, term, port, forceRemoved: ownRemoval(state)?.removed.length ?? 0 };
  }

  private ownRoute(state: State): Route {
    const decided = this.reads.adjust(routeOf(state), state);
    const own = routeDuringMigration(decided, this.migration, this.pauseRequest?.requestedMs ?? null);
    const route = own.state === "closed" ? own : { ...own, forceRemoved: ownRemoval(state)?.removed.length ?? 0 };
    const routesClients = route.state === "serves" || route.state === "reads";
    return this.postgresReachable || !routesClients ? route : { ...route, state: "closed", term: TERM_NONE };
  }
}
