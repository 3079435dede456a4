/** Reads which collations, libraries and extensions one database uses. */

import { DatabaseError, escapeIdentifier } from "pg";
import { isFailure } from "../../core/failure.js";
import { SUBJECTS_MAX } from "../../core/messages/takeover.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { mayBeLock } from "../server/replayed_locks.js";
import { OPTIONAL_WORK } from "../session/local_connector.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { type CollationEntry, collationVersionSql, DATABASE_NEEDS, type DatabaseNeedsRow } from "../sql/takeover.js";

/** A database's owner can create any number of collations. The oldest are checked. */
const COLLATIONS_MAX = 4 * SUBJECTS_MAX;

/** The host lacks the locale, or the build of PostgreSQL lacks its provider. */
const LOCALE_UNUSABLE = ["22023", "0A000"];
const UNDEFINED_FILE = "58P01";
/** The collation was dropped after the list was read. */
const UNDEFINED_OBJECT = ["42704", "3F000"];

export type CheckedCollation = CollationEntry & ({ readonly actual: string | null } | { readonly error: string });

export type DatabaseNeeds =
  | (Omit<DatabaseNeedsRow, "collations"> & { readonly kind: "read"; readonly collations: readonly CheckedCollation[] })
  /** No session can use the database on this host. */
  | { readonly kind: "locale_missing" | "library_missing"; readonly error: string };

/** @throws if the result is unknown, as when a catalog is locked or no connection slot is free. */
export async function readDatabaseNeeds(instance: Instance, database: string): Promise<DatabaseNeeds> {
  try {
    return await instance.withSession(readNeeds, { ...OPTIONAL_WORK, database });
  } catch (error) {
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    // `lc_messages` is C. A preloaded extension such as TimescaleDB loads its library before the first query.
    if (/database locale is incompatible|could not open collator|ICU is not supported/.test(errorMessage(cause)))
      return { kind: "locale_missing", error: errorMessage(cause) };
    if (hasCode(cause, UNDEFINED_FILE)) return { kind: "library_missing", error: errorMessage(cause) };
    throw error;
  }
}

/** A statement timeout, a recovery conflict, or a terminated session. */
const INTERRUPTED = ["57014", "40001", "40P01", "57P01"];

/**
 * Classifies an error of `readDatabaseNeeds`. `server`: no database could be read. `locked` and `name`: the database
 * cannot be checked, but nothing suggests a fault of this host.
 */
export function obstacleOf(error: unknown, database: string): "server" | "locked" | "name" | "fault" {
  const cause = error instanceof Error ? (error.cause ?? error) : error;
  if (isFailure(error, "LOGIN_REFUSED")) return database.includes("\ufffd") ? "name" : "fault";
  if (isFailure(cause, "LOGIN_BLOCKED") || mayBeLock(error) || hasCode(cause, ...INTERRUPTED)) return "locked";
  return cause instanceof DatabaseError && !/^5[37]/.test(cause.code ?? "") ? "fault" : "server";
}

async function readNeeds(session: SqlRunner): Promise<DatabaseNeeds> {
  const row = await oneRow<DatabaseNeedsRow>(session, DATABASE_NEEDS, [COLLATIONS_MAX]);
  const collations: CheckedCollation[] = [];
  for (const collation of row.collations) {
    const name = [collation.schema, collation.name].map(escapeIdentifier).join(".");
    try {
      const { actual } = await oneRow<{ actual: string | null }>(session, collationVersionSql(name), [collation.oid]);
      collations.push({ ...collation, actual });
    } catch (error) {
      if (hasCode(error, ...LOCALE_UNUSABLE)) collations.push({ ...collation, error: errorMessage(error) });
      else if (!hasCode(error, ...UNDEFINED_OBJECT)) throw error;
    }
  }
  return { ...row, kind: "read", collations };
}
