/** Whether the error has one of these codes, such as `ENOENT`. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && "code" in error && typeof error.code === "string" && codes.includes(error.code);
}

/** An error with a stable code for its cause. The message may be reworded. */
export class CodedError extends Error {
  constructor(
    readonly code: string,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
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
