/**
 * Reads the rows of all published tables as of one snapshot.
 *
 * COPY is used instead of SELECT for security. COPY checks that the relation is a table after locking it, so its owner
 * cannot substitute a view. COPY also bypasses the planner, which runs functions from a table's indexes and constraints
 * with the caller's privileges.
 */
import { type Client, escapeIdentifier, escapeLiteral } from "pg";
import type { Insert } from "../api.js";
import { SNAPSHOT_FAILED, startupError } from "../decide/failure.js";
import { FeedError } from "../decide/feed_error.js";
import type { Leader } from "./leader.js";
import { type Part, type PublishedTable, publishedTables, type RowFilter } from "./published_tables.js";
import { TableCopy, type Values } from "./table_copy.js";

/** pg_dump has done the same since CVE-2024-7348. Older versions do not have the setting and return no row. */
const RESTRICT_TO_TABLES = `
  select pg_catalog.set_config(name, 'view, foreign-table', true) as restricted from pg_catalog.pg_settings
   where name = 'restrict_nonsystem_relation_kind'`;

/**
 * Errors are converted here because they are thrown directly into the consumer's loop.
 * @param snapshot exported by the slot. The session is outside a transaction before and after the call.
 */
export async function* readSnapshot(
  leader: Pick<Leader, "session" | "walsender" | "major">,
  snapshot: string,
  publications: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<Insert, void, undefined> {
  const { session, major } = leader;
  await session.query("begin isolation level repeatable read, read only");
  try {
    await session.query(`set transaction snapshot ${escapeLiteral(snapshot)}`);
    // The WAL contains all rows, so the snapshot must not omit rows that row security hides from this role.
    await session.query("set local row_security = off");
    const { rows } = await session.query(RESTRICT_TO_TABLES);
    for (const published of await publishedTables(session, publications, major)) {
      if (published.generated && rows.length === 0) throw unsupportedVersionError(published);
      for (const part of published.parts) yield* rowsOfPart(leader, published, part, signal);
    }
  } catch (error) {
    signal.throwIfAborted();
    throw startupError(SNAPSHOT_FAILED, error);
  } finally {
    // If the connection is lost, the transaction has already ended.
    await session.query("rollback").catch(() => undefined);
  }
}

async function* rowsOfPart(
  { session, walsender }: Pick<Leader, "session" | "walsender">,
  { table, filter, generated }: PublishedTable,
  { schema, name }: Part,
  signal: AbortSignal,
): AsyncGenerator<Insert, void, undefined> {
  const publishedColumns = table.columns.map((column) => column.name);
  const names = [...new Set([...publishedColumns, ...(filter?.columns ?? []).map((column) => column.name)])];
  const list = names.map((column) => escapeIdentifier(column)).join(", ");
  const from = `${escapeIdentifier(schema)}.${escapeIdentifier(name)}`;
  const where = filter === null ? "" : ` where ${filter.expression}`;
  // COPY of a table rejects generated columns.
  const what = generated ? `(select ${list} from only ${from}${where})` : `${from}${list === "" ? "" : ` (${list})`}`;
  const copy = new TableCopy(session, `copy ${what} to stdout`);
  try {
    for (let rows = await copy.next(); rows !== null; rows = await copy.next()) {
      signal.throwIfAborted();
      const kept = filter === null || generated ? rows : await applyRowFilter(rows, names, filter, walsender);
      for (const values of kept) yield { kind: "insert", table, row: rowOf(publishedColumns, values) };
    }
  } finally {
    if (!copy.done) await cancelCopy(copy, session, walsender);
  }
}

function rowOf(names: readonly string[], values: Values): Insert["row"] {
  const row: Record<string, string | null> = Object.create(null);
  for (const [i, name] of names.entries()) row[name] = values[i] ?? null;
  return row;
}

/** Cancels a COPY that the consumer did not read to the end, keeping the session usable. */
async function cancelCopy(copy: TableCopy, session: Client, walsender: Client): Promise<void> {
  const pid = (session as { processID?: number }).processID ?? 0;
  await walsender.query(`select pg_catalog.pg_cancel_backend(${pid})`).catch(() => undefined);
  await copy.drop();
}

function unsupportedVersionError({ table }: PublishedTable): FeedError {
  return new FeedError(
    "refused",
    `could not copy ${table.schema}.${table.name} safely: its row filter uses a generated column`,
    { hint: "update PostgreSQL to 15.8, 16.4 or later" },
  );
}

/**
 * Returns the rows that pass a publication's row filter. PostgreSQL evaluates the filter on the values alone, because a
 * query that references the table would run its owner's functions (docs/security/threat-model.md#database-users).
 * @param names the column names of the rows.
 * @param client a session that is not used concurrently.
 */
export async function applyRowFilter(
  rows: readonly Values[],
  names: readonly string[],
  { expression, columns }: RowFilter,
  client: Client,
): Promise<readonly Values[]> {
  const needed = columns.map(({ name }) => ({ name, at: names.indexOf(name) }));
  const records = rows.map((row) => Object.fromEntries(needed.map(({ name, at }) => [name, row[at] ?? null])));
  const texts = columns.map(({ name }) => `${escapeIdentifier(name)} text`);
  const values = columns.map(({ name, value }) => `${value} as ${escapeIdentifier(name)}`);
  // A constant filter has no columns, but a record needs at least one.
  const record = texts.length === 0 ? "nothing text" : texts.join(", ");
  const { rows: results } = await client.query<{ kept: string }>(
    `select coalesce((${expression}), false)::text as kept
       from (select ${values.join(", ")} from pg_catalog.json_to_recordset(${escapeLiteral(JSON.stringify(records))}) as given(${record})) rows`,
  );
  return rows.filter((_, i) => results[i]?.kept === "true");
}
