/** An event in virtual time. `seq` orders simultaneous events. */
export interface ScheduledEvent {
  readonly at: number;
  readonly seq: number;
  /** Null if the event was cancelled. */
  run: (() => void) | null;
}

/** A binary heap ordered by (virtual time, sequence number). It is the only source of time in a run. */
export class EventHeap {
  private readonly entries: ScheduledEvent[] = [];
  private seq = 0;

  get size(): number {
    return this.entries.length;
  }

  push(at: number, run: () => void): ScheduledEvent {
    const entry: ScheduledEvent = { at, seq: this.seq++, run };
    const { entries } = this;
    let i = entries.length;
    entries.push(entry);
    while (i > 0) {
      const up = (i - 1) >> 1;
      const parent = entries[up] as ScheduledEvent;
      if (parent.at < at || (parent.at === at && parent.seq < entry.seq)) break;
      entries[i] = parent;
      i = up;
    }
    entries[i] = entry;
    return entry;
  }

  /** The next event that was not cancelled. */
  next(): ScheduledEvent | undefined {
    while (this.entries[0]?.run === null) this.pop();
    return this.entries[0];
  }

  pop(): ScheduledEvent | undefined {
    const { entries } = this;
    const top = entries[0];
    const last = entries.pop();
    if (top === undefined || last === undefined || entries.length === 0) return top;
    const size = entries.length;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= size) break;
      const right = child + 1;
      if (right < size && before(entries[right] as ScheduledEvent, entries[child] as ScheduledEvent)) child = right;
      const below = entries[child] as ScheduledEvent;
      if (!before(below, last)) break;
      entries[i] = below;
      i = child;
    }
    entries[i] = last;
    return top;
  }
}

function before(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.seq < b.seq);
}
