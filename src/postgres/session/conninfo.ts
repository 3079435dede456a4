/**
 * Detects a failed host while a connection is being established; afterwards the walreceiver's own timeout applies.
 * `tcp_user_timeout` is in milliseconds, the other durations in seconds.
 * https://www.postgresql.org/docs/current/libpq-connect.html
 */
export const TCP_KEEPALIVES = {
  keepalives_idle: "5",
  keepalives_interval: "2",
  keepalives_count: "3",
  tcp_user_timeout: "10000",
};

/** Returns one value of a libpq connection string, or null if the key is absent. */
export function conninfoValue(text: string, key: string): string | null {
  const match = new RegExp(`(?:^|\\s)${key}\\s*=\\s*(?:'((?:[^'\\\\]|\\\\.)*)'|(\\S+))`).exec(text);
  const value = match?.[1] ?? match?.[2];
  return value === undefined ? null : value.replace(/\\(.)/g, "$1");
}

/** Builds a libpq connection string. All values are quoted, since a password may contain any character. */
export function conninfo(settings: Readonly<Record<string, string>>): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key}='${value.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`)
    .join(" ");
}

/** Patterns for the password file in a connection string: https://www.postgresql.org/docs/current/libpq-pgpass.html */
const PASSFILE_IN_URI = /[?&]passfile=([^&]*)/;
const PASSFILE_KEYWORD = /(?:^|\s)passfile\s*=\s*(?:'((?:[^'\\]|\\.)*)'|(\S+))/;

/** Returns the `passfile`, or null. @param conninfo a URI or a string such as `host=db1 passfile=/root/pgpass`. */
export function passwordFileOf(conninfo: string): string | null {
  if (/^\w+:\/\//.test(conninfo)) {
    const encoded = PASSFILE_IN_URI.exec(conninfo)?.[1];
    return encoded === undefined ? null : decodeURIComponent(encoded);
  }
  const [, quoted, unquoted] = PASSFILE_KEYWORD.exec(conninfo) ?? [];
  return quoted?.replace(/\\(.)/g, "$1") ?? unquoted ?? null;
}
