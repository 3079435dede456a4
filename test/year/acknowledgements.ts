import { Ledger, type Outcome } from "../../src/local_cluster/ledger.js";

/** A ledger that also tracks the longest time without an acknowledgement. */
export class Acknowledgements extends Ledger {
  #lastMs: number | null = null;
  #longestMs = 0;

  override record(n: number, outcome: Outcome, atMs: number): void {
    super.record(n, outcome, atMs);
    if (outcome !== "acked") return;
    if (this.#lastMs !== null) this.#longestMs = Math.max(this.#longestMs, atMs - this.#lastMs);
    this.#lastMs = atMs;
  }

  /** Resets the longest gap. A gap in progress still counts from its start. */
  beginMeasuring(): void {
    this.#longestMs = 0;
  }

  /** The longest time without an acknowledgement since `beginMeasuring`, including the gap in progress. */
  longestGapMs(nowMs: number): number {
    return Math.round(Math.max(this.#longestMs, this.#lastMs === null ? 0 : nowMs - this.#lastMs));
  }
}
