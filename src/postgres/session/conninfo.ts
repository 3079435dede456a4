import { open } from "node:fs/promises";
import { isAbsolute } from "node:path";
import { explain } from "../../platform/errors.js";

/**
 * Notices that the other host has vanished while a connection logs in. Later the walreceiver has its own timeout.
 * Seconds, and milliseconds for the last. https://www.postgresql.org/docs/current/libpq-connect.html
 */
export const NOTICED_WHEN_GONE = {
  keepalives_idle: "5",
  keepalives_interval: "2",
  keepalives_count: "3",
  tcp_user_timeout: "10000",
};

/** One value of a libpq connection string; null: the key is not in it. */
export function settingOf(text: string, key: string): string | null {
  const match = new RegExp(`(?:^|\\s)${key}\\s*=\\s*(?:'((?:[^'\\\\]|\\\\.)*)'|(\\S+))`).exec(text);
  const value = match?.[1] ?? match?.[2];
  return value === undefined ? null : value.replace(/\\(.)/g, "$1");
}

/** A libpq connection string. All values are quoted, since a password may hold any character. */
export function conninfo(settings: Readonly<Record<string, string>>): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key}='${value.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`)
    .join(" ");
}

/* The password file that a connection names: https://www.postgresql.org/docs/current/libpq-pgpass.html */

const IN_URI = /[?&]passfile=([^&]*)/;
const IN_WORDS = /(?:^|\s)passfile\s*=\s*(?:'((?:[^'\\]|\\.)*)'|(\S+))/;
const FOR_OTHERS = 0o077;

/** @param conninfo a URI, or words such as `host=db1 passfile=/root/pgpass`. Null: it names none. */
export function passwordFileOf(conninfo: string): string | null {
  if (/^\w+:\/\//.test(conninfo)) {
    const named = IN_URI.exec(conninfo)?.[1];
    return named === undefined ? null : decodeURIComponent(named);
  }
  const [, quoted, plain] = IN_WORDS.exec(conninfo) ?? [];
  return quoted?.replace(/\\(.)/g, "$1") ?? plain ?? null;
}

/** Why a Postgres of this user would pass over the file, of which it then says little; null: it reads it. */
export async function whyNotRead(path: string): Promise<string | null> {
  if (!isAbsolute(path)) return "it needs its whole path, since Postgres looks from its data directory";
  try {
    const file = await open(path, "r");
    try {
      const info = await file.stat();
      if (!info.isFile()) return "it is no file";
      return (info.mode & FOR_OTHERS) === 0 ? null : "others than its owner have rights to it";
    } finally {
      await file.close();
    }
  } catch (error) {
    return explain(error);
  }
}
