/** Polls each node independently, so that an unresponsive node does not delay the others. */

import { abortableSleep } from "../waiting.js";
import type { StatusResponse } from "./status_query.js";

export interface PollingOptions {
  readonly ids: readonly string[];
  /** Must not reject, and must return soon after the signal aborts. */
  readonly fetchNode: (id: string, signal: AbortSignal) => Promise<StatusResponse>;
  readonly intervalMs: number;
  readonly signal: AbortSignal;
}

/** A node's last response stays valid until the next one is overdue by this much. */
const OVERDUE_MS = 1000;

export class StatusPoller {
  /** Resolves when every node has responded or failed once. */
  readonly complete: Promise<unknown>;
  private readonly options: PollingOptions;
  private readonly latest = new Map<string, { readonly answer: StatusResponse; readonly atMs: number }>();

  constructor(options: PollingOptions) {
    this.options = options;
    this.complete = Promise.all(options.ids.map((id) => this.poll(id)));
  }

  /** The latest response of each node. */
  answers(): StatusResponse[] {
    const nowMs = performance.now();
    return this.options.ids.map((id) => {
      const last = this.latest.get(id);
      if (last === undefined) return { id, status: null, reason: "no response yet", certificateUntilMs: null };
      const ageMs = nowMs - last.atMs;
      if (last.answer.status === null || ageMs < this.options.intervalMs + OVERDUE_MS) return last.answer;
      const reason = `no response for ${Math.round(ageMs / 100) / 10} s`;
      return { id, status: null, reason, certificateUntilMs: null };
    });
  }

  /** Resolves after the first response. Polling continues until the signal aborts. */
  private async poll(id: string): Promise<void> {
    const { fetchNode, signal, intervalMs } = this.options;
    const startedMs = performance.now();
    const response = await fetchNode(id, signal);
    if (signal.aborted) return;
    this.latest.set(id, { answer: response, atMs: performance.now() });
    const delayMs = Math.max(0, intervalMs - (performance.now() - startedMs));
    void abortableSleep(delayMs, signal).then(() => (signal.aborted ? undefined : this.poll(id)));
  }
}
