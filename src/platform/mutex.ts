/**
 * Runs asynchronous work one call at a time, in the order of the calls. It is not reentrant: work that awaits `run` or
 * `idle` of its own mutex never ends.
 */
export class Mutex {
  private tail: Promise<void> = Promise.resolve();

  /**
   * Returns the result or the rejection of `work`, which never starts synchronously. A rejection does not block later
   * work, and never becomes an unhandled rejection: a caller that discards the result must handle errors in `work`.
   */
  run<T>(work: () => T | Promise<T>): Promise<T> {
    const result = this.tail.then(work);
    this.tail = result.then(ignore, ignore);
    return result;
  }

  /** Resolves when the work queued so far has ended. Never rejects. */
  idle(): Promise<void> {
    return this.tail;
  }
}

function ignore(): void {}
