/**
 * Computes the route for poolers: the core's decision, overridden while PostgreSQL is unreachable or during a migration
 * cutover.
 */
import { TERM_NONE } from "../core/log/position.js";
import type { MoveNotes } from "../core/messages/postgres_facts.js";
import { whoseClientsRun } from "../core/orders/held_clients.js";
import type { State } from "../core/state/state.js";
import { type Route, routeInMove, routeOf } from "../core/view/route.js";

/** The value that tells the cutover command that it may block writes. */
const HELD = "held";

export class ClientsRoute {
  /**
   * Whether the sidecar has a session on its PostgreSQL server. The core waits for proof that the server has exited,
   * and until then every new client would get an error. Pausing a client unnecessarily costs only a few milliseconds.
   */
  postgresHeard = true;
  private notes: MoveNotes | null = null;
  /** The most recent pause request sent to the poolers. */
  private asked: { readonly wish: string; readonly askedMs: number } | null = null;

  /** @returns the pause status for the command that requested the pause, or null if there is no request. */
  hear(notes: MoveNotes | null, { volatile }: State, nowMs: number): string | null {
    this.notes = notes;
    const wish = notes?.state === "open" || notes?.state === "follows" ? notes.wish : null;
    if (wish === null) this.asked = null;
    else if (this.asked?.wish !== wish) this.asked = { wish, askedMs: nowMs };
    return this.asked === null ? null : (whoseClientsRun(volatile.poolers, this.asked.askedMs, nowMs) ?? HELD);
  }

  route(state: State): Route {
    const route = routeInMove(routeOf(state), this.notes, this.asked?.askedMs ?? null);
    const leadsClients = route.state === "serves" || route.state === "reads";
    return this.postgresHeard || !leadsClients ? route : { ...route, state: "closed", term: TERM_NONE };
  }
}
