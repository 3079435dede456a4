import { Failure, type FailureOptions } from "../../../core/failure.js";
import type { FeedFailure } from "../api.js";

/** Public in `quorate/feed`. */
export class FeedError extends Failure implements FeedFailure {
  override readonly name = "FeedError";

  constructor(
    override readonly code: FeedFailure["code"],
    reason: string,
    options?: FailureOptions,
  ) {
    super(code, reason, options);
  }
}
