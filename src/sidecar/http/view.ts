/**
 * The snapshot of the core's state from which HTTP responses are built. It is read through the main loop. The protocol
 * does not depend on it.
 */

import type { NodeStatus } from "../../core/messages/nodes.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { State } from "../../core/state/state.js";
import { statusOf } from "../../core/status/status.js";
import { mustFenceWithinMs } from "../../core/term/lease_deadlines.js";
import { isCommitting } from "../../core/view/advance.js";
import { refusesConnections } from "../../core/view/health.js";
import { knownLeader } from "../../core/view/leaders.js";
import { isSwitchingOver, maySuspend } from "../../core/view/leadership.js";
import { isStarved } from "../../core/view/overload.js";
import type { History } from "../../core/wal/history.js";
import type { Snapshot } from "../../json_output/status_snapshot.js";

/** The local node, including details that are not part of its status message. */
export interface LocalNodeView {
  readonly id: NodeId;
  /** This node is the established leader of its highest known term, holds its lease and is not stopping. */
  readonly leads: boolean;
  /** This node is an established leader without a lease, and continues if that is renewed. */
  readonly suspended: boolean;
  /** PostgreSQL is running, has responded recently and passes its health probes. */
  readonly alive: boolean;
  /** PostgreSQL accepts client connections. */
  readonly clientAccessOpen: boolean;
  /** PostgreSQL is known to be in recovery: it follows a leader, or its final position has been read. */
  readonly standby: boolean;
  /** The status that this node sends to its peers. */
  readonly status: NodeStatus;
  /** How long an established leader may serve without another lease grant. Null if no lease applies. */
  readonly leaseLeftMs: number | null;
  /** The history of the timeline that this node leads or follows. Null if unknown. */
  readonly history: History | null;
}

export interface View {
  readonly local: LocalNodeView;
  /** The cluster as `quorate status` shows it, computed on demand. */
  readonly cluster: () => Snapshot;
  /** The replay lag from `StandbyLag`, which outlasts an election. Null or absent if unknown. */
  readonly recentLagBytes?: number | null;
}

/** `stuck` means that the main loop is unresponsive, so its last state may be stale. */
export type ViewResult =
  { readonly kind: "current"; readonly view: View } | { readonly kind: "stuck"; readonly reason: string };

export interface StatusSource {
  readView(): Promise<ViewResult>;
}

/** How long PostgreSQL counts as alive after its last response. */
export function observedMaxMs(state: State): number {
  const { observeIdleMs, detectMs } = state.config.timings;
  return observeIdleMs + 2 * detectMs;
}

export interface ViewTime {
  /**
   * The current time on the clock of `state`. The state's own time may be older, because a lease expires without an
   * event.
   */
  readonly nowMs: number;
  /** Time since PostgreSQL last responded. */
  readonly observedAgoMs: number;
}

export function buildView(state: State, { nowMs, observedAgoMs }: ViewTime, cluster: () => Snapshot): View {
  const { leading, following, postgres, stopping, notMember } = state.volatile;
  // A removed node receives no more WAL and must not serve stale data indefinitely.
  const removed = notMember && !postgres.streaming;
  const hasPostgres = state.config.witness !== true;
  const leaseMs = mustFenceWithinMs(state, nowMs);
  const leaseLeftMs = leading?.stage === "established" && Number.isFinite(leaseMs) ? leaseMs : null;
  const known = knownLeader(state);
  const { self } = state.config;
  return {
    local: {
      id: self,
      leads:
        leading?.stage === "established" &&
        !stopping &&
        known?.leader === self &&
        (leaseLeftMs === null || leaseLeftMs > 0),
      suspended: leaseLeftMs === 0 && maySuspend(state),
      alive:
        postgres.process === "running" &&
        postgres.sql === "accepted" &&
        (observedAgoMs <= observedMaxMs(state) ||
          isCommitting(state, nowMs - observedAgoMs) ||
          isStarved(state, "poll", nowMs - observedAgoMs)) &&
        !refusesConnections(state),
      // During a switchover, report client access as closed before PostgreSQL confirms it.
      clientAccessOpen: postgres.clientAccess === "open" && !isSwitchingOver(state),
      standby:
        hasPostgres && leading === null && !removed && (postgres.receiver !== null || postgres.finalPosition !== null),
      status: statusOf(state),
      leaseLeftMs,
      history: leading?.history ?? following?.ready?.history ?? null,
    },
    cluster,
  };
}
