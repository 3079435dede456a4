/** Reads the rows of one COPY in batches, with a bounded buffer and backpressure. */
import type { Client, Connection, Submittable } from "pg";

/** The buffer limit, in characters. It can be exceeded by one socket read. */
const BUFFER_MAX_CHARS = 1 << 20;

/** One row, in the order of its columns. */
export type Values = readonly (string | null)[];

/** https://www.postgresql.org/docs/current/sql-copy.html */
const ESCAPES: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };

export class TableCopy implements Submittable {
  readonly #command: string;
  #connection: Connection | null = null;
  #lines: string[] = [];
  #bufferedChars = 0;
  #paused = false;
  #dropped = false;
  #done = false;
  #failure: unknown = null;
  #wake: () => void = () => undefined;

  /** @param command a COPY TO STDOUT in text format. */
  constructor(client: Client, command: string) {
    this.#command = command;
    client.query(this);
  }

  submit(connection: Connection): void {
    this.#connection = connection;
    connection.query(this.#command);
  }

  /** Returns the buffered rows (at least one), or null at the end. */
  async next(): Promise<readonly Values[] | null> {
    while (this.#lines.length === 0 && !this.#done) await this.#waitForEvent();
    if (this.#failure !== null) throw this.#failure;
    const lines = this.#lines;
    this.#lines = [];
    this.#bufferedChars = 0;
    this.#resume();
    return lines.length === 0 ? null : lines.map(parseCopyLine);
  }

  get done(): boolean {
    return this.#done;
  }

  /** Discards the remaining rows. Resolves when PostgreSQL has ended the command. */
  async drop(): Promise<void> {
    this.#dropped = true;
    this.#lines = [];
    this.#resume();
    while (!this.#done) await this.#waitForEvent();
  }

  #waitForEvent(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #resume(): void {
    if (this.#paused) this.#connection?.stream.resume();
    this.#paused = false;
  }

  handleCopyData({ chunk }: { readonly chunk: Buffer }): void {
    if (this.#dropped) return;
    // Each message is one row, ending in a newline. Copy it now, because `pg` reuses the buffer.
    const line = chunk.toString("utf8", 0, chunk.length - 1);
    this.#lines.push(line);
    this.#bufferedChars += line.length;
    if (this.#bufferedChars >= BUFFER_MAX_CHARS && !this.#paused) {
      this.#paused = true;
      this.#connection?.stream.pause();
    }
    this.#wake();
  }

  handleError(error: unknown): void {
    this.#failure ??= error;
    this.handleReadyForQuery();
  }

  handleReadyForQuery(): void {
    this.#done = true;
    this.#wake();
  }

  handleRowDescription(): void {}
  handleDataRow(): void {}
  handleCommandComplete(): void {}
  handleEmptyQuery(): void {}
  handlePortalSuspended(): void {}
}

export function parseCopyLine(line: string): Values {
  const fields = line.split("\t");
  if (!line.includes("\\")) return fields;
  return fields.map((field) =>
    field === "\\N" ? null : field.replace(/\\(.)/g, (_, letter: string) => ESCAPES[letter] ?? letter),
  );
}
