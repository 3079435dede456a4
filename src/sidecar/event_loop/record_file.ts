import { type FileHandle, open, rename } from "node:fs/promises";
import type { Event, Stamp } from "../../core/messages/events.js";
import type { State } from "../../core/state/state.js";
import type { Output } from "../../core/step.js";
import { Mutex } from "../../platform/mutex.js";
import type { Recorder } from "./record.js";
import { RecordEncoder, type RecordEntry } from "./record_encoder.js";

/** Steps are encoded and written in batches after this delay, so that recording does not slow the loop. */
const FLUSH_MS = 100;
/**
 * Recording stops if more steps than this are pending, so that a hung disk cannot exhaust memory. The sidecar
 * continues.
 */
const PENDING_MAX = 50_000;
/** A full file is renamed to FILE.1, replacing the previous one, so a recording uses about twice this size at most. */
const BYTES_MAX = 256 * 1024 * 1024;

const DENIED: ReadonlySet<string> = new Set(["EACCES", "EPERM"]);

export interface RecordFileOptions {
  readonly path: string;
  /** The file, if it is already open for appending and reading. */
  readonly file?: FileHandle | null;
  readonly initial: State;
  /** Called if recording stops while the sidecar continues. */
  readonly warn: (text: string, cause: unknown) => void;
  /** 256 MB by default. */
  readonly bytesMax?: number;
}

/**
 * Appends the steps of a loop to a file, after the recordings of earlier runs. `kill -9` loses unflushed steps and can
 * truncate the last line.
 */
export class RecordFile implements Recorder {
  private readonly options: RecordFileOptions;
  private readonly encoder: RecordEncoder;
  private file: FileHandle;
  private bytes: number;
  private pending: RecordEntry[] = [];
  private timer: NodeJS.Timeout | null = null;
  private readonly writes = new Mutex();
  private closing = false;
  private stopped = false;

  private constructor(options: RecordFileOptions, file: FileHandle, bytes: number) {
    this.options = options;
    this.encoder = new RecordEncoder(options.initial);
    this.file = file;
    this.bytes = bytes;
  }

  /** @throws if the file cannot be opened or written, so that the operator learns of it at startup. */
  static async open(options: RecordFileOptions): Promise<RecordFile> {
    const file = options.file ?? (await open(options.path, "a+", 0o600));
    const { size } = await file.stat();
    const end = Buffer.alloc(1);
    if (size > 0) await file.read(end, 0, 1, size - 1);
    const torn = size > 0 && end.toString() !== "\n";
    const record = new RecordFile(options, file, size);
    await record.write(`${torn ? "\n" : ""}${record.encoder.begin(false)}`);
    return record;
  }

  stepped(event: Event, stamp: Stamp, output: Output, state: State): void {
    this.add({ kind: "step", event, stamp, output, state });
  }

  dropped(event: Event, stamp: Stamp, reason: string): void {
    this.add({ kind: "dropped", event, stamp, reason });
  }

  broke(event: Event, stamp: Stamp, reason: string): void {
    this.add({ kind: "broke", event, stamp, reason });
  }

  persisted(): void {
    this.add({ kind: "persisted" });
  }

  /** Flushes the pending entries. The loop must have ended. */
  async close(): Promise<void> {
    await this.end();
    await this.file.close();
  }

  /** Like `close`, for a process that continues with another loop: a file handle passed in the options stays open. */
  async detach(): Promise<void> {
    await this.end();
    if (this.file !== this.options.file) await this.file.close();
  }

  private async end(): Promise<void> {
    this.add({ kind: "end" });
    // Do not rotate after the `end` line, however large the file is.
    this.closing = true;
    await this.flush();
    this.stopped = true;
  }

  private add(entry: RecordEntry): void {
    if (this.stopped) return;
    if (this.pending.length >= PENDING_MAX)
      return this.abort(new Error(`${PENDING_MAX} steps are waiting to be written`));
    this.pending.push(entry);
    this.timer ??= setTimeout(() => void this.flush(), FLUSH_MS).unref();
  }

  private flush(): Promise<void> {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    // Serialize writes to keep the lines in order.
    return this.writes.run(() => this.writePending().catch((error: unknown) => this.abort(error)));
  }

  private async writePending(): Promise<void> {
    if (this.stopped || this.pending.length === 0) return;
    const lines = this.pending.splice(0).map((entry) => this.encoder.encode(entry));
    await this.write(lines.join(""));
    if (this.bytes >= (this.options.bytesMax ?? BYTES_MAX) && !this.closing) await this.rotate();
  }

  /** Rotates the file between two batches. The `persisted` line of the last step can end up in the new file. */
  private async rotate(): Promise<void> {
    const { path } = this.options;
    try {
      await rename(path, `${path}.1`);
      await this.file.close();
      this.file = await open(path, "a", 0o600);
    } catch (error) {
      // The file was opened as root in a directory that this user cannot write to, so reuse the file.
      if (!DENIED.has((error as NodeJS.ErrnoException).code ?? "")) throw error;
      await this.file.truncate();
    }
    this.bytes = 0;
    await this.write(this.encoder.begin(true));
  }

  private async write(text: string): Promise<void> {
    await this.file.appendFile(text);
    this.bytes += Buffer.byteLength(text);
  }

  private abort(cause: unknown): void {
    if (this.stopped) return;
    this.stopped = true;
    this.pending = [];
    this.options.warn(
      `could not write to recording ${this.options.path}; the sidecar continues without recording`,
      cause,
    );
  }
}
