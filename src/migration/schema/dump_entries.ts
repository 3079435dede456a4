/** What `pg_dump --verbose` writes, as one entry for each definition. Pure. */

export interface Entry {
  /** As pg_dump calls it: `TABLE`, `FK CONSTRAINT`, `ACL`. */
  readonly type: string;
  /** The same in each database that has this definition. */
  readonly title: string;
  /** Where it stands in the database that was dumped; both are 0 for what is no object, such as a comment. */
  readonly catalog: string;
  readonly oid: string;
  readonly sql: string;
  /** The statements that choose its tablespace and its access method. */
  readonly place: string;
}

const BEGINNING = /^(?=--\n-- TOC entry \d+ \(class \d+ OID \d+\)\n)/m;
const HEAD =
  /^--\n-- TOC entry \d+ \(class (\d+) OID (\d+)\)\n(?:-- Dependencies:.*\n)?-- Name: (.*); Type: ([A-Z ]+); Schema: (.*); Owner: .*\n--\n/;
const END = /^-- Completed on .*\n\n--\n-- PostgreSQL database dump complete\n[\s\S]*/m;
/** They stand before the entry that they are meant for, and hold until the next ones. */
const PLACE = /(?:\nSET default_(?:tablespace|table_access_method) = .*;\n)*$/;

/** @throws Error if an entry cannot be read: it must not count as one that is not there. */
export function entriesOf(script: string): readonly Entry[] {
  if (!END.test(script)) throw new Error("pg_dump has written a script of an unknown form");
  const entries: Entry[] = [];
  const place = new Map<string, string>();
  for (const [index, part] of script.replace(END, "").split(BEGINNING).entries()) {
    const text = `${part.trimEnd()}\n`;
    const next = PLACE.exec(text)?.[0] ?? "";
    if (index > 0) {
      const [head, catalog = "", oid = "", name, type = "", schema] = HEAD.exec(text) ?? [];
      if (head === undefined) throw new Error(`pg_dump has written an entry of an unknown form: ${text.slice(0, 200)}`);
      const title = `${type.toLowerCase()} ${name}${schema === "-" ? "" : ` in ${schema}`}`;
      const sql = text.slice(head.length, text.length - next.length).trim();
      entries.push({ type, title, catalog, oid, sql, place: [...place.values()].join("\n") });
    }
    for (const [line, name = ""] of next.matchAll(/SET (\w+).*/g)) place.set(name, line);
  }
  return entries;
}

export function withoutEventTriggers(script: string, names: readonly string[]): string {
  const isKept = (part: string) => {
    const [, , , name = "", type] = HEAD.exec(part) ?? [];
    return type !== "EVENT TRIGGER" || !names.includes(name);
  };
  return script.split(BEGINNING).filter(isKept).join("");
}

/**
 * The script of `pg_dump --create`, for a database in which no session ever begins read-write: applications may have its address
 * already. @param name quoted. @param like whether it keeps its encoding and its locale.
 */
export function readOnlyFromBirth(script: string, name: string, like: boolean): string {
  const parts = script.split(BEGINNING).map((part) => ({ part, type: HEAD.exec(part)?.[4] }));
  if (!parts.some(({ part, type }) => type === "DATABASE" && CREATE.test(part)))
    throw new Error("pg_dump has written a script of an unknown form");
  const create = (_: string, statement: string) => `
    ${like ? statement : `CREATE DATABASE ${name} WITH TEMPLATE = template0`} ALLOW_CONNECTIONS = false;
    ALTER DATABASE ${name} SET default_transaction_read_only = on;
    ALTER DATABASE ${name} ALLOW_CONNECTIONS true;`;
  const changed = parts.map(({ part, type }) => {
    if (type === "DATABASE") return part.replace(CREATE, create);
    return type === "DATABASE PROPERTIES" ? part.replace(OWN_DEFAULT, "") : part;
  });
  return changed.join("");
}

const CREATE = /^(CREATE DATABASE .*);$/m;
const OWN_DEFAULT = /^ALTER DATABASE .* SET default_transaction_read_only TO .*;$/m;

/**
 * Equal for definitions that mean the same. Grants stand in the order in which they were given. Postgres 18 names a NOT NULL after
 * the names that its table and column had then.
 */
export function meaningOf({ type, title, sql }: Entry): string {
  if (type.endsWith("ACL")) return [title, ...sql.split("\n").sort()].join("\n");
  return `${title}\n${type === "TABLE" ? sql.replaceAll(/CONSTRAINT (?:"[^"]*"|\S)+ NOT NULL/g, "NOT NULL") : sql}`;
}

const NAME = String.raw`(?:"[^"]*"|[^\s";])+`;
const DEFAULTS = "(ALTER DEFAULT PRIVILEGES .*? )?";

/** Statements that make no object, each with the one that takes it back. The first that fits holds. */
const OPPOSITES: readonly (readonly [RegExp, string])[] = (
  [
    [`${DEFAULTS}GRANT (.*) TO (${NAME})(?: WITH .*?)?( GRANTED BY ${NAME})?;`, "$1REVOKE $2 FROM $3$4 CASCADE;"],
    [`${DEFAULTS}REVOKE (.*) FROM (${NAME});`, "$1GRANT $2 TO $3;"],
    [`((?:COMMENT|SECURITY LABEL FOR ${NAME}) ON (?:"[^"]*"|[^"])*?) IS E?'.*`, "$1 IS NULL;"],
    [`(ALTER TABLE ${NAME}) ENABLE ROW LEVEL SECURITY;`, "$1 DISABLE ROW LEVEL SECURITY;"],
    [`(ALTER TABLE ONLY ${NAME} ALTER COLUMN ${NAME}) SET DEFAULT .*`, "$1 DROP DEFAULT;"],
    [`(ALTER TABLE ${NAME} ALTER COLUMN ${NAME}) ADD GENERATED .*`, "$1 DROP IDENTITY;"],
    [`(ALTER SEQUENCE ${NAME} OWNED BY) .*`, "$1 NONE;"],
    [`CREATE (USER MAPPING FOR ${NAME} SERVER ${NAME}).*`, "DROP $1;"],
    ["-- \\*not\\* creating schema.*", "ALTER SCHEMA public OWNER TO pg_database_owner;"],
    [`(ALTER (?:ROLE|DATABASE) ${NAME}(?: IN DATABASE ${NAME})?) SET (${NAME}) TO .*`, "$1 RESET $2;"],
    [`(ALTER ROLE ${NAME}) WITH .* PASSWORD .*`, "$1 PASSWORD NULL;"],
    [`CREATE ROLE (${NAME});`, "ALTER ROLE $1 NOLOGIN; DROP ROLE $1;"],
  ] as const
).map(([statement, opposite]) => [new RegExp(`^${statement}$`, "s"), opposite]);

/** Null: none is known. */
export function oppositeOf(statement: string): string | null {
  const found = OPPOSITES.find(([form]) => form.test(statement));
  return found === undefined ? null : statement.replace(...found);
}

/** Null: the entry makes an object, which has to be dropped. */
export function revertStatement({ type, sql }: Entry): string | null {
  if (!type.endsWith("ACL")) return oppositeOf(sql);
  const lines = sql.split("\n").reverse();
  return lines.flatMap((line) => oppositeOf(line) ?? []).join("\n");
}

/** What brings an object that is there closer to this entry, and keeps all that depends on it. */
export function replacing({ type, sql }: Entry): string | null {
  if (type === "FUNCTION" || type === "PROCEDURE") return sql.replace(/^CREATE/, "CREATE OR REPLACE");
  return new RegExp(`^ALTER .* OWNER TO ${NAME};$`).exec(sql.slice(sql.lastIndexOf("\n") + 1))?.[0] ?? null;
}
