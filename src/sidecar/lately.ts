/** Keeps the last hour of cluster status samples and the last day of terms, for display. */

import type { Snapshot } from "../api/status_snapshot.js";
import { type Sight, sightOf, withSight } from "../core/status/lately.js";
import type { historyAnswer } from "../runtime/history_answer.js";

type Term = ReturnType<typeof historyAnswer>["terms"][number];

export interface LatelyOptions {
  /**
   * Returns a key that changes when the leader changes or commits block or unblock. Null while the loop is hung or
   * waiting for the disk.
   */
  readonly standing: () => string | null;
  readonly look: () => Snapshot | null;
  /** Reads the terms from the database. Rejects if it is unavailable. */
  readonly terms: () => Promise<readonly Term[]>;
  /** Unix time in ms. */
  readonly nowMs: () => number;
}

/** A leader change is detected within this interval. */
const LOOK_MS = 1000;
/** The interval between replication lag samples. */
const SIGHT_MS = 10_000;
/** The leader records the details of its election a few seconds after it is established. */
const TOLD_WITHIN_MS = 30_000;
/** The maximum delay before a ruleset change is displayed. */
const TERMS_AGAIN_MS = 300_000;
const TERMS_KEPT_MS = 86_400_000;
/** Bounds memory use in a cluster with constant elections. */
const TERMS_MAX = 300;

export class Lately {
  private sights: readonly Sight[] = [];
  private terms: readonly Term[] = [];
  private standing = "";
  private changedMs = Number.NEGATIVE_INFINITY;
  private askedMs = Number.NEGATIVE_INFINITY;
  private isAsking = false;
  private timer: NodeJS.Timeout | null = null;

  constructor(private readonly options: LatelyOptions) {}

  start(): void {
    this.timer = setInterval(() => this.look(), LOOK_MS).unref();
  }

  close(): void {
    if (this.timer !== null) clearInterval(this.timer);
  }

  seen() {
    return { nowMs: this.options.nowMs(), sights: this.sights, terms: this.terms };
  }

  look(): void {
    const standing = this.options.standing();
    if (standing === null) return;
    const nowMs = this.options.nowMs();
    const isNews = standing !== this.standing;
    if (isNews) this.changedMs = nowMs;
    this.standing = standing;
    const lastMs = this.sights.at(-1)?.at_ms ?? Number.NEGATIVE_INFINITY;
    if (!isNews && Math.abs(nowMs - lastMs) < SIGHT_MS) return;
    const status = this.options.look();
    if (status === null) return;
    this.sights = withSight(this.sights, sightOf(status, nowMs));
    const isRecent = nowMs - this.changedMs < TOLD_WITHIN_MS;
    if (isRecent || Math.abs(nowMs - this.askedMs) >= TERMS_AGAIN_MS) void this.askTerms(nowMs);
  }

  /** Runs at most one query at a time, so that queries do not pile up on a hung server. */
  private async askTerms(nowMs: number): Promise<void> {
    if (this.isAsking) return;
    this.isAsking = true;
    try {
      const terms = await this.options.terms();
      this.askedMs = nowMs;
      // Keep the term that was current at the start of the retention period.
      const first = terms.findIndex(({ ended_at: end }) => end === null || Date.parse(end) > nowMs - TERMS_KEPT_MS);
      this.terms = first < 0 ? [] : terms.slice(first).slice(-TERMS_MAX);
    } catch {
      // The query is retried with the next sample. Until then the web page shows the previous result.
    } finally {
      this.isAsking = false;
    }
  }
}
