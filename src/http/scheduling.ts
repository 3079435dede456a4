/** Limits the share of the event loop that HTTP clients can use. */
import type { Answer } from "./connection.js";

/**
 * Work for HTTP clients takes one place in each turn of the sidecar's event loop. Between two places the loop serves the
 * protocol: a thousand requests at once delay a lease or a promise by the cost of one.
 */
export class Turns {
  private readonly waiting: (() => void)[] = [];

  /** Resolves in a later turn of the event loop, alone: code after the `await` runs before the next place is given. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.push(resolve);
      if (this.waiting.length === 1) setImmediate(() => this.give());
    });
  }

  private give(): void {
    this.waiting.shift()?.();
    if (this.waiting.length > 0) setImmediate(() => this.give());
  }
}

/** Sidecars tell each other their status about as often. */
const FRESH_MS = 250;

export interface KeptAnswersOptions {
  readonly turns: Turns;
  readonly nowMs: () => number;
}

interface Kept {
  readonly askedMs: number;
  readonly answer: Promise<Answer>;
  done: boolean;
}

/** Keeps answers for a moment: their cost does not grow with the number of clients that ask. */
export class KeptAnswers {
  private readonly options: KeptAnswersOptions;
  private readonly kept = new Map<string, Kept>();

  constructor(options: KeptAnswersOptions) {
    this.options = options;
  }

  /**
   * At most one rendering of a name is under way, and a new one begins `FRESH_MS` after the last one began, or later.
   * @param name from a fixed set: no text of a client.
   */
  async get(name: string, render: () => Promise<Answer>): Promise<Answer> {
    const { turns, nowMs } = this.options;
    const known = this.kept.get(name);
    if (known !== undefined && (!known.done || nowMs() - known.askedMs < FRESH_MS)) {
      const answer = await known.answer;
      // All who waited for one rendering go on at the same moment.
      await turns.next();
      return answer;
    }
    const kept: Kept = { askedMs: nowMs(), answer: render(), done: false };
    this.kept.set(name, kept);
    try {
      return await kept.answer;
    } catch (error) {
      this.kept.delete(name);
      throw error;
    } finally {
      kept.done = true;
    }
  }
}
