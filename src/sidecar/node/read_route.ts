/** Decides whether poolers may route readers to this standby: docs/connecting/standby-reads.md#lag-limits */

import type { State } from "../../core/state/state.js";
import { mayServeReaders, type Route } from "../../core/view/route.js";
import { TERM_NONE } from "../../core/wal/position.js";
import { lagGraceMs, type StandbyLag } from "./standby_lag.js";

const LAG_MAX_BYTES = 16 * 2 ** 20;

export class ReadRoute {
  private lastStreaming: { readonly route: Route; readonly atMs: number } | null = null;
  private isLagging = false;

  constructor(private readonly lag: StandbyLag) {}

  /**
   * Closes the route of a standby whose lag is high or unknown. Keeps it while an election interrupts replication,
   * because a pooler disconnects the transactions that are outside its route when the leader changes.
   */
  adjust(route: Route, state: State): Route {
    const { nowMs } = state.volatile;
    const lagBytes = this.lag.measure(state);
    // Each change of the route reloads PgBouncer, so a standby returns only at half of the limit.
    if (lagBytes !== null) this.isLagging = lagBytes > (this.isLagging ? LAG_MAX_BYTES / 2 : LAG_MAX_BYTES);
    if (route.state === "reads") this.lastStreaming = { route, atMs: nowMs };
    else if (route.state !== "closed" || !mayServeReaders(state)) this.lastStreaming = null;
    const last = this.lastStreaming;
    if (last === null || nowMs - last.atMs >= lagGraceMs(state)) return route;
    return lagBytes === null || this.isLagging ? { ...route, state: "closed", term: TERM_NONE } : last.route;
  }
}
