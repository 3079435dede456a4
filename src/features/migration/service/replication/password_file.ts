/**
 * The password of the subscriptions is kept in a file in the subscriber's data directory. In their connection string,
 * every member of `pg_read_all_data` could read it from `pg_subscription`. Standbys need no copy: a subscription does
 * not survive a failover.
 */

import type { Client } from "pg";
import { connectionErrorMessage } from "../../../../platform/errors.js";
import type { Endpoint } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { firstValue, STATE_DATABASE, withSession } from "../session.js";
import { UNLOGGED } from "../session_settings.js";

/** Relative to the data directory, which is the working directory of every server process. */
export const PASSWORD_FILE = "quorate_move.pgpass";

/**
 * Connection parameters. Without the empty password, a PGPASSWORD in the server's environment would take
 * precedence.
 */
export const USE_PASSWORD_FILE = { passfile: PASSWORD_FILE, password: "" };

/** libpq ignores a password file that others can read, and SQL can create a private file only through a shell. */
const WRITE = `umask 077 && cat > ${PASSWORD_FILE}.new && sync ${PASSWORD_FILE}.new && mv ${PASSWORD_FILE}.new ${PASSWORD_FILE}`;

/** With these delimiters, COPY writes the line unchanged. */
const VERBATIM = "(format csv, delimiter E'\\x01', quote E'\\x02', encoding 'UTF8')";

const escaped = (field: string) => field.replaceAll(/[\\:]/g, "\\$&");
const prefixOf = (user: string) => `*:*:*:${escaped(user)}:`;

async function readLines(client: Client): Promise<readonly string[]> {
  const hex = await firstValue(client, "select encode(pg_read_binary_file($1, 0, 65536, true), 'hex')", [
    PASSWORD_FILE,
  ]);
  return Buffer.from(hex ?? "", "hex")
    .toString()
    .split("\n")
    .filter((line) => line !== "");
}

function rewrite(subscriber: Endpoint, change: (lines: readonly string[]) => readonly string[]): Promise<void> {
  return withSession(subscriber, STATE_DATABASE, async (client) => {
    await client.query(UNLOGGED);
    const before = await readLines(client);
    const lines = change(before);
    if (lines.join("\n") === before.join("\n")) return;
    // COPY takes no parameters.
    await client.query("select set_config('quorate_move.lines', $1::text[]::text, false)", [lines]);
    const copy = `copy (select unnest(current_setting('quorate_move.lines')::text[])) to program '${WRITE}' ${VERBATIM}`;
    await client.query(copy).catch((error: unknown) => {
      throw new MigrationRefused(
        `could not write ${PASSWORD_FILE} in the data directory of ${subscriber.name}: ${connectionErrorMessage(error)}`,
        "see its server log. The server needs a POSIX shell with cat, sync and mv for COPY TO PROGRAM",
        "password_file_failed",
      );
    });
  });
}

/**
 * Keeps the passwords of other roles, which running subscriptions may use.
 * @param password null if the login needs none.
 */
export async function storePassword(subscriber: Endpoint, user: string, password: string | null): Promise<void> {
  if (password === null) return;
  const line = prefixOf(user) + escaped(password);
  if (["\n", "\r", "\x01", "\x02"].some((character) => line.includes(character)))
    throw new MigrationRefused(
      `the name or the password of role ${user} contains a control character, which a password file cannot hold`,
      "change the password, or connect as another role",
      "password_file_failed",
    );
  await rewrite(subscriber, (lines) => [...lines.filter((each) => !each.startsWith(prefixOf(user))), line]);
}

export function removeOtherPasswords(subscriber: Endpoint, user: string): Promise<void> {
  return rewrite(subscriber, (lines) => lines.filter((line) => line.startsWith(prefixOf(user))));
}

/** The password that an earlier command stored for this role, if any. */
export async function storedPassword(subscriber: Endpoint, user: string): Promise<string | null> {
  const line = (await withSession(subscriber, STATE_DATABASE, readLines)).find((each) =>
    each.startsWith(prefixOf(user)),
  );
  return line?.slice(prefixOf(user).length).replaceAll(/\\(.)/g, "$1") ?? null;
}

/** Does nothing for a role other than a superuser, which cannot have written the file. */
export async function removePasswordFile(client: Client): Promise<void> {
  if ((await firstValue(client, "show is_superuser")) !== "on") return;
  if ((await firstValue(client, "select size from pg_stat_file($1, true)", [PASSWORD_FILE])) === null) return;
  await client.query(`copy (select where false) to program 'rm -f ${PASSWORD_FILE}'`);
}
