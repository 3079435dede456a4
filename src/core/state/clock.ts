/** Timeout checks against the clock of the current step. */

import { lookUp } from "../lookup.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Peer, State, Volatile } from "./state.js";

type Timed = Pick<State, "volatile">;

/** Whether `ms` have elapsed since `sinceMs`. Without a duration, whether `sinceMs` has been reached. */
export function hasPassed({ volatile }: Timed, sinceMs: number, ms = 0): boolean {
  return volatile.nowMs - sinceMs >= ms;
}

/** Whether no status has arrived from the peer for `ms`. */
export function isUnresponsiveFor(state: Timed, { id }: Peer, ms: number): boolean {
  return hasPassed(state, lastContactMsOf(state.volatile, id), ms);
}

/** The time of the last status from a peer, or the start of this sidecar if none has arrived. */
export function lastContactMsOf(
  { lastContactMs, startedMs }: Pick<Volatile, "lastContactMs" | "startedMs">,
  id: NodeId,
): number {
  return lookUp(lastContactMs, id) ?? startedMs;
}

/** The time since which no leader has been observed, but no earlier than `sinceMs`. */
export function leaderlessSinceMs({ leaderSeenMs, nowMs }: Volatile, sinceMs = 0): number {
  return Math.max(leaderSeenMs ?? nowMs, sinceMs);
}

/** Whether no leader has been observed for `ms`, counted from `sinceMs` at the earliest. */
export function isLeaderlessFor(state: Timed, ms: number, sinceMs = 0): boolean {
  const { leaderSeenMs } = state.volatile;
  return leaderSeenMs !== null && hasPassed(state, Math.max(leaderSeenMs, sinceMs), ms);
}
