/** Keeps the last hour of cluster status samples, for display. */

import { appendSample, type StatusSample, takeStatusSample } from "../../core/status/recent_samples.js";
import type { Snapshot } from "../../json_output/status_snapshot.js";
import { Periodic } from "../../platform/periodic.js";

export interface RecentHistoryOptions {
  /**
   * Returns a key that changes when the leader changes or commits block or unblock. Null while the loop is hung or
   * waiting for the disk.
   */
  readonly statusKey: () => string | null;
  readonly snapshot: () => Snapshot | null;
  /** Unix time in ms. */
  readonly nowMs: () => number;
}

/** A leader change is detected within this interval. */
const POLL_INTERVAL_MS = 1000;
/** The interval between replication lag samples. */
const SAMPLE_INTERVAL_MS = 10_000;

export class RecentHistory {
  private samples: readonly StatusSample[] = [];
  private statusKey = "";
  private readonly polling = new Periodic(() => this.poll(), { intervalMs: POLL_INTERVAL_MS });

  constructor(private readonly options: RecentHistoryOptions) {}

  start(): void {
    this.polling.start();
  }

  close(): void {
    void this.polling.stop();
  }

  current() {
    return { nowMs: this.options.nowMs(), samples: this.samples };
  }

  poll(): void {
    const statusKey = this.options.statusKey();
    if (statusKey === null) return;
    const nowMs = this.options.nowMs();
    const hasChanged = statusKey !== this.statusKey;
    this.statusKey = statusKey;
    const lastMs = this.samples.at(-1)?.at_ms ?? Number.NEGATIVE_INFINITY;
    if (!hasChanged && Math.abs(nowMs - lastMs) < SAMPLE_INTERVAL_MS) return;
    const status = this.options.snapshot();
    if (status === null) return;
    this.samples = appendSample(this.samples, takeStatusSample(status, nowMs));
  }
}
