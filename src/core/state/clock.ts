/** Judgements by the clock. */

import { lookUp } from "../look_up.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Peer, State, Volatile } from "./state.js";

type Timed = Pick<State, "volatile">;

/** Whether so many ms have passed since `sinceMs`; without a duration, whether `sinceMs` is reached. */
export function hasPassed({ volatile }: Timed, sinceMs: number, ms = 0): boolean {
  return volatile.nowMs - sinceMs >= ms;
}

/** Whether a peer has been silent for so long. */
export function isSilentFor(state: Timed, { id }: Peer, ms: number): boolean {
  return hasPassed(state, heardMsOf(state.volatile, id), ms);
}

/** When a peer was last heard; for one that never was, when this sidecar started. */
export function heardMsOf({ heardMs, startedMs }: Pick<Volatile, "heardMs" | "startedMs">, id: NodeId): number {
  return lookUp(heardMs, id) ?? startedMs;
}

/** Since when no leader is seen, counted from `sinceMs` at the earliest. */
export function leaderlessSinceMs({ leaderSeenMs, nowMs }: Volatile, sinceMs = 0): number {
  return Math.max(leaderSeenMs ?? nowMs, sinceMs);
}

/** Whether no leader was seen for so long, counted from `sinceMs` at the earliest. */
export function isLeaderlessFor(state: Timed, ms: number, sinceMs = 0): boolean {
  const { leaderSeenMs } = state.volatile;
  return leaderSeenMs !== null && hasPassed(state, Math.max(leaderSeenMs, sinceMs), ms);
}
