/** The entries of a schema dump: their restore order, how they are compared, and how they are reverted. Pure. */
import { escapeIdentifier } from "pg";
import { matchSql, NAME, rewrite, statementsOf } from "../../../../postgres/sql/lexer.js";
import type { ArchiveEntry } from "./archive.js";

export interface Entry extends ArchiveEntry {
  /** The same in each database that has this object. */
  readonly title: string;
  /** The entries that this one depends on directly. */
  readonly requires: readonly ArchiveEntry[];
  /** The schemas of the entry and of everything it depends on, directly or not. */
  readonly usedSchemas: () => readonly string[];
}

export interface Dump {
  /** `CREATE DATABASE`, and the settings, grants and comment of the database. */
  readonly database: readonly Entry[];
  /** In restore order. */
  readonly objects: readonly Entry[];
}

const SESSION_SETTINGS = ["ENCODING", "STDSTRINGS", "SEARCHPATH"];
const ANNOTATIONS = ["ACL", "COMMENT", "SECURITY LABEL"];

/**
 * PostgreSQL 15.20 keeps an internal version of each column in `attoptions`. A pg_dump that predates the option writes
 * it like any other, and no server accepts it.
 */
const COLUMN_VERSION =
  /^ALTER .* SET \(pg_attver=\d+\);(\n|$)|(?<= SET \(.*)(pg_attver=\d+, |, pg_attver=\d+(?=\);$))/gm;

export function dumpOf(archive: readonly ArchiveEntry[]): Dump {
  const byId = new Map(archive.map((entry) => [entry.id, entry]));
  const requiredBy = ({ dependencies }: ArchiveEntry) => dependencies.flatMap((id) => byId.get(id) ?? []);
  const usedSchemas = (entry: ArchiveEntry) => {
    const closure = new Set([entry]);
    for (const member of closure) for (const required of requiredBy(member)) closure.add(required);
    return [...new Set([...closure].map(({ type, name, schema }) => (type === "SCHEMA" ? name : schema)))];
  };
  const entries = archive
    .filter(({ type }) => !SESSION_SETTINGS.includes(type))
    .map((entry) => ({
      ...entry,
      title: `${entry.type.toLowerCase()} ${entry.name}${entry.schema === "" ? "" : ` in ${entry.schema}`}`,
      sql: sqlOf(entry),
      requires: requiredBy(entry),
      usedSchemas: () => usedSchemas(entry).filter((schema) => schema !== ""),
    }));
  return {
    database: entries.filter((entry) => concerns(entry, "DATABASE")),
    objects: entries.filter((entry) => !concerns(entry, "DATABASE")).sort((a, b) => passOf(a) - passOf(b)),
  };
}

function sqlOf(entry: ArchiveEntry): string {
  const { sql, type, relkind, accessMethod } = entry;
  const isRelation = ["TABLE", "FOREIGN TABLE", "MATERIALIZED VIEW", "VIEW"].includes(type);
  const portable = (isRelation && sql.includes("pg_attver") ? rewrite(sql, COLUMN_VERSION, "") : sql).trim();
  // A partitioned table does not take default_table_access_method.
  if (relkind !== "p" || accessMethod === "") return portable;
  return `${portable}\nALTER TABLE ${qualifiedName(entry)} SET ACCESS METHOD ${escapeIdentifier(accessMethod)};`;
}

/** Whether the entry is an object of this kind, or a comment, label or grant on one. */
function concerns({ type, name }: ArchiveEntry, kind: string): boolean {
  return ANNOTATIONS.includes(type) ? name.startsWith(`${kind} `) : type.startsWith(kind);
}

/**
 * As in pg_restore, grants follow the objects and event triggers come last. Grants on schemas and routines are the
 * exception: code that runs during the restore must not find a function executable by PUBLIC that is not so on the
 * source.
 */
function passOf(entry: ArchiveEntry): number {
  if (concerns(entry, "EVENT TRIGGER")) return 2;
  if (entry.type === "ACL" && /^(SCHEMA|FUNCTION|PROCEDURE) /.test(entry.name)) return 0;
  return entry.type.endsWith("ACL") ? 1 : 0;
}

export function qualifiedName({ schema, name }: ArchiveEntry): string {
  return `${schema === "" ? "" : `${escapeIdentifier(schema)}.`}${escapeIdentifier(name)}`;
}

const OWNED_BY_NAME =
  /^(COLLATION|CONVERSION|DATABASE|DOMAIN|EVENT TRIGGER|FOREIGN (DATA WRAPPER|TABLE)|(MATERIALIZED )?VIEW|PROCEDURAL LANGUAGE|SCHEMA|SEQUENCE|SERVER|STATISTICS|TABLE|TEXT SEARCH (CONFIGURATION|DICTIONARY)|TYPE)$/;
const OWNED_BY_SIGNATURE = /^(AGGREGATE|FUNCTION|PROCEDURE|OPERATOR( CLASS| FAMILY)?)$/;

/** Null: the entry has no owner of its own, as an index or an identity sequence. */
export function ownerStatement(entry: ArchiveEntry): string | null {
  const { type, owner, dropSql } = entry;
  if (owner === "" || dropSql === "") return null;
  const ownerTo = ` OWNER TO ${escapeIdentifier(owner)};`;
  if (OWNED_BY_NAME.test(type)) return `ALTER ${type} ${qualifiedName(entry)}${ownerTo}`;
  return OWNED_BY_SIGNATURE.test(type) ? `ALTER ${dropSql.trimEnd().slice("DROP ".length, -1)}${ownerTo}` : null;
}

/**
 * Equal for entries that mean the same. Grants are listed in the order in which they were given. PostgreSQL 18 names a
 * NOT NULL constraint after the names that its table and column had at that time.
 */
export function canonicalForm(entry: Entry): string {
  const { type, title, sql } = entry;
  if (type.endsWith("ACL")) return [title, ...[...statementsOf(sql)].sort()].join("\n");
  const comparable = type === "TABLE" ? rewrite(sql, /CONSTRAINT \S+ NOT NULL/g, "NOT NULL") : sql;
  return [title, comparable, ownerStatement(entry)].join("\n");
}

const DEFAULTS = "(ALTER DEFAULT PRIVILEGES .*? )?";

/** Statements that create no object, each with the one that reverts it. The first match applies. */
const INVERSES: readonly (readonly [RegExp, string])[] = (
  [
    [`${DEFAULTS}GRANT (.*) TO (${NAME})(?: WITH .*?)?( GRANTED BY ${NAME})?;`, "$1REVOKE $2 FROM $3$4 CASCADE;"],
    [`${DEFAULTS}REVOKE (.*) FROM (${NAME});`, "$1GRANT $2 TO $3;"],
    [`((?:COMMENT|SECURITY LABEL FOR ${NAME}) ON .*) IS '\\d+';`, "$1 IS NULL;"],
    [`(ALTER TABLE ${NAME}) ENABLE ROW LEVEL SECURITY;`, "$1 DISABLE ROW LEVEL SECURITY;"],
    [`(ALTER TABLE ONLY ${NAME} ALTER COLUMN ${NAME}) SET DEFAULT .*`, "$1 DROP DEFAULT;"],
    [`(ALTER TABLE ${NAME} ALTER COLUMN ${NAME}) ADD GENERATED .*`, "$1 DROP IDENTITY;"],
    [`(ALTER SEQUENCE ${NAME} OWNED BY) .*`, "$1 NONE;"],
    [`CREATE (USER MAPPING FOR ${NAME} SERVER ${NAME}).*`, "DROP $1;"],
    [`(ALTER (?:ROLE|DATABASE) ${NAME}(?: IN DATABASE ${NAME})?) SET (${NAME}) TO .*`, "$1 RESET $2;"],
    [`(ALTER ROLE ${NAME}) WITH .* CONNECTION LIMIT .* PASSWORD .*`, "$1 CONNECTION LIMIT -1 PASSWORD NULL;"],
    [`(ALTER ROLE ${NAME}) WITH .* CONNECTION LIMIT .*`, "$1 CONNECTION LIMIT -1;"],
    [`(ALTER ROLE ${NAME}) WITH .* PASSWORD .*`, "$1 PASSWORD NULL;"],
    [`CREATE ROLE (${NAME});`, "ALTER ROLE $1 NOLOGIN; DROP ROLE $1;"],
  ] as const
).map(([statement, opposite]) => [new RegExp(`^${statement}$`, "s"), opposite]);

/** Null: none is known. */
export function inverseOf(statement: string): string | null {
  const inverse = INVERSES.find(([form]) => matchSql(statement, form) !== null);
  return inverse === undefined ? null : rewrite(statement, ...inverse);
}

/** Null: the entry creates an object, which has to be dropped. */
export function revertStatement({ type, name, sql }: Entry): string | null {
  // pg_dump lists this schema only for its owner.
  if (type === "SCHEMA" && name === "public" && sql.startsWith("--"))
    return "ALTER SCHEMA public OWNER TO pg_database_owner;";
  if (!type.endsWith("ACL")) return inverseOf(sql);
  const opposites = statementsOf(sql).flatMap((statement) => inverseOf(statement) ?? []);
  return opposites.reverse().join("\n");
}
