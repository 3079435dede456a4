import type { OpId } from "../../core/messages/postgres.js";
import { CodedError } from "../../platform/errors.js";

interface Waiting {
  readonly permit: () => void;
  readonly refuse: (why: Error) => void;
}

/** Promotions that are prepared, and wait until the state file says that they begin. */
export class Permits {
  private readonly waiting = new Map<OpId, Waiting>();
  private readonly ending: AbortSignal;

  /** @param ending aborted when the sidecar stops: a promotion that went on waiting would hold that up. */
  constructor(ending: AbortSignal) {
    this.ending = ending;
    ending.addEventListener("abort", () => {
      for (const { refuse } of this.waiting.values()) refuse(stopping());
      this.waiting.clear();
    });
  }

  /** Resolves once `give` was called for this operation. */
  expect(op: OpId): Promise<void> {
    const permitted = new Promise<void>((permit, refuse) => {
      if (this.ending.aborted) refuse(stopping());
      else this.waiting.set(op, { permit, refuse });
    });
    // The promotion hears of it when it has got so far.
    permitted.catch(() => undefined);
    return permitted;
  }

  give(op: OpId): void {
    this.waiting.get(op)?.permit();
    this.waiting.delete(op);
  }
}

function stopping(): Error {
  return new CodedError("shutting_down", "the sidecar is being stopped");
}
