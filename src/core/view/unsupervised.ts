/** A follower's view of a primary that runs without its sidecar: design/detection.md#unsupervised-primary */

import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { State } from "../state/state.js";
import { hasReachableSuccessor } from "./health_checks.js";
import { isOtherSidecar, lastSupervisionMs } from "./supervision.js";

/** When WAL last arrived from the followed leader while its sidecar was silent. Null once a status has followed. */
function aloneMsOf(state: State, leader: NodeId): number | null {
  const { volatile } = state;
  const { receipt } = volatile.lease;
  if (receipt?.aloneMs == null || volatile.following?.leader !== leader || volatile.following.term !== receipt.term)
    return null;
  return receipt.aloneMs >= lastSupervisionMs(state, leader) ? receipt.aloneMs : null;
}

/** The limit starts again while no election is possible, so that nodes which regain contact first find their leader. */
function replaceAtMs(state: State, leader: NodeId): number {
  const { config, volatile } = state;
  const sinceMs = Math.max(lastSupervisionMs(state, leader), volatile.lease.receipt?.irreplaceableMs ?? 0);
  return sinceMs + config.timings.unsupervisedMs;
}

export interface Unsupervised {
  readonly leader: NodeId;
  /** The last status of its sidecar, or the start of this one. */
  readonly sinceMs: number;
  /** When its WAL last arrived. */
  readonly receivedMs: number;
  /** From then on, this node supports an election. */
  readonly replaceAtMs: number;
}

/** The leader whose WAL is arriving, although its sidecar has been silent for the failure detection timeout. */
export function unsupervisedLeader(state: State): Unsupervised | null {
  const { config, volatile } = state;
  const leader = volatile.following?.leader;
  const aloneMs = leader === undefined ? null : aloneMsOf(state, leader);
  if (leader === undefined || aloneMs === null) return null;
  const { detectMs } = config.timings;
  const sinceMs = lastSupervisionMs(state, leader);
  if (!hasPassed(state, sinceMs, detectMs) || hasPassed(state, aloneMs, detectMs)) return null;
  return { leader, sinceMs, receivedMs: aloneMs, replaceAtMs: replaceAtMs(state, leader) };
}

/** The primary is writing, so it is not suspended, and waiting for it would not help. */
export function isHiddenFromClients(state: State, leader: NodeId): boolean {
  return hasReachableSuccessor(state, leader) && unsupervisedLeader(state) !== null;
}

/** When this leader's WAL last counted in place of a status, or null. It does so for a limited time, while clients can use it. */
export function walContactMs(state: State, leader: NodeId): number | null {
  const aloneMs = aloneMsOf(state, leader);
  if (aloneMs === null || hasPassed(state, replaceAtMs(state, leader))) return null;
  // The primary will not get a sidecar again, and clients are directed to the node's new address.
  if (isOtherSidecar(state, leader)) return null;
  const loginsFail = state.volatile.postgres.clientPaths.failed.some(({ node }) => node === leader);
  return loginsFail || hasReachableSuccessor(state, leader) ? null : aloneMs;
}
