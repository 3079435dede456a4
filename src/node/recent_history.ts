/** Keeps the last hour of cluster status samples and the last day of terms, for display. */

import type { Snapshot } from "../api/status_snapshot.js";
import { appendSample, type StatusSample, takeStatusSample } from "../core/status/recent_samples.js";
import { Periodic } from "../platform/periodic.js";
import type { buildHistoryJson } from "../runtime/history_json.js";

type Term = ReturnType<typeof buildHistoryJson>["terms"][number];

export interface RecentHistoryOptions {
  /**
   * Returns a key that changes when the leader changes or commits block or unblock. Null while the loop is hung or
   * waiting for the disk.
   */
  readonly statusKey: () => string | null;
  readonly snapshot: () => Snapshot | null;
  /** Reads the terms from the database. Rejects if it is unavailable. */
  readonly terms: () => Promise<readonly Term[]>;
  /** Unix time in ms. */
  readonly nowMs: () => number;
}

/** A leader change is detected within this interval. */
const POLL_INTERVAL_MS = 1000;
/** The interval between replication lag samples. */
const SAMPLE_INTERVAL_MS = 10_000;
/** The leader records the details of its election a few seconds after it is established. */
const ELECTION_DETAILS_DELAY_MS = 30_000;
/** The maximum delay before a ruleset change is displayed. */
const TERMS_REFRESH_MS = 300_000;
const TERMS_RETENTION_MS = 86_400_000;
/** Bounds memory use in a cluster with constant elections. */
const TERMS_MAX = 300;

export class RecentHistory {
  private samples: readonly StatusSample[] = [];
  private terms: readonly Term[] = [];
  private statusKey = "";
  private changedMs = Number.NEGATIVE_INFINITY;
  private termsFetchedMs = Number.NEGATIVE_INFINITY;
  private isFetching = false;
  private readonly polling = new Periodic(() => this.poll(), { intervalMs: POLL_INTERVAL_MS });

  constructor(private readonly options: RecentHistoryOptions) {}

  start(): void {
    this.polling.start();
  }

  close(): void {
    void this.polling.stop();
  }

  current() {
    return { nowMs: this.options.nowMs(), samples: this.samples, terms: this.terms };
  }

  poll(): void {
    const statusKey = this.options.statusKey();
    if (statusKey === null) return;
    const nowMs = this.options.nowMs();
    const hasChanged = statusKey !== this.statusKey;
    if (hasChanged) this.changedMs = nowMs;
    this.statusKey = statusKey;
    const lastMs = this.samples.at(-1)?.at_ms ?? Number.NEGATIVE_INFINITY;
    if (!hasChanged && Math.abs(nowMs - lastMs) < SAMPLE_INTERVAL_MS) return;
    const status = this.options.snapshot();
    if (status === null) return;
    this.samples = appendSample(this.samples, takeStatusSample(status, nowMs));
    const isRecent = nowMs - this.changedMs < ELECTION_DETAILS_DELAY_MS;
    if (isRecent || Math.abs(nowMs - this.termsFetchedMs) >= TERMS_REFRESH_MS) void this.fetchTerms(nowMs);
  }

  /** Runs at most one query at a time, so that queries do not pile up on a hung server. */
  private async fetchTerms(nowMs: number): Promise<void> {
    if (this.isFetching) return;
    this.isFetching = true;
    try {
      const terms = await this.options.terms();
      this.termsFetchedMs = nowMs;
      // Keep the term that was current at the start of the retention period.
      const first = terms.findIndex(
        ({ ended_at: end }) => end === null || Date.parse(end) > nowMs - TERMS_RETENTION_MS,
      );
      this.terms = first < 0 ? [] : terms.slice(first).slice(-TERMS_MAX);
    } catch {
      // The query is retried with the next sample. Until then the web page shows the previous result.
    } finally {
      this.isFetching = false;
    }
  }
}
