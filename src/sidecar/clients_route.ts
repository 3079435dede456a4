/** Where poolers lead clients: what the core decides, until Postgres is heard no more, or databases move to another cluster. */
import { TERM_NONE } from "../core/log/position.js";
import type { MoveNotes } from "../core/messages/postgres_facts.js";
import { whoseClientsRun } from "../core/orders/held_clients.js";
import type { State } from "../core/state/state.js";
import { type Route, routeInMove, routeOf } from "../core/view/route.js";

/** What the command reads once it may shut the door: src/move/hold_clients.ts */
const HELD = "held";

export class ClientsRoute {
  /**
   * Whether the sidecar has a session on its Postgres. The core waits for a proof that Postgres is gone; until then each client that
   * begins would get an error, and one that is held in vain waits for some milliseconds.
   */
  postgresHeard = true;
  private notes: MoveNotes | null = null;
  /** The wish that poolers were asked to fulfil last. */
  private asked: { readonly wish: string; readonly askedMs: number } | null = null;

  /** @returns whether the clients are held, for the command that wants it; null: none does. */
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
