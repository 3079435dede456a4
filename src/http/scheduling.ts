/** Limits the share of the event loop that HTTP clients can use. */
import type { Answer } from "./connection.js";

/**
 * Runs at most one HTTP task per event loop iteration. Protocol work runs between tasks, so a burst of a thousand
 * requests delays a lease or promise only by the cost of one request.
 */
export class Turns {
  private readonly waiting: (() => void)[] = [];

  /**
   * Resolves in a later iteration, one caller at a time. The code after the `await` runs before the next caller is
   * resumed.
   */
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

/** Roughly the interval at which sidecars exchange their status. */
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

/** Caches responses briefly, so that the rendering cost does not grow with the number of clients. */
export class KeptAnswers {
  private readonly options: KeptAnswersOptions;
  private readonly kept = new Map<string, Kept>();

  constructor(options: KeptAnswersOptions) {
    this.options = options;
  }

  /**
   * At most one rendering per name runs at a time, and renderings start at least `FRESH_MS` apart.
   * @param name a key from a fixed set, never client input.
   */
  async get(name: string, render: () => Promise<Answer>): Promise<Answer> {
    const { turns, nowMs } = this.options;
    const known = this.kept.get(name);
    if (known !== undefined && (!known.done || nowMs() - known.askedMs < FRESH_MS)) {
      const answer = await known.answer;
      // All callers that waited for this rendering resume at once, so spread them out again.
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
