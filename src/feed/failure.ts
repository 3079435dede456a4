/** Classifies errors and converts them to `FeedError`. */
import { messageOf } from "../platform/errors.js";
import { FeedError } from "./feed_error.js";

export const BROKE_OFF = "could not complete the initial snapshot";
export const RESTART_HINT =
  'Hint: restart the feed with a copy of the tables (--snapshot, or start: "snapshot") or without one (--now, or ' +
  'start: "now").';
const NO_RIGHT = "42501";
const NO_SUCH_OBJECT = "42704";
/**
 * Another connection holds the slot, usually this feed's previous connection, whose loss PostgreSQL has not yet
 * detected.
 */
const IN_USE = "55006";

/**
 * Converts an error during the start of a feed. An ERROR from PostgreSQL would recur, so it becomes `refused`. After a
 * connection failure a restart is likely to succeed, so it becomes `place_lost`.
 */
export function failure(what: string, error: unknown): FeedError {
  if (error instanceof FeedError) return error;
  if (!(error instanceof Error && "severity" in error && error.severity === "ERROR"))
    return new FeedError("place_lost", `${what}: ${messageOf(error)}. ${RESTART_HINT}`);
  const mayNot = "code" in error && error.code === NO_RIGHT;
  const next =
    ". Hint: grant this role SELECT on all tables of the publication, and BYPASSRLS if they have row security " +
    "policies.";
  return new FeedError("refused", `${messageOf(error)}${mayNot ? next : ""}`);
}

/**
 * Whether the error depends on the WAL position and would recur after reconnecting. A server shutdown or a leader that
 * steps down ends the session with FATAL, not ERROR.
 */
export function isOfThePlace(error: unknown): error is Error {
  return error instanceof Error && "severity" in error && error.severity === "ERROR" && codeOf(error) !== IN_USE;
}

/** The error for a feed that repeatedly fails at the same WAL position. */
export function stuck(error: Error): FeedError {
  if (codeOf(error) === NO_SUCH_OBJECT) return changesMissing(messageOf(error));
  return new FeedError(
    "place_lost",
    `could not continue decoding at the current WAL position: ${messageOf(error)}. Hint: restart the feed with a ` +
      "copy of the tables (snapshot), or without one (now).",
  );
}

/** The error for changes in the WAL that this consumer can never decode. */
export function changesMissing(text: string): FeedError {
  const cause = "if a publication is dropped and recreated, the changes made in between are not published";
  return new FeedError("place_lost", `${text} (${cause}). ${RESTART_HINT}`);
}

function codeOf(error: Error): string {
  return "code" in error ? String(error.code) : "";
}
