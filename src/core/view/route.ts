import type { Term } from "../log/position.js";
import { TERM_NONE } from "../log/position.js";
import type { MoveNotes } from "../messages/postgres_facts.js";
import { keepsReadersAway, memberOf } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { refusesConnections } from "./health.js";
import { rulesKnown } from "./membership.js";
import { isHandingOver } from "./office.js";

/** What a pooler has to know of a node: whether clients may go there. */
export interface Route {
  /**
   * *Serves*: an established leader whose door is open. *Leaves*: it is about to shut its door, or has shut it, for another
   * leader; without a term it is a follower that is about to stop its Postgres. *Reads*: a follower that streams, its door
   * open. *Closed*: everything else.
   */
  readonly state: "serves" | "leaves" | "reads" | "closed";
  /** Under which it leads or follows; else 0. A leader that is *closed* for a move tells it too. */
  readonly term: Term;
  /**
   * With `leaves`: the poolers are to hold their clients, or to lead the readers of a follower elsewhere, and to answer with this
   * number. With `closed`: they are to hold those of the single Postgres whose databases move to this cluster. Null: no answer is
   * awaited.
   */
  readonly askedMs: number | null;
  /** Of its Postgres. */
  readonly port: number;
  /** Absent: no move concerns this cluster. */
  readonly part?: MovePart | undefined;
}

/** The part of a cluster in a `quorate move`: docs/operations/major-upgrade.md#how-the-cutover-works */
export interface MovePart {
  /** False: clients belong to the other cluster. */
  readonly serves: boolean;
  /** How often the two have changed their parts. */
  readonly turn: number;
}

export function routeOf(state: State): Route {
  const { leading, leaderTransfer, following, postgres, restart } = state.volatile;
  const port = state.config.postgresPort;
  const closed: Route = { state: "closed", term: TERM_NONE, askedMs: null, port };
  const open = postgres.door === "open" && !refusesConnections(state);
  if (leading?.stage !== "established") {
    if (restart?.stage === "due" && restart.asked !== undefined)
      return { ...closed, state: "leaves", askedMs: restart.asked.atMs };
    const reads = open && leading === null && following !== null && postgres.streaming && takesReaders(state);
    return reads ? { state: "reads", term: following.term, askedMs: null, port } : closed;
  }
  const { term } = leading;
  const asked =
    leaderTransfer?.stage === "waiting" && leaderTransfer.term === term ? leaderTransfer.askedMs : undefined;
  if (asked !== undefined) return { state: "leaves", term, askedMs: asked, port };
  if (isHandingOver(state)) return { state: "leaves", term, askedMs: null, port };
  return open ? { state: "serves", term, askedMs: null, port } : closed;
}

/** Whether this is a follower that waits until no client of a pooler reads there any more. */
export function isFollowerLeaving({ state, term }: Route): boolean {
  return state === "leaves" && term === TERM_NONE;
}

/**
 * A leader whose databases are on the other side takes no clients, and one that is about to leave has them held.
 * @param askedMs names the question whether they are.
 */
export function routeInMove(route: Route, notes: MoveNotes | null, askedMs: number | null): Route {
  if (notes === null || isFollowerLeaving(route)) return route;
  const { state, turn } = notes;
  const { term, port } = route;
  if (state === "follows" || state === "left") {
    // A single Postgres has no sidecar that could ask.
    const asks = route.state === "serves" ? askedMs : null;
    const leads = route.state === "serves" || route.state === "leaves";
    return { state: "closed", term: leads ? term : TERM_NONE, askedMs: asks, port, part: { serves: false, turn } };
  }
  const part = { serves: true, turn };
  const leaves = route.state === "serves" && (state === "shut" || askedMs !== null);
  return leaves ? { state: "leaves", term, askedMs, port, part } : { ...route, part };
}

function takesReaders(state: State): boolean {
  const { self, initial } = state.config;
  return !isMaintained(state) && !keepsReadersAway(initial.nodes.find(({ id }) => id === self)?.labels);
}

/** The configuration lets this node lead, and the rules do not for now: `quorate maintenance`. */
function isMaintained(state: State): boolean {
  const { self, initial } = state.config;
  const rules = rulesKnown(state);
  const member = rules === undefined ? undefined : memberOf(rules.newest, self);
  return member?.eligible === false && initial.nodes.find(({ id }) => id === self)?.lead !== false;
}
