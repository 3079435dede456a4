/** Whether the error has one of these codes, such as `ENOENT`. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && "code" in error && typeof error.code === "string" && codes.includes(error.code);
}

/** What failed, and how to fix it. */
export interface Hinted {
  readonly reason: string;
  readonly hint: string | undefined;
}

export interface HintOptions extends ErrorOptions {
  readonly hint?: string | undefined;
  /** For a reason of several lines, such as a compiler's output. */
  readonly hintOnOwnLine?: boolean;
}

/**
 * Its `message` is the complete text, so printing or sending it keeps the hint. The parts are accessors, so that the
 * log does not repeat them.
 */
export class HintedError extends Error implements Hinted {
  readonly #parts: Hinted;

  constructor(reason: string, options: HintOptions = {}) {
    const { hint, hintOnOwnLine } = options;
    super(hint === undefined ? reason : `${reason}${hintOnOwnLine ? "\n" : ". "}Hint: ${hint}.`, options);
    this.#parts = { reason, hint };
  }

  get reason(): string {
    return this.#parts.reason;
  }

  get hint(): string | undefined {
    return this.#parts.hint;
  }
}

/** An error with a stable code for its cause. The message may be reworded. */
export class CodedError extends HintedError {
  constructor(
    readonly code: string,
    reason: string,
    options?: HintOptions,
  ) {
    super(reason, options);
  }
}

/** Returns the reason and the hint of any thrown value, each without a final period. */
export function errorParts(error: unknown): Hinted {
  return error instanceof HintedError && error.hint !== undefined
    ? { reason: error.reason, hint: error.hint }
    : { reason: errorMessage(error).replace(/\.$/, ""), hint: undefined };
}

/** Puts `prefix` before the message of `cause`, and keeps its hint. */
export function wrapError(code: string, prefix: string, cause: unknown): CodedError {
  const { reason, hint } = cause instanceof HintedError ? cause : { reason: errorMessage(cause), hint: undefined };
  return new CodedError(code, `${prefix}${reason}`, { hint, cause });
}

/** Returns the message of any thrown value. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Like `errorMessage`, for connection errors: a host with several addresses fails with an AggregateError that has no
 * message.
 */
export function connectionErrorMessage(error: unknown): string {
  return error instanceof AggregateError ? error.errors.map(connectionErrorMessage).join(", ") : errorMessage(error);
}
