/**
 * Restores the entries of a dump, as pg_restore does, except that no expression of an ordinary role is evaluated as a
 * superuser.
 */
import { type Client, escapeIdentifier, escapeLiteral } from "pg";
import { mask, NAME } from "../../../../postgres/sql/lexer.js";
import { MigrationRefused } from "../error.js";
import { isRejection, runAsOwner, tryBatchAsOwner } from "./as_owner.js";
import { type Entry, ownerStatement, qualifiedName } from "./dump_entries.js";

/** A statement that the target rejected. */
export interface SqlError {
  /** The SQLSTATE. */
  readonly code: string;
  readonly text: string;
}

/** These validate rows or plan expressions, which calls immutable functions even on an empty table. */
const EVALUATING_TYPES = ["CHECK CONSTRAINT", "FK CONSTRAINT", "TABLE ATTACH", "INDEX ATTACH"];
const PLANNED_CLAUSE = /GENERATED ALWAYS AS \(|^PARTITION BY |^INHERITS /m;
/**
 * Parsing a constant of an array, composite or range type runs the checks of the domains in it. Built-in types are
 * unqualified.
 */
const CONSTANT_OF_USER_TYPE = new RegExp(`'\\d+'::${NAME}\\.|STYPE = ${NAME}\\..*INITCOND = `, "s");

/** CREATE INDEX is not listed: PostgreSQL itself evaluates index expressions as the table's owner. */
export function evaluatesUserCode({ type, sql }: Pick<Entry, "type" | "sql">): boolean {
  if (EVALUATING_TYPES.includes(type)) return true;
  const { text } = mask(sql);
  return CONSTANT_OF_USER_TYPE.test(text) || (type.endsWith("TABLE") && PLANNED_CLAUSE.test(text));
}

function privilegesFor(entry: Entry): readonly string[] {
  const { type, schema, tablespace, requires } = entry;
  const onRequired = requires.flatMap((required) => {
    const name = qualifiedName(required);
    if (required.type === "SERVER") return `usage on foreign server ${name}`;
    if (required.type === "TYPE" || required.type === "DOMAIN") return `usage on type ${name}`;
    if (required.type === "TABLE" && type === "FK CONSTRAINT") return `references on table ${name}`;
    const isTriggerFunction = required.type === "FUNCTION" && type === "TRIGGER" && required.name.endsWith("()");
    if (!isTriggerFunction) return [];
    return `execute on function ${qualifiedName({ ...required, name: required.name.slice(0, -2) })}()`;
  });
  return [
    ...entry.usedSchemas().map((name) => `usage on schema ${escapeIdentifier(name)}`),
    ...(schema === "" ? [] : [`create on schema ${escapeIdentifier(schema)}`]),
    ...(tablespace === "" ? [] : [`create on tablespace ${escapeIdentifier(tablespace)}`]),
    ...onRequired,
  ];
}

export async function restoreEntry(client: Client, entry: Entry): Promise<void> {
  const { sql, owner, tablespace, accessMethod } = entry;
  // The body of a function may name objects that are restored later.
  const settings = `
    set check_function_bodies = off;
    set default_tablespace = ${escapeLiteral(tablespace)};
    set default_table_access_method = ${escapeLiteral(accessMethod === "" ? "heap" : accessMethod)};`;
  const ownership = ownerStatement(entry) ?? "";
  if (!evaluatesUserCode(entry)) {
    await client.query([settings, sql, ownership].join("\n"));
    return;
  }
  await client.query(settings);
  const reads = entry.requires.filter(({ type }) => type === "TABLE").map(qualifiedName);
  await runAsOwner(client, { sql, owner, privileges: () => privilegesFor(entry), reads });
  if (ownership !== "") await client.query(ownership);
}

/** Brings an existing object closer to this entry, and keeps everything that depends on it. */
export async function replaceEntry(client: Client, entry: Entry): Promise<void> {
  const ownership = ownerStatement(entry);
  if (ownership !== null) await client.query(ownership);
  if (entry.type === "FUNCTION" || entry.type === "PROCEDURE")
    await restoreEntry(client, { ...entry, sql: entry.sql.replace(/^CREATE/, "CREATE OR REPLACE") });
}

/** Continues after a rejected entry. @returns the errors. */
export async function restoreEntries(client: Client, entries: readonly Entry[]): Promise<readonly SqlError[]> {
  const errors: SqlError[] = [];
  for (const batch of batchesOf(entries)) {
    const statements = batch.map(({ sql }) => sql);
    if (batch.length > 1 && (await tryBatchAsOwner(client, batch[0].owner, statements))) continue;
    errors.push(...(await errorsOf(batch, (entry) => restoreEntry(client, entry))));
  }
  return errors;
}

/** A batch holds its locks until it commits. */
const BATCH_SIZE = 20;

/** Groups consecutive constraints and partitions of one owner, of which a schema may have thousands. */
function batchesOf(entries: readonly Entry[]): readonly (readonly [Entry, ...Entry[]])[] {
  const batches: [Entry, ...Entry[]][] = [];
  for (const entry of entries) {
    const last = batches.at(-1);
    const isAlike = EVALUATING_TYPES.includes(entry.type) && last?.[0].type === entry.type;
    if (isAlike && last[0].owner === entry.owner && last.length < BATCH_SIZE) last.push(entry);
    else batches.push([entry]);
  }
  return batches;
}

/** Runs each item in turn. @returns the SQL errors. @throws any other error, such as a lost connection. */
export async function errorsOf<T>(items: readonly T[], run: (item: T) => Promise<unknown>): Promise<SqlError[]> {
  const errors: SqlError[] = [];
  for (const item of items)
    await run(item).catch((error: unknown) => {
      if (!isRejection(error)) throw error;
      errors.push({ code: error.code ?? "", text: error.message });
    });
  return errors;
}

/** @param subject what was restored, for the message. */
export function requireNoErrors(subject: string, errors: readonly SqlError[]): void {
  const [first] = errors;
  if (first === undefined) return;
  const more = errors.length > 1 ? ` (and ${errors.length - 1} more errors)` : "";
  throw new MigrationRefused(
    `could not restore ${subject} on the target cluster: ${first.text}${more}`,
    "run quorate migrate check, which lists each error with its remedy",
    "schema_rejected",
  );
}
