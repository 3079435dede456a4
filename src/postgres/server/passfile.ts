/** The password file that `primary_conninfo` names. PostgreSQL logs that parameter whenever it changes. */

import { stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Failure } from "../../core/failure.js";
import type { Credentials } from "../../core/ports.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { readIfExists } from "../../platform/exists.js";
import { passfileLine } from "../session/pgpass.js";
import { makeServerDir, type SafeStartOptions } from "./start_options.js";

/** Outside the data directory, so that no backup or clone contains it. */
export function passfilePath({ stateDir }: Pick<SafeStartOptions, "stateDir">): string {
  return join(resolve(stateDir), "postgres", "replication.pgpass");
}

/**
 * Writes the file unless it is correct, and returns its path. libpq reads it for each connection. It needs no sync,
 * because every start of PostgreSQL clears or rewrites `primary_conninfo`.
 */
export async function ensurePassfile(
  start: Pick<SafeStartOptions, "stateDir" | "user">,
  { replicationPassword }: Pick<Credentials, "replicationPassword">,
): Promise<string> {
  if (/[\n\r\0]/.test(replicationPassword))
    throw new Failure("multiline_value", "the replication password contains a line break", { hint: "remove it" });
  const [path, content] = [passfilePath(start), passfileLine(replicationPassword)];
  // libpq ignores a file with group or world access. A missing or unreadable one is replaced too.
  const isCorrect = await Promise.all([readIfExists(path), stat(path)]).then(
    ([text, { mode }]) => text === content && (mode & 0o777) === 0o600,
    () => false,
  );
  if (isCorrect) return path;
  await makeServerDir(start.stateDir, start.user);
  await writeFileDurably({ path, content, user: start.user, sync: "none" });
  return path;
}
