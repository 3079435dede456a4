/**
 * Measures how long flushed WAL has been waiting for replay. Unlike the age of the last replayed commit, this is 0
 * while the primary is idle, and needs no synchronized clocks.
 */

import type { Lsn } from "../../core/wal/lsn.js";
import type { ReplayPositions } from "./replay_meter.js";

const ARRIVALS_MAX = 1024;

export class ReplayStaleness {
  /** The flush positions that replay has not reached, oldest first. */
  private arrivals: { readonly lsn: Lsn; readonly atMs: number }[] = [];

  record({ flushLsn, replayLsn }: ReplayPositions, nowMs: number): void {
    const newest = this.arrivals.at(-1)?.lsn ?? -1n;
    if (flushLsn === null || replayLsn === null || flushLsn < newest) this.arrivals.length = 0;
    if (flushLsn === null || replayLsn === null) return;
    if (flushLsn !== newest) {
      if (this.arrivals.length >= ARRIVALS_MAX) this.thin(nowMs);
      this.arrivals.push({ lsn: flushLsn, atMs: nowMs });
    }
    while (this.arrivals[0] !== undefined && this.arrivals[0].lsn <= replayLsn) this.arrivals.shift();
  }

  ms(nowMs: number): number {
    return nowMs - (this.arrivals[0]?.atMs ?? nowMs);
  }

  /** Keeps about half of the positions, evenly spaced in time. */
  private thin(nowMs: number): void {
    const period = (atMs: number) => Math.floor(atMs / (1 + (2 * this.ms(nowMs)) / ARRIVALS_MAX));
    this.arrivals = this.arrivals.filter(({ atMs }, i, all) => period(atMs) !== period(all[i - 1]?.atMs ?? -1));
  }
}
