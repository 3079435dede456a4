import { messageOf } from "../platform/errors.js";
import { FeedError } from "./feed_error.js";

export const BROKE_OFF = "the copy of the tables broke off, and cannot be continued";
const NO_RIGHT = "42501";
const NO_SUCH_OBJECT = "42704";
/** Another connection has the slot, mostly the last one of this feed, which Postgres has not noticed to be gone. */
const IN_USE = "55006";

/**
 * What ended the beginning of a feed. An error that Postgres names will come again. If the connection broke, the same works a
 * moment later.
 */
export function failure(what: string, error: unknown): FeedError {
  if (error instanceof FeedError) return error;
  if (!(error instanceof Error && "severity" in error && error.severity === "ERROR"))
    return new FeedError("place_lost", `${what}: ${messageOf(error)}; next: begin anew`);
  const mayNot = "code" in error && error.code === NO_RIGHT;
  const next = "; next: grant this role select on all tables of the publication, and bypassrls if they have policies";
  return new FeedError("refused", `${messageOf(error)}${mayNot ? next : ""}`);
}

/**
 * What Postgres says of a place in its log, and not of a moment: the same connection made again would fail there again. Postgres ends
 * a session with a FATAL error if it stops, and so does a leader that leaves office.
 */
export function isOfThePlace(error: unknown): error is Error {
  return error instanceof Error && "severity" in error && error.severity === "ERROR" && codeOf(error) !== IN_USE;
}

/** What ends a feed that cannot get beyond a place of the log. */
export function stuck(error: Error): FeedError {
  if (codeOf(error) === NO_SUCH_OBJECT) return changesMissing(messageOf(error));
  return new FeedError(
    "place_lost",
    `Postgres cannot go on from this place of its log: ${messageOf(error)}; next: begin anew`,
  );
}

/** The log goes on, and something in it can never be read by this consumer. */
export function changesMissing(text: string): FeedError {
  const cause = "a publication that was dropped and created again has no changes of the time in between";
  return new FeedError("place_lost", `${text} (${cause}); next: begin anew`);
}

function codeOf(error: Error): string {
  return "code" in error ? String(error.code) : "";
}
