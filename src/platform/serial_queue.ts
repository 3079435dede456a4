/**
 * A FIFO queue that processes one item at a time. Unlike `Mutex`, it starts an item synchronously if none is running,
 * can discard waiting items, and is idle only once the items that were added in the meantime have been processed too.
 */
export class SerialQueue<T> {
  private readonly waiting: T[] = [];
  private busy = false;
  private readonly handler: (item: T) => Promise<void>;
  /** Resolves when all queued items have been processed. */
  idle: Promise<void> = Promise.resolve();

  /** @param handler must handle its own errors and never reject. */
  constructor(handler: (item: T) => Promise<void>) {
    this.handler = handler;
  }

  push(item: T): void {
    this.waiting.push(item);
    if (this.busy) return;
    this.busy = true;
    this.idle = this.drain();
  }

  /** Discards the items that have not started. */
  clear(): void {
    this.waiting.length = 0;
  }

  private async drain(): Promise<void> {
    for (let next = this.waiting.shift(); next !== undefined; next = this.waiting.shift()) await this.handler(next);
    this.busy = false;
  }
}
