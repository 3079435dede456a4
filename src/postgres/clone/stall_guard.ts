/** Ends a step of a clone that waits for the repository without progress. */
import { setTimeout as delay } from "node:timers/promises";
import { CodedError } from "../../platform/errors.js";
import { ProgressDeadline } from "../../platform/progress.js";

export interface StallGuardOptions {
  /** Completes the message "... made no progress". */
  readonly what: string;
  readonly signal: AbortSignal;
  /** Read repeatedly, because the limit drops once commits wait for this node. */
  readonly limitMs: () => number;
  /** A slow measure of progress, used only after half of the limit. Any change counts. */
  readonly measure?: () => Promise<number>;
  /** Called repeatedly. An error ends the step. */
  readonly check?: () => void;
  readonly intervalMs?: number;
}

/** @param step must settle soon after its signal is aborted, and calls `advanced` on progress. */
export async function withStallGuard<T>(
  options: StallGuardOptions,
  step: (signal: AbortSignal, advanced: () => void) => Promise<T>,
): Promise<T> {
  const { what, limitMs, measure, check, intervalMs = 1_000 } = options;
  const ended = new AbortController();
  const failed = new AbortController();
  const progress = new ProgressDeadline(Number.POSITIVE_INFINITY);
  const { advanced } = progress;
  const watch = async (): Promise<never> => {
    let [measured, measuredMs] = [0, performance.now()];
    for (;;) {
      await delay(intervalMs, undefined, { signal: ended.signal });
      check?.();
      if (measure !== undefined && Math.min(progress.idleMs(), performance.now() - measuredMs) > limitMs() / 2) {
        const value = await measure();
        if (value !== measured) advanced();
        [measured, measuredMs] = [value, performance.now()];
      }
      if (progress.idleMs() > limitMs())
        throw new CodedError("clone_stalled", `${what} made no progress for ${Math.round(limitMs() / 1000)} s`);
    }
  };
  watch().catch((error: unknown) => {
    if (!ended.signal.aborted) failed.abort(error);
  });
  try {
    return await step(AbortSignal.any([options.signal, failed.signal]), advanced);
  } catch (error) {
    throw failed.signal.aborted ? failed.signal.reason : error;
  } finally {
    ended.abort();
  }
}
