/** The replication lag by which health checks and poolers admit readers: docs/connecting/standby-reads.md#lag-limits */

import { lookUp } from "../../core/lookup.js";
import { lastContactMsOf } from "../../core/state/clock.js";
import type { State } from "../../core/state/state.js";
import { knownLeader } from "../../core/view/leaders.js";
import { isFresh } from "../../core/view/peers.js";
import { LSN_ZERO, type Lsn } from "../../core/wal/lsn.js";

const GRACE_MIN_MS = 10_000;

/** How long the last measurement applies without a leader. It covers the detection of a failure and an election. */
export function lagGraceMs({ config }: State): number {
  return Math.max(GRACE_MIN_MS, 4 * config.timings.detectMs);
}

export class StandbyLag {
  private leaderLsn: Lsn = LSN_ZERO;
  private last: { readonly bytes: number; readonly atMs: number } | null = null;

  /** The bytes of the leader's WAL that this node has not replayed, or null if unknown. Call it after every step. */
  measure(state: State): number | null {
    const { volatile } = state;
    const { postgres, leading, nowMs } = volatile;
    if (leading !== null) {
      this.last = null;
      return null;
    }
    const reported = reportedByLeader(state);
    this.leaderLsn = reported?.lsn ?? this.leaderLsn;
    // A primary without its sidecar still sends WAL. A relay may itself be cut off.
    const streamsFromLeader = postgres.streaming && postgres.receiver?.relay === undefined;
    const atMs = reported?.atMs ?? (streamsFromLeader ? nowMs : null);
    // A sidecar reattaches only to a standby that has caught up, and has no replay position before its first poll.
    const replayed = postgres.replayLsn ?? (postgres.streaming ? postgres.flushLsn : null);
    if (atMs !== null && replayed !== null) {
      const behind = [this.leaderLsn, postgres.flushLsn ?? LSN_ZERO].map((lsn) => Number(lsn - replayed));
      this.last = { bytes: Math.max(0, ...behind), atMs };
    }
    return this.last !== null && nowMs - this.last.atMs < lagGraceMs(state) ? this.last.bytes : null;
  }
}

function reportedByLeader(state: State): { readonly lsn: Lsn; readonly atMs: number } | null {
  const known = knownLeader(state);
  const peer = known === null ? undefined : lookUp(state.volatile.peers, known.leader);
  if (!isFresh(state, peer)) return null;
  const { role, term, flushLsn } = peer.status;
  if (role !== "leader" || term !== known?.term || flushLsn === null) return null;
  return { lsn: flushLsn, atMs: lastContactMsOf(state.volatile, peer.id) };
}
