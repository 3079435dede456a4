/**
 * Forwards new lines of the server log to the sidecar's output. PostgreSQL keeps writing to the file, so a slow reader
 * of that output never blocks it, and the file buffers the lines that are waiting.
 */

import { errorMessage } from "../../platform/errors.js";
import { Mutex } from "../../platform/mutex.js";
import { Periodic } from "../../platform/periodic.js";
import { CollectorFollower } from "./collector_follower.js";
import { readLogPart } from "./collector_log.js";
import { logSize } from "./log_files.js";

/** One step reads at most this much. With the interval, this limits the CPU time that a flood of lines can use. */
const STEP_BYTES = 64 * 1024;
const STEP_LINES = 250;
const BACKLOG_INTERVAL_MS = 50;
const IDLE_INTERVAL_MS = 250;
/** A backlog must not delay the sidecar's exit. */
const FINAL_STEPS = 8;
/** Longer lines are cut off. If they were split instead, the logger might not recognize a password in them. */
export const LINE_BYTES = 8 * 1024;
const NEWLINE = 0x0a;

export interface LogForwarderOptions {
  readonly logFile: string;
  /** Its `current_logfiles` names the file to forward if the logging collector runs. */
  readonly dataDir: string;
  readonly write: (line: string, truncated: boolean) => void;
  /** Whether earlier output is still unwritten. Forwarding pauses meanwhile. */
  readonly isBackedUp: () => boolean;
  readonly warn: (text: string, cause?: unknown) => void;
}

export class LogForwarder {
  /** Whether `offset` refers to the newest rotated file, whose remaining lines precede those of the current log. */
  private inRotated = false;
  /** The start of an incomplete line. One byte more than the limit is kept, to detect a longer line. */
  private readonly line = Buffer.alloc(LINE_BYTES + 1);
  private lineLength = 0;
  private readonly mutex = new Mutex();
  private pauseMs = IDLE_INTERVAL_MS;
  private readonly polls = new Periodic(() => this.poll(), { pauseMs: () => this.pauseMs });
  private closed = false;
  private failure = "";
  private readonly collector: CollectorFollower;

  private constructor(
    private readonly options: LogForwarderOptions,
    private offset: number,
  ) {
    this.collector = new CollectorFollower(options.dataDir);
  }

  /** Starts at the end of the file, so that a restarted sidecar repeats no lines. */
  static async start(options: LogForwarderOptions): Promise<LogForwarder> {
    const forwarder = new LogForwarder(options, await logSize(options.logFile));
    await forwarder.step(() => forwarder.collector.poll(true).then(() => false));
    forwarder.polls.start();
    return forwarder;
  }

  /** Forwards the last lines, such as those of the server's shutdown, and stops. */
  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    void this.polls.stop();
    for (let steps = 0; steps < FINAL_STEPS; steps++) if (!(await this.step())) break;
    if (this.lineLength > 0) this.endLine();
  }

  /**
   * Runs a rotation between two steps, then continues in the rotated file.
   * @param rotate returns the offset in the old log at which the rotated file begins, or null if it did not rotate.
   */
  followRotation(rotate: () => Promise<number | null>): Promise<void> {
    return this.mutex.run(async () => {
      const begin = await rotate();
      if (begin === null) return;
      const skips = this.inRotated || this.offset < begin;
      if (skips) {
        this.lineLength = 0;
        this.options.warn("skipped lines of the PostgreSQL log: it was rotated before they could be forwarded");
      }
      this.offset = skips ? 0 : this.offset - begin;
      this.inRotated = true;
    });
  }

  private async poll(): Promise<void> {
    // A pause must not miss a rotation by the collector.
    const hasMore = await (this.options.isBackedUp()
      ? this.step(() => this.collector.poll().then(() => true))
      : this.step());
    this.pauseMs = hasMore ? BACKLOG_INTERVAL_MS : IDLE_INTERVAL_MS;
  }

  /** Returns whether more lines may be waiting. Reports a persistent error once. */
  private async step(work = () => this.forwardChunk()): Promise<boolean> {
    try {
      const hasMore = await this.mutex.run(work);
      this.failure = "";
      return hasMore;
    } catch (error) {
      const failure = errorMessage(error);
      if (failure !== this.failure) this.options.warn(`could not forward the PostgreSQL log: ${failure}`, error);
      this.failure = failure;
      return false;
    }
  }

  private async forwardChunk(): Promise<boolean> {
    const path = this.inRotated ? `${this.options.logFile}.1` : this.options.logFile;
    const size = await logSize(path);
    if (size > this.offset) {
      this.offset += this.forwardLines(await readLogPart(path, STEP_BYTES, () => this.offset));
      return true;
    }
    if (size === this.offset && !this.inRotated) {
      // The collector's lines follow those that the server wrote before starting it.
      await this.collector.poll();
      return this.collector.read(STEP_BYTES, (bytes) => this.forwardLines(bytes));
    }
    // The rotated file has ended, or another process has truncated or removed the log.
    if (size < this.offset && this.lineLength > 0) this.endLine();
    this.inRotated = false;
    this.offset = 0;
    return true;
  }

  /** Returns the number of bytes consumed. */
  private forwardLines(bytes: Buffer): number {
    let from = 0;
    for (let lines = 0; lines < STEP_LINES; lines++) {
      const end = bytes.indexOf(NEWLINE, from);
      this.lineLength += bytes.subarray(from, end < 0 ? undefined : end).copy(this.line, this.lineLength);
      if (end < 0) return bytes.length;
      this.endLine();
      from = end + 1;
    }
    return from;
  }

  private endLine(): void {
    const text = this.line.toString("utf8", 0, Math.min(this.lineLength, LINE_BYTES));
    if (text !== "") this.options.write(text, this.lineLength > LINE_BYTES);
    this.lineLength = 0;
  }
}
