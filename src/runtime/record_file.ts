import { type FileHandle, open, rename } from "node:fs/promises";
import type { Event, Stamp } from "../core/messages/events.js";
import type { State } from "../core/state/state.js";
import type { Output } from "../core/step.js";
import type { Recorder } from "./record.js";
import { type Happening, RecordEncoder } from "./record_encoder.js";

/** Steps are encoded and written this much later, in one piece, so that the loop is never slowed. */
const FLUSH_MS = 100;
/**
 * If more steps than this wait, the record ends and the sidecar goes on: a disk that hangs must not fill the memory.
 */
const WAITING_MAX = 50_000;
/** A full file is renamed to FILE.1 and replaces the one before, so a record never takes much more than twice this. */
const BYTES_MAX = 256 * 1024 * 1024;

const DENIED: ReadonlySet<string> = new Set(["EACCES", "EPERM"]);

export interface RecordFileOptions {
  readonly path: string;
  /** The file, if it is open already: to append and to read. */
  readonly file?: FileHandle | null;
  readonly initial: State;
  /** Called if the record ends before the sidecar does. */
  readonly warn: (text: string, cause: unknown) => void;
  /** 256 MB by default. */
  readonly bytesMax?: number;
}

/**
 * Appends what a loop does to a file, behind the records of earlier sidecars. `kill -9` loses what was not flushed yet,
 * and may cut off the last line.
 */
export class RecordFile implements Recorder {
  private readonly options: RecordFileOptions;
  private readonly encoder: RecordEncoder;
  private file: FileHandle;
  private bytes: number;
  private waiting: Happening[] = [];
  private timer: NodeJS.Timeout | null = null;
  private flushing: Promise<void> = Promise.resolve();
  private closing = false;
  private over = false;

  private constructor(options: RecordFileOptions, file: FileHandle, bytes: number) {
    this.options = options;
    this.encoder = new RecordEncoder(options.initial);
    this.file = file;
    this.bytes = bytes;
  }

  /** @throws when the file cannot be opened or written: an operator who wants a record must not find out later. */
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

  /** Writes what is left. The loop must have ended. */
  async close(): Promise<void> {
    await this.end();
    await this.file.close();
  }

  /** The same for a process that goes on with another loop: a file that it had opened before stays open. */
  async leave(): Promise<void> {
    await this.end();
    if (this.file !== this.options.file) await this.file.close();
  }

  private async end(): Promise<void> {
    this.add({ kind: "end" });
    // After this line no new file begins, however full this one is.
    this.closing = true;
    await this.flush();
    this.over = true;
  }

  private add(what: Happening): void {
    if (this.over) return;
    if (this.waiting.length >= WAITING_MAX) return this.giveUp(new Error(`${WAITING_MAX} steps wait to be written`));
    this.waiting.push(what);
    this.timer ??= setTimeout(() => void this.flush(), FLUSH_MS).unref();
  }

  private flush(): Promise<void> {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    // One write after the other, or lines could overtake one another.
    this.flushing = this.flushing.then(() => this.writeWaiting()).catch((error: unknown) => this.giveUp(error));
    return this.flushing;
  }

  private async writeWaiting(): Promise<void> {
    if (this.over || this.waiting.length === 0) return;
    const lines = this.waiting.splice(0).map((what) => this.encoder.encode(what));
    await this.write(lines.join(""));
    if (this.bytes >= (this.options.bytesMax ?? BYTES_MAX) && !this.closing) await this.beginAnew();
  }

  /** Begins a new file, between two batches. The `persisted` line of the last step may then stand in the new one. */
  private async beginAnew(): Promise<void> {
    const { path } = this.options;
    try {
      await rename(path, `${path}.1`);
      await this.file.close();
      this.file = await open(path, "a", 0o600);
    } catch (error) {
      // The file was opened as root, in a folder that this user may not write: go on in the same file.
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

  private giveUp(cause: unknown): void {
    if (this.over) return;
    this.over = true;
    this.waiting = [];
    this.options.warn(`the record ${this.options.path} ends here; the sidecar goes on without it`, cause);
  }
}
