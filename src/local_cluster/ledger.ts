import { createWriteStream, type WriteStream } from "node:fs";
import { finished } from "node:stream/promises";

/**
 * `acked`: the server acknowledged the row. `refused`: the row must not exist. `unknown`: the row may or may not exist.
 */
export type Outcome = "acked" | "refused" | "unknown";

export interface LedgerLine {
  readonly n: number;
  readonly outcome: Outcome;
  /** Unix time. */
  readonly at_ms: number;
}

/** Records the outcome of every write in a JSON Lines file, for comparison with the table. */
export class Ledger {
  readonly #file: WriteStream;
  #broken: Error | null = null;
  #highest = 0;
  readonly #numbers: Readonly<Record<Outcome, number[]>> = { acked: [], refused: [], unknown: [] };

  constructor(path: string) {
    this.#file = createWriteStream(path, { flags: "a" });
    this.#file.once("error", (error) => {
      this.#broken = error;
    });
  }

  record(n: number, outcome: Outcome, atMs: number): void {
    this.#numbers[outcome].push(n);
    this.#highest = Math.max(this.#highest, n);
    const line: LedgerLine = { n, outcome, at_ms: Math.round(atMs * 1000) / 1000 };
    this.#file.write(`${JSON.stringify(line)}\n`);
  }

  get(outcome: Outcome): readonly number[] {
    return this.#numbers[outcome];
  }

  counts(): Readonly<Record<Outcome, number>> {
    const { acked, refused, unknown } = this.#numbers;
    return { acked: acked.length, refused: refused.length, unknown: unknown.length };
  }

  /** The highest number with a recorded outcome, or 0. */
  highest(): number {
    return this.#highest;
  }

  /** Resolves when all lines have been written. */
  async close(): Promise<void> {
    this.#file.end();
    await finished(this.#file).catch((error: Error) => {
      this.#broken ??= error;
    });
    if (this.#broken !== null)
      throw new Error(`could not write the ledger: ${this.#broken.message}. Hint: check free disk space.`);
  }
}

export function parseLedger(text: string): readonly LedgerLine[] {
  return text
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line) as LedgerLine);
}
