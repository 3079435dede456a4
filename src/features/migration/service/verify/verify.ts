/** Compares the rows of the source and the target while applications write. */

import { DatabaseError } from "pg";
import { isFailure } from "../../../../core/failure.js";
import { hasCode } from "../../../../platform/errors.js";
import type {
  CutoverVerification,
  Endpoint,
  SkippedTable,
  TableDifference,
  VerifyOptions,
  VerifyProgress,
  VerifyRequest,
  VerifyResult,
} from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { NO_LEADER } from "../replication/leader_tracking.js";
import { leadershipOf } from "../replication/leadership.js";
import { databasesToMigrate } from "../replication/publication.js";
import { recordPublisher } from "../replication/publisher_failover.js";
import { hasSlot, tablesStillCopying } from "../replication/subscription.js";
import { withSession } from "../session.js";
import { requireSameMigration } from "../source_address.js";
import { type MigratedDatabase, readState } from "../state.js";
import { type Comparison, compareCopies } from "./checksums.js";
import { copyIdOf, recordVerification } from "./history.js";
import { Reader } from "./reader.js";
import { beginMatchingSnapshots, UNAVAILABLE } from "./snapshots.js";
import { replicatedBytes, type Table, tablesOf } from "./tables.js";

const MAX_RANGES = 20;
/** A cutover verifies up to this many bytes of tables by itself. */
const SMALL_BYTES = 1024 ** 3;
/** A long transaction must not hold up a cutover, which would terminate it. */
const CUTOVER_WAIT_MS = 10_000;
/** The migration does not copy the rows of these, so they do not keep a verification from passing. */
const NEVER_REPLICATED: ReadonlySet<SkippedTable["code"]> = new Set(["unlogged", "extension"]);

/** Determines which cluster is the publisher, and verifies all databases. */
export async function verify(source: Endpoint, target: Endpoint, options: VerifyOptions): Promise<VerifyResult> {
  const [from, to] = (await readState(target))?.access.state === "open" ? [target, source] : [source, target];
  const databases = await replicatingDatabases(from, to);
  return compareDatabases({ ...options, from, to }, databases, await bytesOf(from, databases));
}

/** Verifies small databases. @throws MigrationRefused if a table differs. */
export async function verifyBeforeCutover(
  request: VerifyRequest,
  maxBytes = SMALL_BYTES,
): Promise<CutoverVerification> {
  const { from, to, report } = request;
  const databases = await replicatingDatabases(from, to);
  const bytes = await bytesOf(from, databases);
  if (bytes > maxBytes) {
    report(
      `rows not verified: the tables exceed ${maxBytes / 1024 ** 2} MB. Run quorate migrate verify to compare them`,
    );
    return "too_large";
  }
  report("verifying the rows of all tables");
  const findings: Findings = { tables: 0, rows: 0, differences: [], skipped: [] };
  const result = await compareDatabases({ waitMs: CUTOVER_WAIT_MS, ...request }, databases, bytes, findings).catch(
    (error: unknown) => {
      if (!(error instanceof MigrationRefused) || error.code !== UNAVAILABLE) throw error;
      report(`rows not verified: ${error.reason}`);
      return null;
    },
  );
  if (findings.differences.length > 0)
    throw new MigrationRefused(
      `rows differ between source and target in ${findings.differences.map(({ database, table }) => `${table} of database ${database}`).join(", ")}`,
      `quorate migrate verify shows the keys. ${from.kind === "source" ? "quorate migrate start --resync copies everything again, and " : ""}--no-verify accepts the difference`,
      "rows_differ",
    );
  for (const { database, table, reason } of findings.skipped)
    report(`${database}: ${table ?? "database"} not compared: ${reason}`);
  return result === null ? "unavailable" : result.outcome === "equal" ? "equal" : "incomplete";
}

async function replicatingDatabases(from: Endpoint, to: Endpoint): Promise<readonly MigratedDatabase[]> {
  const [publisher, subscriber] = [await readState(from), await readState(to)];
  if (publisher === null || subscriber === null)
    throw new MigrationRefused("no migration is in progress", "begin one with quorate migrate start", "no_migration");
  await requireSameMigration(to, subscriber, from);
  await requireSameMigration(from, publisher, to);
  const stopped = new MigrationRefused(
    `could not compare the source and target data: ${to.name} does not replicate from ${from.name}`,
    "quorate migrate status shows the cause",
    "verify_not_replicating",
  );
  const subscribed =
    subscriber.access.state === "follows" && subscriber.leader !== null && subscriber.leader !== NO_LEADER;
  if (publisher.access.state !== "open" || !subscribed) throw stopped;
  const databases = publisher.databases.filter(({ name }) => subscriber.databases.some((each) => each.name === name));
  for (const database of databases) {
    if (!(await withSession(from, database.name, (client) => hasSlot(client, database)))) throw stopped;
    if ((await withSession(to, database.name, tablesStillCopying)) > 0)
      throw new MigrationRefused(
        `could not compare the source and target data: tables of database ${database.name} are still being copied`,
        "wait with quorate migrate status --wait",
        "still_copying",
      );
  }
  return databases;
}

async function bytesOf(endpoint: Endpoint, databases: readonly MigratedDatabase[]): Promise<number> {
  let bytes = 0;
  for (const { name } of databases) bytes += await withSession(endpoint, name, replicatedBytes);
  return bytes;
}

interface Findings {
  tables: number;
  rows: number;
  readonly differences: TableDifference[];
  readonly skipped: SkippedTable[];
}

function outcomeOf({ differences, skipped }: Findings, database?: string): VerifyResult["outcome"] {
  const concerns = (each: { database: string }) => database === undefined || each.database === database;
  if (differences.some(concerns)) return "different";
  return skipped.filter(concerns).every(({ code }) => NEVER_REPLICATED.has(code)) ? "equal" : "incomplete";
}

async function compareDatabases(
  request: VerifyRequest,
  databases: readonly MigratedDatabase[],
  total: number,
  findings: Findings = { tables: 0, rows: 0, differences: [], skipped: [] },
): Promise<VerifyResult> {
  const { from, to } = request;
  const target = from.kind === "target" ? from : to;
  let bytes = 0;
  const advance = (table: VerifyProgress["table"], more: number) => {
    bytes += more;
    request.progress?.({ table, bytes: Math.min(bytes, total), total });
  };
  for (const database of databases) {
    const leadership = await leadershipOf(from);
    const copyId = await copyIdOf(target, database.name);
    const at = await withSession(from, database.name, (publisher) =>
      withSession(to, database.name, async (subscriber) => {
        const readers = { from: await Reader.prepare(publisher), to: await Reader.prepare(subscriber) };
        await beginMatchingSnapshots(request, database, { from: publisher, to: subscriber });
        const takenAt = new Date();
        await compareTables({ request, database: database.name, readers, findings, advance });
        return takenAt;
      }),
    );
    const outcome = outcomeOf(findings, database.name);
    // Equal rows show that an earlier failover of the publisher lost nothing.
    if (outcome === "equal") await recordPublisher(to, database, leadership);
    if (outcome !== "incomplete")
      await recordVerification(target, database.name, outcome === "equal" ? { copyId, at } : null);
  }
  for (const { name } of await databasesToMigrate(
    from,
    databases.map(({ name }) => name),
  ))
    findings.skipped.push({
      database: name,
      table: null,
      code: "not_replicated",
      reason: "the database is not part of the migration",
    });
  return { outcome: outcomeOf(findings), publisher: from.kind, bytes: Math.round(bytes), ...findings };
}

interface Work {
  readonly request: VerifyRequest;
  readonly database: string;
  readonly readers: { readonly from: Reader; readonly to: Reader };
  readonly findings: Findings;
  readonly advance: (table: string, bytes: number) => void;
}

type Skip = Pick<SkippedTable, "code" | "reason">;

async function compareTables(work: Work): Promise<void> {
  const { request, database, readers, findings, advance } = work;
  const [published, subscribed] = await Promise.all([tablesOf(readers.from.client), tablesOf(readers.to.client)]);
  for (const [id, table] of new Map([...subscribed, ...published])) {
    const [original, copy] = [published.get(id), subscribed.get(id)];
    let skip = skipIfNotComparable(request, table, original, copy);
    if (skip === null && copy !== undefined)
      try {
        const comparison = await compareCopies(
          [
            { reader: readers.from, table },
            { reader: readers.to, table: copy },
          ],
          (fraction) => advance(table.name, fraction * table.bytes),
        );
        findings.tables += 1;
        findings.rows += comparison.rows[0];
        if (!comparison.equal) findings.differences.push(describe(work, table, comparison));
      } catch (error) {
        skip = skipForError(error);
      }
    if (skip !== null) findings.skipped.push({ database, table: table.name, ...skip });
  }
}

function skipIfNotComparable(
  { from, to }: VerifyRequest,
  { kind }: Table,
  original?: Table,
  copy?: Table,
): Skip | null {
  if (kind === "unlogged") return { code: "unlogged", reason: "unlogged tables are not replicated" };
  if (kind === "extension") return { code: "extension", reason: "tables of extensions are not replicated" };
  if (original === undefined || copy === undefined)
    return { code: "missing", reason: `the table does not exist on ${(original === undefined ? from : to).name}` };
  if (!copy.subscribed) return { code: "not_replicated", reason: "the table is not part of the subscription" };
  const [a, b] = [original, copy].map(({ columns }) => JSON.stringify(columns.map(({ name }) => name).sort()));
  return a === b ? null : { code: "columns_differ", reason: "source and target have different columns" };
}

/** @throws the error unless it concerns one table only. */
function skipForError(error: unknown): Skip {
  const undefinedTableOrColumn = hasCode(error, "42P01") || hasCode(error, "42703");
  if (isFailure(error, "TABLE_CHANGED") || undefinedTableOrColumn)
    return { code: "changed", reason: "the table was truncated, rewritten or altered during the verification" };
  if (error instanceof DatabaseError && error.severity !== "FATAL")
    return { code: "unreadable", reason: error.message };
  throw error;
}

function describe({ request, database }: Work, table: Table, { rows, ranges }: Comparison): TableDifference {
  const counts = ([published, subscribed]: readonly [number, number]) =>
    request.from.kind === "source"
      ? { source_rows: published, target_rows: subscribed }
      : { source_rows: subscribed, target_rows: published };
  return {
    database,
    table: table.name,
    ...counts(rows),
    key: table.key,
    ranges: ranges.slice(0, MAX_RANGES).map(({ first, last, rows: each }) => ({ first, last, ...counts(each) })),
    more_ranges: Math.max(0, ranges.length - MAX_RANGES),
  };
}
