import { Failure } from "../../core/failure.js";
import type { OpId } from "../../core/messages/postgres.js";

interface Waiting {
  readonly permit: () => void;
  readonly reject: (error: Error) => void;
}

/** Holds prepared promotions until their start has been recorded in the state file. */
export class PromotionPermits {
  private readonly waiting = new Map<OpId, Waiting>();
  private readonly shutdownSignal: AbortSignal;

  /** @param shutdownSignal aborted when the sidecar stops, which a waiting promotion would otherwise block. */
  constructor(shutdownSignal: AbortSignal) {
    this.shutdownSignal = shutdownSignal;
    shutdownSignal.addEventListener("abort", () => {
      for (const { reject } of this.waiting.values()) reject(shutdownError());
      this.waiting.clear();
    });
  }

  /** Resolves once `grant` has been called for this operation. */
  expect(op: OpId): Promise<void> {
    const permitted = new Promise<void>((permit, reject) => {
      if (this.shutdownSignal.aborted) reject(shutdownError());
      else this.waiting.set(op, { permit, reject });
    });
    // The promotion handles the rejection when it awaits the promise.
    permitted.catch(() => undefined);
    return permitted;
  }

  grant(op: OpId): void {
    this.waiting.get(op)?.permit();
    this.waiting.delete(op);
  }
}

function shutdownError(): Error {
  return new Failure("shutting_down", "the sidecar is shutting down");
}
