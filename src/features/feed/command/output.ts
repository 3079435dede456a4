/** Writes the output of a CDC stream, and determines when it is safe to acknowledge. */
import { fstatSync, fsync } from "node:fs";
import type { Writable } from "node:stream";
import { promisify } from "node:util";
import { printable } from "../../../cli/output/terminal.js";
import { withTimeout } from "../../../platform/polling.js";
import type { Change, Table, Transaction } from "../api.js";

/** How long the consumer may take to read the remaining output when the stream stops. */
const DRAIN_TIMEOUT_MS = 2_000;
const CHUNK_CHARACTERS = 1 << 16;

export type FeedStdout = Writable & { readonly fd?: number; readonly isTTY?: boolean };

/** Classifies stdout. A device is a terminal or /dev/null. A program may hold lines that it has not processed yet. */
export function kindOfOutput({ fd }: FeedStdout): "file" | "device" | "program" {
  const stats = fd === undefined ? null : fstatSync(fd);
  if (stats?.isFile() === true) return "file";
  return stats?.isCharacterDevice() === true ? "device" : "program";
}

export interface FeedOutputOptions {
  readonly stdout: FeedStdout;
  /** Called with the LSN of the last transaction that is completely written and, for a file, flushed to disk. */
  readonly written: (lsn: string) => void;
  /** Called if the output cannot be flushed to disk. */
  readonly failed: (error: unknown) => void;
  /** Aborted when the stream stops, so that a stalled consumer cannot block the exit. */
  readonly signal: AbortSignal;
}

export class FeedOutput {
  readonly #options: FeedOutputOptions;
  readonly #stdout: FeedStdout;
  /** The file descriptor to fsync, or null if stdout is not a file. */
  readonly #file: number | null;
  #text = "";
  /** The LSN of the last complete transaction in `#text`. */
  #lsn: string | null = null;
  #scheduled = false;
  #saving: Promise<void> | null = null;
  #unsaved: string | null = null;

  constructor(options: FeedOutputOptions) {
    this.#options = options;
    this.#stdout = options.stdout;
    this.#file = kindOfOutput(options.stdout) === "file" ? (options.stdout.fd ?? null) : null;
    // A killed process may have left a partial line.
    if (this.#file !== null && fstatSync(this.#file).size > 0) this.#text = "\n";
  }

  /** Returns a promise to await if the consumer applies backpressure. */
  write(lines: string): Promise<void> | null {
    this.#text += lines;
    if (this.#text.length >= CHUNK_CHARACTERS) return this.#flush();
    this.#schedule();
    return null;
  }

  commit(lines: string, lsn: string): Promise<void> | null {
    this.#lsn = lsn;
    return this.write(lines);
  }

  /** Resolves to true once all output is written and reported, or to false if the consumer does not read it in time. */
  async end(): Promise<boolean> {
    const written = new Promise<boolean>((resolve) => {
      void this.#flush();
      this.#stdout.write("", () => resolve(true));
    });
    const all = await withTimeout(written, DRAIN_TIMEOUT_MS, () => false);
    if (all) await this.#saving;
    return all;
  }

  /** Batches the lines of one event loop iteration into a single write. */
  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      void this.#flush();
    });
  }

  #flush(): Promise<void> | null {
    // JSON does not escape U+0080 to U+009F, some of which are terminal control codes.
    const text = this.#stdout.isTTY === true ? printable(this.#text) : this.#text;
    const lsn = this.#lsn;
    if (text === "") return null;
    this.#text = "";
    this.#lsn = null;
    const hasCapacity = this.#stdout.write(text, (error) => {
      if (lsn === null || error) return;
      this.#unsaved = lsn;
      this.#saving ??= this.#save();
    });
    const { signal } = this.#options;
    if (hasCapacity || this.#stdout.destroyed || signal.aborted) return null;
    return new Promise((resolve) => {
      const resume = () => {
        this.#stdout.off("drain", resume).off("close", resume);
        signal.removeEventListener("abort", resume);
        resolve();
      };
      this.#stdout.on("drain", resume).on("close", resume);
      signal.addEventListener("abort", resume);
    });
  }

  async #save(): Promise<void> {
    try {
      while (this.#unsaved !== null) {
        const lsn = this.#unsaved;
        this.#unsaved = null;
        if (this.#file !== null) await promisify(fsync)(this.#file);
        this.#options.written(lsn);
      }
    } catch (error) {
      this.#options.failed(error);
    }
    this.#saving = null;
  }
}

/** See docs/connecting/cdc.md#output-format for the meaning of the lines, and `feedLineShape` for their schema. */
export function beginLine({ lsn, snapshot, committedAt }: Transaction): string {
  return line({ kind: "begin", lsn, snapshot, at: committedAt.toISOString() });
}

export function commitLine({ lsn }: Transaction): string {
  return line({ kind: "commit", lsn });
}

/** Formats changes. A change is preceded by a description of its table if that is new or its columns have changed. */
export class ChangeLines {
  /** The last description of each table, by name. After a failover, an unchanged table arrives as a new object. */
  readonly #described = new Map<string, string>();
  readonly #known = new WeakSet<Table>();

  of(change: Change): string {
    if (change.kind === "truncate") {
      const { tables, cascade, restartIdentity } = change;
      const named = tables.map(({ schema, name }) => ({ schema, table: name }));
      return line({ kind: "truncate", tables: named, cascade, restart_identity: restartIdentity });
    }
    const { table, kind } = change;
    const { schema, name } = table;
    const where = { kind, schema, table: name };
    if (change.kind === "insert") return this.#new(table) + line({ ...where, row: change.row });
    if (change.kind === "delete") return this.#new(table) + line({ ...where, key: change.key });
    const { key, row, unchanged } = change;
    return this.#new(table) + line({ ...where, key, row, unchanged });
  }

  #new(table: Table): string {
    if (this.#known.has(table)) return "";
    this.#known.add(table);
    const { schema, name, columns } = table;
    const id = JSON.stringify([schema, name]);
    const described = line({ kind: "table", schema, table: name, columns });
    if (this.#described.get(id) === described) return "";
    this.#described.set(id, described);
    return described;
  }
}

function line(value: object): string {
  return `${JSON.stringify(value)}\n`;
}
