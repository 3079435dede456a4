/** Decides when a silent base backup has stalled, and names the cause. */
import { Failure } from "../../core/failure.js";
import { errorMessage } from "../../platform/errors.js";
import type { ProgressWatch } from "../../platform/progress.js";
import type { SenderState } from "./sender_state.js";

export const NETWORK_STALLED = "network_stalled";
export const SOURCE_STALLED = "source_stalled";

/** As fractions of the limit for silence. */
const FIRST_QUERY_AFTER = 1 / 120;
const QUERY_AFTER = 1 / 24;
const FIRST_DATA_WITHIN = 1 / 4;

export class SenderWatch implements ProgressWatch {
  hasData = false;
  /** How long the backup was silent until the source began to send. Null while that is not known to have happened. */
  private preparedMs: number | null = null;
  private state: SenderState | null = null;
  private queryError = "";
  private queriedMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly stallMs: number,
    private readonly read: () => Promise<SenderState>,
    private readonly onSending: () => void,
  ) {}

  /** The source's checkpoint precedes the first byte, and may take any time. */
  readonly limitMs = (): number => {
    if (this.hasData) return this.stallMs;
    const fraction = this.state === "blocked" ? FIRST_DATA_WITHIN : 1;
    return (this.preparedMs ?? Number.POSITIVE_INFINITY) + fraction * this.stallMs;
  };

  readonly check = async (idleMs: number): Promise<void> => {
    const isDue = idleMs >= (this.hasData ? QUERY_AFTER : FIRST_QUERY_AFTER) * this.stallMs;
    if (!isDue || performance.now() - this.queriedMs < Math.min(idleMs / 2, QUERY_AFTER * this.stallMs)) return;
    const state = await this.read().catch((error: unknown) => {
      this.queryError = errorMessage(error);
      return null;
    });
    this.queriedMs = performance.now();
    // The source closes a connection that stays blocked.
    if (state !== "gone" || this.state !== "blocked") this.state = state;
    if (this.hasData || this.preparedMs !== null || state === null || state === "preparing") return;
    this.preparedMs = idleMs;
    this.onSending();
  };

  readonly stalled = (limitMs: number): Error => {
    const silence = `no data has arrived for ${Math.round(limitMs / 1000)} s`;
    if (this.state === "blocked") return new Failure(NETWORK_STALLED, `the source is sending, but ${silence}`);
    const detail =
      this.state === null
        ? `the source could not be queried (${this.queryError})`
        : `the source's walsender ${this.state === "gone" ? "has exited" : "is not sending"}`;
    return new Failure(SOURCE_STALLED, `${silence}, and ${detail}`);
  };
}
