/** A queue that carries out one item after another, in the order of their arrival. */
export class OneAtATime<T> {
  private readonly waiting: T[] = [];
  private busy = false;
  private readonly carryOut: (item: T) => Promise<void>;
  /** Resolves when the queue is empty and its last item is done. */
  idle: Promise<void> = Promise.resolve();

  /** @param carryOut must not reject: it reports its own failures. */
  constructor(carryOut: (item: T) => Promise<void>) {
    this.carryOut = carryOut;
  }

  push(item: T): void {
    this.waiting.push(item);
    if (this.busy) return;
    this.busy = true;
    this.idle = this.workOff();
  }

  /** Drops the items that have not begun. */
  clear(): void {
    this.waiting.length = 0;
  }

  private async workOff(): Promise<void> {
    for (let next = this.waiting.shift(); next !== undefined; next = this.waiting.shift()) await this.carryOut(next);
    this.busy = false;
  }
}
