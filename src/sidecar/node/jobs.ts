/**
 * Long work in a sidecar, outside the core. A job continues if the command that started it is interrupted, and lasts
 * only as long as the sidecar. `quorate status` lists it, and `quorate cancel --job` cancels it.
 */

import { randomBytes } from "node:crypto";
import { EventEmitter } from "node:events";
import { errorCodeOf, Failure } from "../../core/failure.js";
import type { CancelOutcome } from "../../core/messages/admin_requests.js";
import type { LogEvent } from "../../core/messages/effects.js";
import { errorMessage } from "../../platform/errors.js";
import { withTimeout } from "../../platform/polling.js";

/** Less than `quorate cancel` waits for a response. */
const STOP_WAIT_MS = 3_000;

export interface JobOptions {
  /** Random by default. Jobs that belong together have the same id on all nodes. */
  readonly id?: string;
  /** What the job does, and who requested it. */
  readonly description: string;
  /** Of the request that waits for this job before it reaches the core. Ctrl-C then cancels the job. */
  readonly cause?: string;
  /** Needs no disk space, so a scheduled test restore does not yield to it. */
  readonly isCheck?: boolean;
  /** For work that tracks its own progress, instead of calling `progress`. */
  readonly measure?: () => Pick<Job, "phase" | "percent">;
}

export class Job {
  readonly id: string;
  state: "queued" | "running" | "succeeded" | "failed" = "queued";
  phase = "waiting";
  percent: number | null = null;
  error: { readonly code: string; readonly message: string } | null = null;
  /** Why the job can no longer be cancelled, or null. */
  tooLate: string | null = null;
  readonly createdMs = performance.now();
  endedMs: number | null = null;
  /** Never rejects. */
  readonly ended: Promise<void>;
  private onEnded: () => void = () => undefined;
  private readonly aborted = new AbortController();
  /** The work must stop when it aborts. After a cancellation, the reason has the code `cancelled`. */
  readonly signal = this.aborted.signal;

  constructor(readonly options: JobOptions) {
    this.id = options.id ?? randomBytes(6).toString("hex");
    this.ended = new Promise((resolve) => {
      this.onEnded = resolve;
    });
  }

  get hasEnded(): boolean {
    return this.endedMs !== null;
  }

  /** Ends the job with the outcome of the work, and passes that on. */
  async run<T>(work: (job: Job) => Promise<T>): Promise<T> {
    this.progress("starting");
    try {
      const result = await work(this);
      this.succeed();
      return result;
    } catch (cause) {
      const error = this.signal.aborted ? this.signal.reason : cause;
      this.fail(error, "failed");
      throw error;
    }
  }

  /** @param fraction from 0 to 1. */
  progress(phase: string, fraction: number | null = null): void {
    if (this.hasEnded) return;
    this.state = "running";
    this.phase = phase;
    this.percent = fraction === null ? null : Math.floor(100 * Math.min(1, Math.max(0, fraction)));
  }

  /**
   * Call before the first step that cannot be undone, so that either the cancellation or that step happens, never both.
   *
   * Example: `restore --remove-previous` archives WAL, calls this, and deletes the directory. A cancellation that arrives
   * with the last archived segment makes this throw, and the directory stays. One that arrives a moment later is refused.
   */
  passPointOfNoReturn(reason: string): void {
    this.signal.throwIfAborted();
    this.tooLate = reason;
  }

  /** For the job's owner, which may also abort it after the point of no return. Resolves when the job has ended. */
  abort(reason?: Error): Promise<void> {
    this.aborted.abort(reason);
    return this.ended;
  }

  succeed(): void {
    this.end("succeeded");
  }

  fail(error: unknown, defaultCode: string): void {
    this.error = { code: errorCodeOf(error, defaultCode), message: errorMessage(error) };
    this.end("failed");
  }

  private end(state: "succeeded" | "failed"): void {
    this.state = state;
    this.phase = state;
    this.percent = null;
    this.endedMs = performance.now();
    this.onEnded();
  }
}

/** The unfinished jobs of a node. */
export class JobRegistry extends EventEmitter<{ ended: [Job] }> {
  private readonly jobs = new Set<Job>();

  constructor(
    private readonly node: string,
    private readonly logEvent: (event: LogEvent) => void,
  ) {
    super();
  }

  /** Lists the job until it ends. */
  add<J extends Job>(job: J): J {
    this.jobs.add(job);
    void job.ended.then(() => {
      this.jobs.delete(job);
      this.emit("ended", job);
    });
    return job;
  }

  some(matches: (job: Job) => boolean): boolean {
    return [...this.jobs].some(matches);
  }

  /** For work whose request waits for the result. */
  run<T>(description: string, work: (job: Job) => Promise<T>, options?: Pick<JobOptions, "isCheck">): Promise<T> {
    return this.add(new Job({ description, ...options })).run(work);
  }

  /** The entries for `orders` in the status. */
  status() {
    return [...this.jobs].map((job) => {
      const { phase, percent } = job.options.measure?.() ?? job;
      return {
        node: this.node,
        job: job.id,
        order: job.options.description,
        waits_for: job.tooLate ?? (percent === null ? phase : `${phase}, ${percent}%`),
        left_ms: null,
        cancellable: job.tooLate === null && !job.signal.aborted,
      };
    });
  }

  /**
   * Returns null unless the cause of the CancelOrder request identifies a job. The request is then for the core.
   *
   * Example: the nightly backup has run for three hours, and a switchover waits for a long transaction. Ctrl-C sends the
   * switchover's cause, and `quorate cancel` sends null. Both end the switchover, and neither names the backup.
   */
  cancel(cause: string | null): Promise<CancelOutcome> | null {
    const job = [...this.jobs].find(({ id, options }) => id === cause || options.cause === cause);
    return job === undefined ? null : this.cancelJob(job);
  }

  private async cancelJob(job: Job): Promise<CancelOutcome> {
    const order = job.options.description;
    if (job.tooLate !== null) return { order, takenBack: false, reason: job.tooLate };
    const text = `job cancelled by an operator: ${order}`;
    this.logEvent({ kind: "note", level: "info", mark: "order_cancelled", text, data: { kind: "job" } });
    await withTimeout(job.abort(new Failure("cancelled", text)), STOP_WAIT_MS, () => undefined, { ref: false });
    if (job.state === "succeeded") return { order, takenBack: false, reason: "the job has just completed" };
    return { order, takenBack: true, reason: job.hasEnded ? "" : "the job is still stopping; check quorate status" };
  }
}
