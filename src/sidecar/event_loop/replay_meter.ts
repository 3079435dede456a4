/** Measures how fast each node replays WAL, from the positions that the nodes report. No decision depends on it. */

import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { State } from "../../core/state/state.js";
import type { Lsn } from "../../core/wal/lsn.js";

/** Positions are reported about once a second. After a longer interval, replay was paused or blocked in between. */
const INTERVAL_MAX_MS = 3000;
/** A rate needs this much measured replay. */
const MEASURED_MIN_MS = 500;
/** The weight of a measurement falls to 1/e after this much further replay. */
const DECAY_MS = 10_000;

export interface ReplayPositions {
  readonly flushLsn: Lsn | null;
  readonly replayLsn: Lsn | null;
}

interface Track {
  /** The last reported positions, and when the replay LSN was first reported; null while the node is not a standby. */
  last: { readonly flushLsn: Lsn; readonly replayLsn: Lsn; readonly atMs: number } | null;
  /** The replay LSN when WAL last arrived. */
  backlogStart: Lsn | null;
  bytes: number;
  ms: number;
}

export class ReplayMeter {
  private readonly tracks = new Map<NodeId, Track>();

  /** Records the positions that a step has changed. */
  stepped(before: State, { config, volatile }: State): void {
    const { postgres, peers, nowMs } = volatile;
    if (postgres !== before.volatile.postgres) this.record(config.self, postgres, nowMs);
    if (peers === before.volatile.peers) return;
    for (const { id, status } of Object.values(peers)) if (status !== null) this.record(id, status, nowMs);
  }

  record(id: NodeId, { flushLsn, replayLsn }: ReplayPositions, nowMs: number): void {
    const track = this.tracks.get(id) ?? { last: null, backlogStart: null, bytes: 0, ms: 0 };
    this.tracks.set(id, track);
    const { last } = track;
    if (flushLsn === null || replayLsn === null) {
      track.last = null;
      return;
    }
    if (flushLsn === last?.flushLsn && replayLsn === last.replayLsn) return;
    if (last === null || flushLsn !== last.flushLsn || replayLsn < last.replayLsn) track.backlogStart = replayLsn;
    track.last = { flushLsn, replayLsn, atMs: replayLsn === last?.replayLsn ? last.atMs : nowMs };
    // Only a node with a backlog for the whole interval reveals its replay rate. Otherwise this would measure the
    // primary's write rate.
    if (last === null || replayLsn <= last.replayLsn || replayLsn >= last.flushLsn) return;
    const ms = nowMs - last.atMs;
    if (ms > INTERVAL_MAX_MS) return;
    const weight = Math.exp(-ms / DECAY_MS);
    track.bytes = track.bytes * weight + Number(replayLsn - last.replayLsn);
    track.ms = track.ms * weight + ms;
  }

  /** Null until the node has been observed replaying a backlog. */
  bytesPerSecond(id: NodeId): number | null {
    const track = this.tracks.get(id);
    return track === undefined || track.ms < MEASURED_MIN_MS ? null : Math.ceil((track.bytes / track.ms) * 1000);
  }

  /** How much the node has replayed since it last received WAL. */
  replayedBytes(id: NodeId): number {
    const { last = null, backlogStart = null } = this.tracks.get(id) ?? {};
    return last === null || backlogStart === null ? 0 : Number(last.replayLsn - backlogStart);
  }
}
