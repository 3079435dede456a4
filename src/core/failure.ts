/** The type of an expected failure, and the only place that joins a reason and its hint into a text. */

/** What failed, and how to fix it. */
export interface Hinted {
  readonly reason: string;
  readonly hint: string | undefined;
}

/**
 * `open` adds no final period: the hint has its own, may end with a command to paste, or the text is continued.
 * `own_line` is for a reason of several lines, such as a compiler's output.
 */
export type HintLayout = "sentence" | "open" | "own_line";

export interface FailureOptions extends ErrorOptions {
  readonly hint?: string | undefined;
  readonly layout?: HintLayout;
}

/**
 * A code in lower case is a released interface: JSON output and `error code:` show it. One in upper case is internal,
 * like those of the operating system and PostgreSQL, and whoever reports the failure supplies a code: see `errorCodeOf`.
 *
 * `message` is the complete text, so printing, storing or sending it keeps the hint. The parts are accessors, so that
 * the log does not repeat them. Add a subclass only for data that a caller reads.
 */
export class Failure extends Error implements Hinted {
  readonly #parts: Hinted;

  constructor(
    readonly code: string,
    reason: string,
    options: FailureOptions = {},
  ) {
    super(withHint(reason, options.hint, options.layout), options);
    this.#parts = { reason, hint: options.hint };
  }

  get reason(): string {
    return this.#parts.reason;
  }

  get hint(): string | undefined {
    return this.#parts.hint;
  }
}

export function isFailure(error: unknown, code: string): error is Failure {
  return error instanceof Failure && error.code === code;
}

/** Whether the error is a failure with a released code. */
export function hasPublicCode(error: unknown): error is Failure {
  return error instanceof Failure && /^[a-z]/.test(error.code);
}

/** Returns the code to report for any thrown value. */
export function errorCodeOf(error: unknown, fallback: string): string {
  return hasPublicCode(error) ? error.code : fallback;
}

/** For a log line, a terminal, or a released format that has no field for the hint. */
export function withHint(reason: string, hint: string | undefined, layout: HintLayout = "sentence"): string {
  if (hint === undefined) return reason;
  const before = layout === "own_line" ? `${reason}\n` : `${reason.replace(/\.$/, "")}. `;
  return `${before}${hintLine(hint)}${layout === "open" ? "" : "."}`;
}

/** A hint whose reason is printed separately. */
export function hintLine(hint: string): string {
  return `Hint: ${hint}`;
}
