/**
 * The view from which the HTTP endpoints answer: a plain value, made from the core's state through the loop. Nothing in the
 * protocol depends on it.
 */

import type { Snapshot } from "../api/status_snapshot.js";
import type { History } from "../core/log/history.js";
import type { NodeStatus } from "../core/messages/nodes.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { State } from "../core/state/state.js";
import { statusOf } from "../core/status/status.js";
import { mustFenceWithinMs } from "../core/term/lease_limits.js";
import { refusesConnections } from "../core/view/health.js";
import { knownLeader } from "../core/view/leaders.js";
import { isHandingOver } from "../core/view/office.js";

/** This node, with facts that its status to the others does not contain. */
export interface Own {
  readonly id: NodeId;
  /** This node is the established leader of the highest term that it knows, holds its lease, and is not being stopped. */
  readonly leads: boolean;
  /** Postgres runs, has answered lately, and passes its health probes. */
  readonly alive: boolean;
  /** Postgres lets clients in. */
  readonly doorOpen: boolean;
  /** Postgres is certainly in recovery: it follows a leader, or its final position was read. */
  readonly standby: boolean;
  /** The status that this node sends to the others. */
  readonly status: NodeStatus;
  /** How long an established leader may serve without another grant, in ms; null without leases. */
  readonly leaseLeftMs: number | null;
  /** The history of the timeline that it leads or follows; null while it knows none. */
  readonly history: History | null;
}

export interface View {
  readonly own: Own;
  /** The cluster as `quorate status` shows it, computed on demand. */
  readonly cluster: () => Snapshot;
}

/** `stuck`: the loop hangs, so its last state may be outdated. */
export type Look = { readonly kind: "seen"; readonly view: View } | { readonly kind: "stuck"; readonly reason: string };

export interface StatusSource {
  look(): Promise<Look>;
}

/** Postgres counts as alive for so long after its last answer, in ms. */
export function observedMaxMs(state: State): number {
  const { observeIdleMs, detectMs } = state.config.timings;
  return observeIdleMs + 2 * detectMs;
}

export interface Moment {
  /** By the clock of `state`, which may have last turned some time ago: a lease ends without an event. */
  readonly nowMs: number;
  /** The time since Postgres last answered. */
  readonly observedAgoMs: number;
}

export function viewOf(state: State, { nowMs, observedAgoMs }: Moment, cluster: () => Snapshot): View {
  const { leading, following, postgres, stopping, notInCohort } = state.volatile;
  // A removed node gets no more WAL: it must not serve old data for ever.
  const leftOut = notInCohort && !postgres.streaming;
  const hasPostgres = state.config.witness !== true;
  const leaseMs = mustFenceWithinMs(state, nowMs);
  const leaseLeftMs = leading?.stage === "established" && Number.isFinite(leaseMs) ? leaseMs : null;
  const known = knownLeader(state);
  const { self } = state.config;
  return {
    own: {
      id: self,
      leads:
        leading?.stage === "established" &&
        !stopping &&
        known?.leader === self &&
        (leaseLeftMs === null || leaseLeftMs > 0),
      alive: postgres.process === "running" && observedAgoMs <= observedMaxMs(state) && !refusesConnections(state),
      // In a handover the door is being shut before Postgres reports it.
      doorOpen: postgres.door === "open" && !isHandingOver(state),
      standby:
        hasPostgres && leading === null && !leftOut && (postgres.receiver !== null || postgres.finalPosition !== null),
      status: statusOf(state),
      leaseLeftMs,
      history: leading?.history ?? following?.ready?.history ?? null,
    },
    cluster,
  };
}
