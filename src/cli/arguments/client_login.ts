/** Passwords and libpq settings of commands that log in to PostgreSQL on the user's behalf. */

import { writeLines } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { withHint } from "../../core/failure.js";
import { errorMessage } from "../../platform/errors.js";
import { redactText } from "../../platform/telemetry/redact.js";
import type { CliContext } from "../context.js";

/** The format of a password file entry, for help and warnings. */
export const PASSFILE_LINE = "HOST:PORT:*:USER:PASSWORD";

/**
 * Warns if an option value contains a password. The value is still accepted, because scripts rely on it.
 * @param hint advice on where to put the password.
 */
export function warnAboutPassword({ stderr }: CliContext, option: string, value: string, hint: string): void {
  if (redactText(value) === value) return;
  writeLines(
    stderr,
    withHint(`warning: the password in ${option} is visible to all local users in the process list`, hint),
  );
}

/** Unlike `invalidOption`, it does not repeat the value, which may contain a password. */
export function invalidConninfo(option: string, cause: unknown): CommandFailed {
  return new CommandFailed(EXIT.usage, "invalid_argument", `invalid ${option}: ${errorMessage(cause)}`);
}

/** The variables that cannot redirect a URI that already names the servers, as a cluster's does. */
export const LOGIN_VARIABLES = /^PG(?!(HOST|HOSTADDR|PORT|SERVICE|TARGETSESSIONATTRS)$)/;

/** Restores the PG* variables that `main.ts` removed, for connections that read them from the process. */
export function restoreClientSettings({ originalEnv }: CliContext, names: RegExp): void {
  for (const [name, value] of Object.entries(originalEnv)) if (names.test(name)) process.env[name] = value;
}
