/**
 * Formats the SQL that a hint advises. A superuser pastes the result into a shell, and any user can choose the name of
 * a table, so a name must never become code: design/code-layout.md#where-to-make-a-change
 *
 * Unusual characters become escape sequences. Quoting alone would not survive what happens to a message on its way to
 * the screen, such as the masking of passwords and of control characters.
 */

/** A statement, or a part of one. Not a string, so that a name cannot be inserted without quoting. */
export interface Sql {
  readonly sql: string;
}

/** As in sql`DROP ROLE ${identifier(name)}`. Qualify functions with pg_catalog: a database's owner sets search_path. */
export function sql(fixed: TemplateStringsArray, ...parts: readonly (Sql | number)[]): Sql {
  const texts = parts.map((part) => (typeof part === "number" ? String(part) : part.sql));
  return { sql: fixed.map((text, index) => text + (texts[index] ?? "")).join("") };
}

/** All but the characters that mean nothing inside any kind of quotes, and single spaces between words. */
const UNUSUAL = /[^\w.:/ -]|(?<!\w) | (?!\w)/gu;

function hex(character: string, digits: number): string {
  return (character.codePointAt(0) ?? 0).toString(16).padStart(digits, "0");
}

export function identifier(name: string): Sql {
  const escaped = name.replace(UNUSUAL, (each) => (each.length === 1 ? `\\${hex(each, 4)}` : `\\+${hex(each, 6)}`));
  return { sql: escaped === name ? `"${name}"` : `U&"${escaped}"` };
}

/** For a name that PostgreSQL has quoted, such as the text of a regclass. */
export function qualifiedName(quoted: string): Sql {
  const parts = quoted.match(/"(?:[^"]|"")*"|[^.]+/g) ?? [];
  const names = parts.map((part) => (/^".*"$/s.test(part) ? part.slice(1, -1).replaceAll('""', '"') : part));
  return { sql: names.map((name) => identifier(name).sql).join(".") };
}

/** Means the same with either value of standard_conforming_strings. */
export function literal(value: string): Sql {
  const escaped = value.replace(UNUSUAL, (each) => (each.length === 1 ? `\\u${hex(each, 4)}` : `\\U${hex(each, 8)}`));
  return { sql: escaped === value ? `'${value}'` : `E'${escaped}'` };
}

export function commaSeparated(parts: readonly Sql[]): Sql {
  return { sql: parts.map((part) => part.sql).join(", ") };
}

export interface PsqlTarget {
  /** `postgres` by default. */
  readonly database?: string | undefined;
  /**
   * The node for `--local`, or true for the node of the host on which the command is run. Needed for a statement that
   * concerns one server, and in every state in which clients may be rejected. By default, the established leader.
   */
  readonly local?: string | true | undefined;
}

/**
 * The command that runs the statements on this cluster, each in a transaction of its own, until one fails. Put it last
 * in a hint.
 */
export function psqlCommand({ database, local }: PsqlTarget, ...statements: readonly Sql[]): string {
  return [
    "quorate psql",
    ...(local === undefined ? [] : local === true ? ["--local"] : ["--local", "--node", shellName(local)]),
    ...(database === undefined ? [] : [`${database.startsWith("-") ? "--database=" : ""}${shellName(database)}`]),
    ...(statements.length === 0 ? [] : ["--"]),
    ...(statements.length > 1 ? ["-v ON_ERROR_STOP=1"] : []),
    ...statements.map((each) => `-c ${shellStatement(each)}`),
  ].join(" ");
}

/** The advice for a server that `quorate psql` does not reach. @param server such as "the source". */
export function runOnServer(server: string, database: string | null, ...statements: readonly Sql[]): string {
  const where = database === null ? "" : `, in database ${identifier(database).sql}`;
  return `on ${server}${where}, run: ${statements.map((each) => `${each.sql};`).join(" ")}`;
}

/** A shell that lacks $'...' passes the escape sequences on unchanged, and the database is not found. */
function shellName(name: string): string {
  if (/^[\w.-]+$/.test(name)) return name;
  const escaped = name.replace(UNUSUAL, (each) => utf8(each).replace(/%(..)/g, (_, byte: string) => octal(byte)));
  return escaped === name ? `'${name}'` : `$'${escaped}'`;
}

/** Each byte as %XX. */
function utf8(character: string): string {
  return character < "\x80" ? `%${hex(character, 2)}` : encodeURIComponent(character.replace(/\p{Cs}/u, "\ufffd"));
}

function octal(byte: string): string {
  return `\\${Number.parseInt(byte, 16).toString(8).padStart(3, "0")}`;
}

function shellStatement({ sql: text }: Sql): string {
  // Double quotes are easier to read around a literal.
  return text.includes("'") && !/["$`\\!]/.test(text) ? `"${text}"` : `'${text.replaceAll("'", `'\\''`)}'`;
}
