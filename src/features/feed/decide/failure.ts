/** Classifies errors and converts them to `FeedError`. */
import { connectionErrorMessage } from "../../../platform/errors.js";
import { FeedError } from "./feed_error.js";

export const SNAPSHOT_FAILED = "could not complete the initial snapshot";
export const RESTART_HINT =
  'restart the feed with a copy of the tables (--snapshot, or start: "snapshot") or without one (--now, or ' +
  'start: "now")';
const INSUFFICIENT_PRIVILEGE = "42501";
const UNDEFINED_OBJECT = "42704";
/**
 * Another connection holds the slot, usually this feed's previous connection, whose loss PostgreSQL has not yet
 * detected.
 */
const OBJECT_IN_USE = "55006";

/**
 * Converts an error during the start of a feed. An ERROR from PostgreSQL would recur, so it becomes `refused`. After a
 * connection failure a restart is likely to succeed, so it becomes `place_lost`.
 */
export function startupError(what: string, error: unknown): FeedError {
  if (error instanceof FeedError) return error;
  if (!(error instanceof Error && "severity" in error && error.severity === "ERROR"))
    return new FeedError("place_lost", `${what}: ${connectionErrorMessage(error)}`, { hint: RESTART_HINT });
  const denied = "code" in error && error.code === INSUFFICIENT_PRIVILEGE;
  const hint =
    "grant this role SELECT on all tables of the publication, and BYPASSRLS if they have row security policies";
  return new FeedError("refused", connectionErrorMessage(error), { hint: denied ? hint : undefined });
}

/**
 * Whether the error depends on the WAL position and would recur after reconnecting. A server shutdown or a leader that
 * steps down ends the session with FATAL, not ERROR.
 */
export function isDecodingError(error: unknown): error is Error {
  return error instanceof Error && "severity" in error && error.severity === "ERROR" && codeOf(error) !== OBJECT_IN_USE;
}

/** The error for a feed that repeatedly fails at the same WAL position. */
export function decodingError(error: Error): FeedError {
  if (codeOf(error) === UNDEFINED_OBJECT) return missingChangesError(connectionErrorMessage(error));
  return new FeedError(
    "place_lost",
    `could not continue decoding at the current WAL position: ${connectionErrorMessage(error)}`,
    { hint: RESTART_HINT },
  );
}

/** The error for changes in the WAL that this consumer can never decode. */
export function missingChangesError(text: string): FeedError {
  const cause = "if a publication is dropped and recreated, the changes made in between are not published";
  return new FeedError("place_lost", `${text} (${cause})`, { hint: RESTART_HINT });
}

function codeOf(error: Error): string {
  return "code" in error ? String(error.code) : "";
}
