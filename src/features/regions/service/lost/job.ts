/** Long work in a sidecar, which a command starts and then polls with the same request. */
import { setTimeout as delay } from "node:timers/promises";
import { CodedError } from "../../../../platform/errors.js";
import type { LostResponse } from "../../schema/lost.js";

/** A request waits this long for the result before it reports progress. */
const POLL_MS = 1_000;

/** Reports progress, and throws once the sidecar is stopping. */
export type Progress = (text: string) => void;

/** Runs one piece of work at a time. It continues if the command is interrupted. */
export class Job {
  private running: { readonly key: string; readonly result: Promise<LostResponse> } | null = null;
  private progress = "";
  private isClosed = false;

  /** The result goes to the next request with the same key. */
  async poll(key: string, work: (progress: Progress) => Promise<LostResponse>): Promise<LostResponse> {
    if (this.running === null) {
      this.progress = "starting";
      const result = work((text) => {
        if (this.isClosed) throw new CodedError("stopping", "the sidecar is stopping. Hint: repeat the command.");
        this.progress = text;
      });
      this.running = { key, result };
    }
    const { running } = this;
    const hasEnded = await Promise.race([
      Promise.allSettled([running.result]).then(() => true),
      delay(POLL_MS, false, { ref: false }),
    ]);
    if (hasEnded && this.running === running) this.running = null;
    return hasEnded && running.key === key ? running.result : { kind: "working", progress: this.progress };
  }

  /** Cancels the work, and resolves once it has stopped writing files. */
  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.allSettled([this.running?.result]);
  }
}
