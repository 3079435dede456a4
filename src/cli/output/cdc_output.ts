/** Where the lines of a feed go, and when what was written is safe enough to be acknowledged. */
import { fstatSync, fsync } from "node:fs";
import type { Writable } from "node:stream";
import { promisify } from "node:util";
import type { Change, Table, Transaction } from "../../feed/api.js";
import { withTimeout } from "../../platform/polling.js";
import { printable } from "./terminal.js";

/** At the end of a feed, a reader has so long to take what is left. */
const READER_MS = 2_000;
const CHUNK_CHARACTERS = 1 << 16;

/** What a process has as its standard output. */
export type FeedStdout = Writable & { readonly fd?: number; readonly isTTY?: boolean };

/** A program that reads may have lines that it has not handled yet. A device is a terminal or /dev/null. */
export function kindOfOutput({ fd }: FeedStdout): "file" | "device" | "program" {
  const stats = fd === undefined ? null : fstatSync(fd);
  if (stats?.isFile() === true) return "file";
  return stats?.isCharacterDevice() === true ? "device" : "program";
}

export interface FeedOutputOptions {
  readonly stdout: FeedStdout;
  /** Told up to which transaction all lines are written, and on disk if they go to a file. */
  readonly written: (lsn: string) => void;
  /** Told if the disk does not take them. */
  readonly failed: (error: unknown) => void;
  /** Aborts when the feed ends: a reader that hangs must not keep it. */
  readonly signal: AbortSignal;
}

export class FeedOutput {
  readonly #options: FeedOutputOptions;
  readonly #stdout: FeedStdout;
  /** Of the file to synchronize; null: it is none. */
  readonly #file: number | null;
  #text = "";
  /** The last transaction that `#text` ends. */
  #lsn: string | null = null;
  #scheduled = false;
  #saving: Promise<void> | null = null;
  #unsaved: string | null = null;

  constructor(options: FeedOutputOptions) {
    this.#options = options;
    this.#stdout = options.stdout;
    this.#file = kindOfOutput(options.stdout) === "file" ? (options.stdout.fd ?? null) : null;
    // A feed that was killed may have left half a line.
    if (this.#file !== null && fstatSync(this.#file).size > 0) this.#text = "\n";
  }

  /** Returns a promise if the reader is behind. */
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

  /** Resolves when all is written, and told; false: the reader does not take it. */
  async end(): Promise<boolean> {
    const written = new Promise<boolean>((resolve) => {
      void this.#flush();
      this.#stdout.write("", () => resolve(true));
    });
    const all = await withTimeout(written, READER_MS, () => false);
    if (all) await this.#saving;
    return all;
  }

  /** Lines that come together are written together. */
  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      void this.#flush();
    });
  }

  #flush(): Promise<void> | null {
    // JSON leaves U+0080 to U+009F as they are, and a terminal takes some of them for commands.
    const text = this.#stdout.isTTY === true ? printable(this.#text) : this.#text;
    const lsn = this.#lsn;
    if (text === "") return null;
    this.#text = "";
    this.#lsn = null;
    const goesOn = this.#stdout.write(text, (error) => {
      if (lsn === null || error) return;
      this.#unsaved = lsn;
      this.#saving ??= this.#save();
    });
    const { signal } = this.#options;
    if (goesOn || this.#stdout.destroyed || signal.aborted) return null;
    return new Promise((resolve) => {
      const go = () => {
        this.#stdout.off("drain", go).off("close", go);
        signal.removeEventListener("abort", go);
        resolve();
      };
      this.#stdout.on("drain", go).on("close", go);
      signal.addEventListener("abort", go);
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

/** The lines of `quorate feed`: docs/connecting/cdc.md#output-format says what they mean, and `feedLineShape` what they look like. */
export function beginLine({ lsn, snapshot, committedAt }: Transaction): string {
  return line({ kind: "begin", lsn, snapshot, at: committedAt.toISOString() });
}

export function commitLine({ lsn }: Transaction): string {
  return line({ kind: "commit", lsn });
}

/** Writes changes, and before each change the tables that are new or have other columns than before. */
export class ChangeLines {
  /** By name, the last description. After a failover the same columns come as another object. */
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
