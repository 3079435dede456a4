/** Remembers for people what this node saw of the cluster within the last hour, and who led within the last day. */

import type { Snapshot } from "../api/status_snapshot.js";
import { type Sight, sightOf, withSight } from "../core/status/lately.js";
import type { historyAnswer } from "../runtime/history_answer.js";

type Term = ReturnType<typeof historyAnswer>["terms"][number];

export interface LatelyOptions {
  /** Changes with the leader, or with whether commits wait; null while the sidecar's loop hangs, or waits for the disk. */
  readonly standing: () => string | null;
  readonly look: () => Snapshot | null;
  /** Out of the database; rejects if that cannot be asked. */
  readonly terms: () => Promise<readonly Term[]>;
  /** In ms since 1970. */
  readonly nowMs: () => number;
}

/** A change of leader is seen within this time. */
const LOOK_MS = 1000;
/** The lag is kept this often. */
const SIGHT_MS = 10_000;
/** The leader writes down how it was elected a few seconds after it was established. */
const TOLD_WITHIN_MS = 30_000;
/** Changes of the rules show then, at the latest. */
const TERMS_AGAIN_MS = 300_000;
const TERMS_KEPT_MS = 86_400_000;
/** A cluster that elects all the time. */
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

  /** A Postgres that hangs is asked once, and not again and again. */
  private async askTerms(nowMs: number): Promise<void> {
    if (this.isAsking) return;
    this.isAsking = true;
    try {
      const terms = await this.options.terms();
      this.askedMs = nowMs;
      // The one before the day led when it began.
      const first = terms.findIndex(({ ended_at: end }) => end === null || Date.parse(end) > nowMs - TERMS_KEPT_MS);
      this.terms = first < 0 ? [] : terms.slice(first).slice(-TERMS_MAX);
    } catch {
      // It is asked again with the next sight; until then the page shows what it knew.
    } finally {
      this.isAsking = false;
    }
  }
}
