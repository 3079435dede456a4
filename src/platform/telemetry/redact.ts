/** Keys whose values are never logged. Keys that only refer to a secret, such as `password_file`, do not match. */
const SECRET_KEY = /^(.*[_-])?(password|passwd|secret|passphrase|pgpassword)$|password$/i;
/** Matches a connection URI up to the user name, followed by the password. */
const URI_PASSWORD = /([a-z0-9+.-]:\/\/[^:/]*:).+/i;
/** The rest of a password with an unencoded `@`. */
const URI_PASSWORD_REST = /:\[hidden\](?:@[^\s@/?]*)+@/g;
/**
 * Match the password in a libpq connection string and in an SQL statement. Within an SQL literal or a configuration
 * file, the quotes and backslashes of a connection string are doubled.
 */
const CONNINFO_PASSWORD =
  /(\b(?:(?:ssl)?password|oauth_client_secret|scram_(?:client|server)_key)\s*=\s*)(''(?:[^'\\]|\\+(?:''|[^'\\]))*\\*''|'(?:[^'\\]|\\.)*'|(?:\\\s|\S)+)/gis;
const SQL_PASSWORD = /(\bpassword\s+)('(?:[^']|'')*')/gi;

export const HIDDEN = "[hidden]";
const DEPTH_MAX = 8;

/**
 * Runs in linear time. A pattern that searched for `@` from every `://` would take minutes on a long text without one,
 * and other hosts can send such a text.
 */
export function redactText(text: string): string {
  return text
    .replace(/[^\s@]+/g, (part, begin: number) =>
      text[begin + part.length] === "@" ? part.replace(URI_PASSWORD, `$1${HIDDEN}`) : part,
    )
    .replace(URI_PASSWORD_REST, `:${HIDDEN}@`)
    .replace(CONNINFO_PASSWORD, `$1${HIDDEN}`)
    .replace(SQL_PASSWORD, `$1${HIDDEN}`);
}

/** Returns a JSON-serializable copy with secrets removed, bigints as strings and errors as plain objects. */
export function redact(value: unknown, depth = 0): unknown {
  if (typeof value === "string") return redactText(value);
  if (typeof value === "bigint") return value.toString();
  if (typeof value !== "object" || value === null) return value;
  if (depth >= DEPTH_MAX) return "[too deep]";
  if (Array.isArray(value)) return value.map((item) => redact(item, depth + 1));
  if (value instanceof Map) return redact(Object.fromEntries(value), depth);
  if (value instanceof Set) return redact([...value], depth);
  const entries = Object.entries(value).map(([key, item]) => [
    key,
    SECRET_KEY.test(key) && item !== null && item !== undefined ? HIDDEN : redact(item, depth + 1),
  ]);
  if (!(value instanceof Error)) return Object.fromEntries(entries);
  // The message and the stack of an error are not enumerable.
  const { name, message, stack, cause } = value;
  const fields = { name, message: redactText(message), stack: redactText(stack ?? ""), ...Object.fromEntries(entries) };
  return cause === undefined ? fields : { ...fields, cause: redact(cause, depth + 1) };
}

export interface Secrets {
  readonly passwords: readonly string[];
  /** Values that must not be shown, such as commands. */
  readonly withheld: readonly string[];
  /** Public words. A password equal to one of them is left in place, because masking a known word would reveal it. */
  readonly publicWords: readonly string[];
}

/** Shorter words are too common to mask. */
const WORD_MIN = 6;
const WORD_SEPARATOR = /[\s'"`=,;|&<>(){}[\]]+|%[a-z]/;

/**
 * Returns a function that masks known secrets in text. Each word of a withheld value is masked separately, because logs
 * quote failed commands and PostgreSQL does so with file names substituted.
 */
export function createMasker({ passwords, withheld, publicWords }: Secrets): (text: string) => string {
  const known = new Set(publicWords.flatMap((value) => [value, ...value.split(WORD_SEPARATOR)]));
  const words = withheld.flatMap((value) => value.split(WORD_SEPARATOR)).filter((word) => word.length >= WORD_MIN);
  // Absolute paths are not secret, and are needed to diagnose a command that cannot find a directory.
  const parts = words.filter((word) => !/^\/[\w./-]*$/.test(word));
  const secrets = [...new Set([...passwords, ...parts])].filter((word) => word !== "" && !known.has(word));
  if (secrets.length === 0) return redactText;
  const longestFirst = secrets.sort((a, b) => b.length - a.length).map(asPattern);
  const all = new RegExp(longestFirst.join("|"), "g");
  return (text) => redactText(text.replace(all, HIDDEN));
}

/** A short secret is masked only as a whole word. */
function asPattern(secret: string): string {
  const escaped = RegExp.escape(secret);
  return secret.length >= WORD_MIN ? escaped : `(?<!\\w)${escaped}(?!\\w)`;
}

/** Applies the mask to every string in a value, including keys. */
export function maskDeep(value: unknown, mask: (text: string) => string): unknown {
  if (typeof value === "string") return mask(value);
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => maskDeep(item, mask));
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [mask(key), maskDeep(item, mask)]));
}
