/** Polls each node independently, so that an unresponsive node does not delay the others. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Answer } from "./status_query.js";

export interface PollingOptions {
  readonly ids: readonly string[];
  /** Must not reject, and must return soon after the signal aborts. */
  readonly ask: (id: string, signal: AbortSignal) => Promise<Answer>;
  readonly everyMs: number;
  readonly signal: AbortSignal;
}

/** A node's last response stays valid until the next one is overdue by this much. */
const LATE_MS = 1000;

export class Polling {
  /** Resolves when every node has responded or failed once. */
  readonly complete: Promise<unknown>;
  private readonly options: PollingOptions;
  private readonly latest = new Map<string, { readonly answer: Answer; readonly atMs: number }>();

  constructor(options: PollingOptions) {
    this.options = options;
    this.complete = Promise.all(options.ids.map((id) => this.poll(id)));
  }

  /** The latest response of each node. */
  answers(): Answer[] {
    const nowMs = performance.now();
    return this.options.ids.map((id) => {
      const known = this.latest.get(id);
      if (known === undefined) return { id, status: null, reason: "no response yet", certificateUntilMs: null };
      const silentMs = nowMs - known.atMs;
      if (known.answer.status === null || silentMs < this.options.everyMs + LATE_MS) return known.answer;
      const reason = `no response for ${Math.round(silentMs / 100) / 10} s`;
      return { id, status: null, reason, certificateUntilMs: null };
    });
  }

  /** Resolves after the first response. Polling continues until the signal aborts. */
  private async poll(id: string): Promise<void> {
    const { ask, signal, everyMs } = this.options;
    const startedMs = performance.now();
    const answer = await ask(id, signal);
    if (signal.aborted) return;
    this.latest.set(id, { answer, atMs: performance.now() });
    const restMs = Math.max(0, everyMs - (performance.now() - startedMs));
    void pause(restMs, signal).then(() => (signal.aborted ? undefined : this.poll(id)));
  }
}

/** Sleeps, and returns early without an error if the signal aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(ms, undefined, { signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}
