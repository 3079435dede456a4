/** Limits the share of the event loop that HTTP clients can use. */
import type { HttpResponse } from "./connection.js";

/**
 * Runs at most one HTTP task per event loop iteration. Protocol work runs between tasks, so a burst of a thousand
 * requests delays a lease or promise only by the cost of one request.
 */
export class RequestScheduler {
  private readonly waiting: (() => void)[] = [];

  /**
   * Resolves in a later iteration, one caller at a time. The code after the `await` runs before the next caller is
   * resumed.
   */
  next(): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.push(resolve);
      if (this.waiting.length === 1) setImmediate(() => this.resumeNext());
    });
  }

  private resumeNext(): void {
    this.waiting.shift()?.();
    if (this.waiting.length > 0) setImmediate(() => this.resumeNext());
  }
}

/** Roughly the interval at which sidecars exchange their status. */
const CACHE_TTL_MS = 250;

export interface ResponseCacheOptions {
  readonly scheduler: RequestScheduler;
  readonly nowMs: () => number;
}

interface CacheEntry {
  readonly startedMs: number;
  readonly response: Promise<HttpResponse>;
  done: boolean;
}

/** Caches responses briefly, so that the rendering cost does not grow with the number of clients. */
export class ResponseCache {
  private readonly options: ResponseCacheOptions;
  private readonly entries = new Map<string, CacheEntry>();

  constructor(options: ResponseCacheOptions) {
    this.options = options;
  }

  /**
   * At most one rendering per name runs at a time, and renderings start at least `CACHE_TTL_MS` apart.
   * @param name a key from a fixed set, never client input.
   */
  async get(name: string, render: () => Promise<HttpResponse>): Promise<HttpResponse> {
    const { scheduler, nowMs } = this.options;
    const cached = this.entries.get(name);
    if (cached !== undefined && (!cached.done || nowMs() - cached.startedMs < CACHE_TTL_MS)) {
      const response = await cached.response;
      // All callers that waited for this rendering resume at once, so spread them out again.
      await scheduler.next();
      return response;
    }
    const entries: CacheEntry = { startedMs: nowMs(), response: render(), done: false };
    this.entries.set(name, entries);
    try {
      return await entries.response;
    } catch (error) {
      this.entries.delete(name);
      throw error;
    } finally {
      entries.done = true;
    }
  }
}
