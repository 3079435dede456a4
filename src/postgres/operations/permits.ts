import type { OpId } from "../../core/messages/postgres.js";
import { CodedError } from "../../platform/errors.js";

interface Waiting {
  readonly permit: () => void;
  readonly refuse: (why: Error) => void;
}

/** Holds prepared promotions until their start has been recorded in the state file. */
export class Permits {
  private readonly waiting = new Map<OpId, Waiting>();
  private readonly ending: AbortSignal;

  /** @param ending aborted when the sidecar stops, which a waiting promotion would otherwise block. */
  constructor(ending: AbortSignal) {
    this.ending = ending;
    ending.addEventListener("abort", () => {
      for (const { refuse } of this.waiting.values()) refuse(stopping());
      this.waiting.clear();
    });
  }

  /** Resolves once `give` has been called for this operation. */
  expect(op: OpId): Promise<void> {
    const permitted = new Promise<void>((permit, refuse) => {
      if (this.ending.aborted) refuse(stopping());
      else this.waiting.set(op, { permit, refuse });
    });
    // The promotion handles the rejection when it awaits the promise.
    permitted.catch(() => undefined);
    return permitted;
  }

  give(op: OpId): void {
    this.waiting.get(op)?.permit();
    this.waiting.delete(op);
  }
}

function stopping(): Error {
  return new CodedError("shutting_down", "the sidecar is shutting down");
}
