import { Failure, type Hinted } from "../core/failure.js";

/** Whether the error has one of these codes, such as `ENOENT`. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && "code" in error && typeof error.code === "string" && codes.includes(error.code);
}

/** Returns the reason and the hint of any thrown value, each without a final period. */
export function errorParts(error: unknown): Hinted {
  return error instanceof Failure && error.hint !== undefined
    ? { reason: error.reason, hint: error.hint }
    : { reason: errorMessage(error).replace(/\.$/, ""), hint: undefined };
}

/** Puts `prefix` before the message of `cause`, and keeps its hint. */
export function wrapError(code: string, prefix: string, cause: unknown): Failure {
  const { reason, hint } = cause instanceof Failure ? cause : { reason: errorMessage(cause), hint: undefined };
  return new Failure(code, `${prefix}${reason}`, { hint, cause });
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
