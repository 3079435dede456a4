/** Writes log lines so that a reader that has stopped, such as a hung journal, blocks neither the process nor its exit. */
import { write, writeSync } from "node:fs";
import { hasCode } from "../errors.js";
import { deadlineAfter, pollUntil } from "../polling.js";

const STDERR = 2;
/** A pipe accepts this much entirely or not at all, so other writers cannot split a line. */
const BATCH_BYTES = 4096;
const BACKED_UP_BYTES = 16 * 1024;
export const QUEUE_MAX_BYTES = 8 * 1024 * 1024;
const RETRY_MS = 20;
/** A restarting leader has only seconds before it is fenced. */
const FLUSH_MS = 1_000;

export class LogWriter {
  /** Called when the log accepts lines again, with the number of those that did not fit or could not be written. */
  onDropped: (lines: number) => void = () => undefined;
  private readonly queue: Buffer[] = [];
  /** Includes the batch that is being written. */
  private bytes = 0;
  private dropped = 0;
  private blockedSinceMs: number | null = null;

  /** @param fd standard error, a regular file, or a descriptor in non-blocking mode. */
  constructor(private readonly fd: number) {}

  write(line: string): void {
    if (line === "") return;
    if (this.bytes >= QUEUE_MAX_BYTES) {
      this.dropped += 1;
      return;
    }
    const [buffer, isIdle] = [Buffer.from(line), this.bytes === 0];
    this.queue.push(buffer);
    this.bytes += buffer.length;
    if (isIdle) this.writeNext();
  }

  get isBackedUp(): boolean {
    return this.bytes >= BACKED_UP_BYTES;
  }

  /** Waits for at most a second, less the time for which the log has been blocked. Returns false if lines remain. */
  flush(): Promise<boolean> {
    const blockedMs = this.blockedSinceMs === null ? 0 : performance.now() - this.blockedSinceMs;
    return pollUntil(deadlineAfter(FLUSH_MS - blockedMs), 2, () => this.bytes === 0);
  }

  /** Writes what the reader accepts at once. For a process that is exiting. */
  writeRemaining(): void {
    if (this.queue.length === 0) return;
    this.setBlocking(false);
    try {
      for (const line of this.queue.splice(0)) if (writeSync(this.fd, line) < line.length) return;
    } catch {
      // The log is blocked or closed, so there is nowhere to report the error.
    }
  }

  private writeNext(): void {
    let size = 0;
    const firstBeyond = this.queue.findIndex(({ length }) => {
      size += length;
      return size > BATCH_BYTES;
    });
    const lines = this.queue.splice(0, firstBeyond === -1 ? this.queue.length : Math.max(1, firstBeyond));
    const batch = Buffer.concat(lines);
    this.setBlocking(false);
    write(this.fd, batch, (error, written) => {
      // Other programs on a terminal expect blocking mode.
      if (process.stderr.isTTY) this.setBlocking(true);
      if (hasCode(error, "EAGAIN")) return this.retryLater(lines);
      if (error !== null) this.dropped += lines.length;
      this.advance(batch, error === null ? written : batch.length);
      if (error === null) this.reportDropped();
    });
  }

  private retryLater(lines: readonly Buffer[]): void {
    this.queue.unshift(...lines);
    this.blockedSinceMs ??= performance.now();
    setTimeout(() => this.writeNext(), RETRY_MS).unref();
  }

  private advance(batch: Buffer, bytes: number): void {
    this.blockedSinceMs = null;
    this.bytes -= bytes;
    if (bytes < batch.length) this.queue.unshift(batch.subarray(bytes));
    if (this.bytes > 0) this.writeNext();
  }

  private reportDropped(): void {
    const { dropped } = this;
    if (dropped === 0 || this.isBackedUp) return;
    this.dropped = 0;
    this.onDropped(dropped);
  }

  /**
   * Node.js waits for its threads at exit, so not even they may block. The mode is set for each write, because starting
   * a child that inherits standard error resets it. Node.js has no public API for it. A regular file has no handle.
   */
  private setBlocking(isBlocking: boolean): void {
    if (this.fd !== STDERR) return;
    const stream = process.stderr as { _handle?: { setBlocking?(isBlocking: boolean): void } };
    stream._handle?.setBlocking?.(isBlocking);
  }
}

let shared: LogWriter | undefined;

/** The writer of standard error. It outlasts a reload, so that lines stay in order. */
export function stderrWriter(): LogWriter {
  if (shared === undefined) process.once("exit", () => shared?.writeRemaining());
  shared ??= new LogWriter(STDERR);
  return shared;
}

/** Undefined unless this process logs to standard error. */
export function stderrWriterIfUsed(): LogWriter | undefined {
  return shared;
}
