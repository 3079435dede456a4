import { createWriteStream, type WriteStream } from "node:fs";
import { finished } from "node:stream/promises";
import { Failure } from "../core/failure.js";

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

/** Records the outcome of every write in memory and optionally in a JSON Lines file, for comparison with the table. */
export class Ledger {
  readonly #file: WriteStream | null;
  readonly #ackTimesMs: number[] = [];
  #broken: Error | null = null;
  #highest = 0;
  readonly #numbers: Readonly<Record<Outcome, number[]>> = { acked: [], refused: [], unknown: [] };

  constructor(path?: string) {
    this.#file = path === undefined ? null : createWriteStream(path, { flags: "a" });
    this.#file?.once("error", (error) => {
      this.#broken = error;
    });
  }

  record(n: number, outcome: Outcome, atMs: number): void {
    this.#numbers[outcome].push(n);
    if (outcome === "acked") this.#ackTimesMs.push(atMs);
    this.#highest = Math.max(this.#highest, n);
    const line: LedgerLine = { n, outcome, at_ms: Math.round(atMs * 1000) / 1000 };
    this.#file?.write(`${JSON.stringify(line)}\n`);
  }

  get(outcome: Outcome): readonly number[] {
    return this.#numbers[outcome];
  }

  /** The outcomes so far. Take it before reading a table to which clients keep writing. */
  snapshot(): Pick<Ledger, "get"> {
    const numbers = structuredClone(this.#numbers);
    return { get: (outcome) => numbers[outcome] };
  }

  get ackTimesMs(): readonly number[] {
    return this.#ackTimesMs;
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
    if (this.#file === null) return;
    this.#file.end();
    await finished(this.#file).catch((error: Error) => {
      this.#broken ??= error;
    });
    if (this.#broken !== null)
      throw new Failure("LEDGER_FAILED", `could not write the ledger: ${this.#broken.message}`, {
        hint: "check free disk space",
      });
  }
}
