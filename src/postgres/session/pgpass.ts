/** Password files: https://www.postgresql.org/docs/current/libpq-pgpass.html */
import { open } from "node:fs/promises";
import { isAbsolute } from "node:path";
import { errorMessage } from "../../platform/errors.js";

const GROUP_OR_WORLD_BITS = 0o077;

/** The line of a password file that applies to every connection. */
export function passfileLine(password: string): string {
  return `*:*:*:*:${password.replace(/[\\:]/g, "\\$&")}\n`;
}

/**
 * Returns why libpq, running as this user, would ignore the password file, or null. libpq itself reports little about
 * it.
 */
export async function checkPasswordFile(path: string): Promise<string | null> {
  if (!isAbsolute(path)) return "the path must be absolute, because PostgreSQL resolves it from its data directory";
  try {
    const file = await open(path, "r");
    try {
      const info = await file.stat();
      if (!info.isFile()) return "not a regular file";
      return (info.mode & GROUP_OR_WORLD_BITS) === 0 ? null : "the file has group or world access";
    } finally {
      await file.close();
    }
  } catch (error) {
    return errorMessage(error);
  }
}
