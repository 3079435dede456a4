import type { SearchState } from "./search_state.js";

const CHUNK_INTS = 1 << 20;

/** The queue of unvisited worlds. Each is packed into a few integers, and chunks are freed once read. */
export class Frontier {
  length = 0;
  private readonly chunks: Int32Array[] = [];
  private writeAt = CHUNK_INTS;
  private readAt = 0;

  push({ locals, messages, facts, writes, crashes, attempts }: SearchState): void {
    const ints = 6 + locals.length + messages.length + facts.length;
    if (this.writeAt + ints > CHUNK_INTS) {
      this.chunks.push(new Int32Array(CHUNK_INTS));
      this.writeAt = 0;
    }
    const chunk = this.chunks.at(-1) as Int32Array;
    for (const list of [
      [locals.length, messages.length, facts.length, writes, crashes, attempts],
      locals,
      messages,
      facts,
    ])
      for (const value of list) chunk[this.writeAt++] = value;
    this.length++;
  }

  shift(): SearchState | undefined {
    if (this.length === 0) return undefined;
    // No world has 0 nodes, so a 0 marks the unused remainder of the chunk.
    if (this.readAt === CHUNK_INTS || this.chunks[0]?.[this.readAt] === 0) {
      this.chunks.shift();
      this.readAt = 0;
    }
    const [nodes, messages, facts] = [this.next(), this.next(), this.next()];
    const [writes, crashes, attempts] = [this.next(), this.next(), this.next()];
    this.length--;
    return {
      locals: this.list(nodes),
      messages: this.list(messages),
      facts: this.list(facts),
      writes,
      crashes,
      attempts,
    };
  }

  private next(): number {
    return this.chunks[0]?.[this.readAt++] as number;
  }

  private list(count: number): number[] {
    const list: number[] = [];
    for (let i = 0; i < count; i++) list.push(this.next());
    return list;
  }
}

/** A growable array of uint32 values, large enough for one entry per state. */
export class Uint32List {
  length = 0;
  private numbers = new Uint32Array(1 << 16);

  push(value: number): void {
    if (this.length === this.numbers.length) {
      const larger = new Uint32Array(this.length * 2);
      larger.set(this.numbers);
      this.numbers = larger;
    }
    this.numbers[this.length++] = value;
  }

  at(i: number): number {
    return this.numbers[i] ?? 0;
  }
}
