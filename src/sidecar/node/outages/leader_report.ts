/** Extracts from the core's state what shows whether the leader serves clients. */

import { lookUp } from "../../../core/lookup.js";
import type { NodeStatus } from "../../../core/messages/nodes.js";
import { lastContactMsOf } from "../../../core/state/clock.js";
import type { State } from "../../../core/state/state.js";
import type { OutageReason } from "../../../core/status/outages.js";
import { mustFenceWithinMs } from "../../../core/term/lease_deadlines.js";
import { reportsFailingProbe } from "../../../core/view/health.js";
import { knownLeader } from "../../../core/view/leaders.js";
import { rejectsClients } from "../../../core/view/leadership.js";
import { unsupervisedLeader } from "../../../core/view/unsupervised.js";
import type { Lsn } from "../../../core/wal/lsn.js";

export interface LeaderReport {
  readonly term: number;
  readonly isSelf: boolean;
  /** When the report was last known to be true, on the core's clock. */
  readonly atMs: number;
  /** Changes with each report. The transport of a hung sidecar repeats the last one. */
  readonly stamp: number;
  /** Why the leader certainly does not serve. */
  readonly fault: OutageReason | null;
  /** Set if this node is the leader and is suspended. */
  readonly suspendedSinceMs?: number | undefined;
  readonly isProbeFailing: boolean;
  /** The quorum LSN, if later WAL is waiting for a quorum. */
  readonly waitingAt: Lsn | null;
}

/** Null if no established leader is known. */
export function leaderReport(state: State): LeaderReport | null {
  const { config, volatile } = state;
  const known = knownLeader(state);
  if (known === null) return null;
  const isSelf = known.leader === config.self;
  const { leader: unsupervised, receivedMs = 0 } = unsupervisedLeader(state) ?? {};
  if (unsupervised === known.leader) {
    const serves = { fault: null, isProbeFailing: false, waitingAt: null };
    return { term: Number(known.term), isSelf, atMs: receivedMs, stamp: receivedMs, ...serves };
  }
  const status = (isSelf ? volatile.published : lookUp(volatile.peers, known.leader))?.status;
  if (status?.established !== true || status.term !== known.term) return null;
  const atMs = isSelf ? lastGrantMs(state) : lastContactMsOf(volatile, known.leader);
  const { flushLsn } = status;
  const quorumLsn = volatile.leading?.awaitsPoll === true ? null : status.quorumLsn;
  return {
    term: Number(known.term),
    isSelf,
    atMs,
    stamp: isSelf ? volatile.nowMs : (status.leaseAsk?.stampMs ?? atMs),
    fault: faultOf(status, isSelf ? rejectsClients(state) : status.rejectsClients === true),
    suspendedSinceMs: isSelf ? volatile.leading?.suspension?.sinceMs : undefined,
    isProbeFailing: reportsFailingProbe(status),
    waitingAt: flushLsn !== null && quorumLsn !== null && flushLsn > quorumLsn ? quorumLsn : null,
  };
}

function faultOf({ blocked, postgres }: NodeStatus, isRejecting: boolean): OutageReason | null {
  if (isRejecting || postgres !== "running") return "primary_unavailable";
  return blocked === null ? null : "commits_blocked";
}

/** A leader that is cut off stays established until its lease expires, but commits nothing. */
function lastGrantMs(state: State): number {
  const { nowMs } = state.volatile;
  const { leaseMs, leaseFenceMs } = state.config.timings;
  return nowMs + Math.min(0, mustFenceWithinMs(state, nowMs) + leaseFenceMs - leaseMs);
}
