/** Keys whose values never reach a log. A name that only mentions a secret (`password_file`) is no secret. */
const SECRET_KEY = /^(.*[_-])?(password|passwd|secret|passphrase|pgpassword)$|password$/i;
/** A connection URI up to its user, and the password behind it. */
const URI_PASSWORD = /([a-z0-9+.-]:\/\/[^:/]*:).+/i;
/** The password inside a libpq connection string, and inside a command of SQL. */
const CONNINFO_PASSWORD = /(\b(?:ssl)?password\s*=\s*)('(?:[^'\\]|\\.)*'|\S+)/gi;
const SQL_PASSWORD = /(\bpassword\s+)('(?:[^']|'')*')/gi;

export const HIDDEN = "[hidden]";
const DEPTH_MAX = 8;

/**
 * Takes one pass. An expression that looks for the `@` from every `://` takes minutes for a long text without one, and other
 * machines may send such a text.
 */
export function redactText(text: string): string {
  return text
    .replace(/[^\s@]+/g, (part, begin: number) =>
      text[begin + part.length] === "@" ? part.replace(URI_PASSWORD, `$1${HIDDEN}`) : part,
    )
    .replace(CONNINFO_PASSWORD, `$1${HIDDEN}`)
    .replace(SQL_PASSWORD, `$1${HIDDEN}`);
}

/** A copy that can be printed as JSON: no secrets, bigints as text, errors as what they say. */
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
  const said = { name, message: redactText(message), stack: redactText(stack ?? ""), ...Object.fromEntries(entries) };
  return cause === undefined ? said : { ...said, cause: redact(cause, depth + 1) };
}

export interface Secrets {
  readonly passwords: readonly string[];
  /** Values that are not shown, such as commands. */
  readonly withheld: readonly string[];
  /** Words that are no secret. A password that is one of them stays: a blot in its place would tell it. */
  readonly open: readonly string[];
}

/** Shorter words are in every text. */
const WORD_MIN = 6;
const BETWEEN_WORDS = /[\s'"`=,;|&<>(){}[\]]+|%[a-z]/;

/**
 * Blots known secrets out of text that repeats them. A log names the command that failed, and Postgres' messages do so with the
 * names of files filled in: so each word of a withheld value goes by itself.
 */
export function blotter({ passwords, withheld, open }: Secrets): (text: string) => string {
  const known = new Set(open.flatMap((value) => [value, ...value.split(BETWEEN_WORDS)]));
  const words = withheld.flatMap((value) => value.split(BETWEEN_WORDS)).filter((word) => word.length >= WORD_MIN);
  // The folder that a command cannot find is no secret, and its name is what a helper looks for.
  const parts = words.filter((word) => !/^\/[\w./-]*$/.test(word));
  const secrets = [...new Set([...passwords, ...parts])].filter((word) => word !== "" && !known.has(word));
  if (secrets.length === 0) return redactText;
  const longestFirst = secrets.sort((a, b) => b.length - a.length).map(asPattern);
  const all = new RegExp(longestFirst.join("|"), "g");
  return (text) => redactText(text.replace(all, HIDDEN));
}

/** A short one is a secret only where it stands alone. */
function asPattern(secret: string): string {
  const plain = secret.replace(/[.*+?^${}()|[\]\\/-]/g, "\\$&");
  return secret.length >= WORD_MIN ? plain : `(?<!\\w)${plain}(?!\\w)`;
}

/** The same value with each text in it blotted, the names of fields as well. */
export function blotted(value: unknown, blot: (text: string) => string): unknown {
  if (typeof value === "string") return blot(value);
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => blotted(item, blot));
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [blot(key), blotted(item, blot)]));
}
