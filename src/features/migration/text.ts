/** The text output of `quorate migrate`. */

import { renderTable } from "../../cli/output/render.js";
import { withHint } from "../../core/failure.js";
import { psqlCommand, sql } from "../../core/sql_hint.js";
import { formatBytes, formatDuration } from "../../platform/format.js";
import {
  type CheckResult,
  type CutoverResult,
  type CutoverVerification,
  type DatabaseProgress,
  type FinishResult,
  failureText,
  type KeyRange,
  type PossibleLoss,
  type Progress,
  type StartResult,
  type TableDifference,
  type VerifyProgress,
  type VerifyResult,
} from "./schema.js";

const BAR_WIDTH = 20;
const DAY_S = 86_400;
/** Replication lag below this counts as low. PostgreSQL applies this much WAL in about a second. */
const LOW_LAG_BYTES = 16 * 1024 ** 2;

/** Databases whose changes the subscriber is not applying. */
export function stalledDatabases({ databases }: Progress): readonly string[] {
  return databases.filter(({ flows, failure }) => !flows || failure !== null).map(({ name }) => name);
}

const failures = ({ databases }: Progress) =>
  databases.flatMap(({ name, failure }) =>
    failure === null ? [] : [`error: ${failureText(name, failure)}\n  next: ${failure.next}`],
  );

const STARTING = "quorate migrate start is running";

const maxLagBytes = ({ databases }: Progress) => Math.max(0, ...databases.map(({ bytes_behind }) => bytes_behind ?? 0));

export const hasLowLag = (progress: Progress): boolean =>
  stalledDatabases(progress).length === 0 && maxLagBytes(progress) < LOW_LAG_BYTES;

export function formatCheckResult({ databases, bytes, findings }: CheckResult): string {
  const stops = findings.filter(({ kind }) => kind === "stop").length;
  const what = `${databases.join(", ")} (${formatBytes(bytes)})`;
  const summary =
    stops === 0
      ? `no problems block the migration of ${what}`
      : `${stops} ${stops === 1 ? "problem" : "problems"} would block the migration of ${what}`;
  const lines = findings.map(({ kind, database, what: text, next }) => {
    const where = database === null ? "" : `${database}: `;
    return `${kind}: ${where}${text}\n  next: ${next}`;
  });
  return [summary, ...lines].join("\n");
}

export function formatStartResult({ databases, withPasswords }: StartResult): string {
  const passwords = "could not read the passwords of the source's roles: set them on the target before the cutover";
  return [
    `${databases.join(", ")}: the initial copy has started, and replication follows. Applications keep writing to the source`,
    ...(withPasswords ? [] : [passwords]),
    "next: quorate migrate status --wait",
  ].join("\n");
}

function copiedFraction({ bytes, bytes_copied }: Pick<DatabaseProgress, "bytes" | "bytes_copied">): number {
  return bytes === 0 ? 1 : Math.min(1, bytes_copied / bytes);
}

function sum({ databases }: Progress) {
  return {
    tables: databases.reduce((all, database) => all + database.tables, 0),
    copied: databases.reduce((all, database) => all + database.copied, 0),
    bytes: databases.reduce((all, database) => all + database.bytes, 0),
    bytes_copied: databases.reduce((all, database) => all + database.bytes_copied, 0),
  };
}

/**
 * The maximum fixed cost per table, whose initial copy needs a slot regardless of size. Any further time is due to its
 * rows.
 */
const TABLE_MS_MAX = 3_000;

/**
 * Estimates the remaining time from the byte rate, or from the table rate if many small tables remain. Returns null
 * before any progress.
 */
function estimateRemainingMs(now: Progress, first: Progress, ms: number): number | null {
  const [done, before] = [sum(now), sum(first)];
  const [bytes, tables] = [done.bytes_copied - before.bytes_copied, done.copied - before.copied];
  if (bytes <= 0 && tables <= 0) return null;
  const byBytes = bytes > 0 ? ((done.bytes - done.bytes_copied) / bytes) * ms : 0;
  return Math.max(byBytes, tables > 0 ? (done.tables - done.copied) * Math.min(ms / tables, TABLE_MS_MAX) : 0);
}

export function progressBar(fraction: number): string {
  const full = Math.round(fraction * BAR_WIDTH);
  return `${"#".repeat(full)}${".".repeat(BAR_WIDTH - full)} ${Math.floor(fraction * 100)} %`;
}

/** Formats a progress line for `--wait`. */
export function waitLine(now: Progress, first: Progress | null, ms: number): string {
  if (now.start_running || now.waits.length > 0)
    return [...(now.start_running ? [STARTING] : []), ...now.waits].join("\n");
  if (failures(now).length > 0) return failures(now).join("\n");
  if (stalledDatabases(now).length > 0) return `waiting for the apply worker of ${stalledDatabases(now).join(", ")}`;
  if (now.phase !== "copying") return `all tables are copied; replication lag is ${formatBytes(maxLagBytes(now))}`;
  const done = sum(now);
  const estimate = estimateRemainingMs(now, first ?? now, ms);
  const left = estimate === null ? "" : `, ${formatDuration(estimate)} left`;
  return `${progressBar(copiedFraction(done))}, ${formatBytes(done.bytes_copied)} of ${formatBytes(done.bytes)}, ${done.copied} of ${done.tables} tables${left}`;
}

export function progressText(progress: Progress | null, verifiedAt: string | null = null): string {
  if (progress === null) return "no migration is in progress";
  const rows = progress.databases.map((database) => [
    database.name,
    `${database.copied} of ${database.tables}`,
    `${Math.floor(copiedFraction(database) * 100)} %`,
    database.bytes_behind === null ? "lost" : formatBytes(database.bytes_behind),
    `${database.errors}`,
  ]);
  return [
    headlineOf(progress),
    ...(rows.length === 0 ? [] : ["", renderTable(["database", "tables", "copied", "behind", "errors"], rows)]),
    ...detailsOf(progress),
    ...(rows.length === 0 || progress.phase === "copying" ? [] : [verifiedLine(verifiedAt)]),
  ].join("\n");
}

const verifiedLine = (at: string | null) =>
  at === null ? "rows not verified: quorate migrate verify compares them" : `verification last passed at ${at}`;

function headlineOf(progress: Progress): string {
  const { phase, since, broken, serves, databases } = progress;
  if (broken !== null && serves === "old") return "the source cluster is active, and a cutover is not possible";
  if (progress.start_running) return `the source cluster is active, and ${STARTING}`;
  if (serves === "old" && failures(progress).length > 0)
    return "the source cluster is active, and replication to the target is failing";
  if (phase === "copying") return "the source cluster is active, and the initial copy is running";
  if (phase === "following" && databases.some(({ changed }) => changed.length > 0))
    return "the source cluster is active, and its latest schema changes are missing on the target";
  if (phase === "following" && !hasLowLag(progress)) return "the source cluster is active, and the target is lagging";
  if (phase === "following")
    return "the source cluster is active, and replication lag is low: ready for quorate migrate switch";
  if (phase === "moved" && broken !== null) return `the target cluster has been active since ${since}`;
  if (phase === "moved")
    return (
      `the target cluster has been active since ${since}; quorate migrate back rolls back, quorate migrate end ends the ` +
      "migration"
    );
  if (phase === "changing")
    return withHint(
      "a cutover is blocking writes. If its command was killed, the block ends at the deadline",
      "if it does not, repeat the command",
      "open",
    );
  return withHint(
    "neither cluster is active, because a cutover was interrupted",
    "repeat quorate migrate switch or quorate migrate back",
    "open",
  );
}

function detailsOf(progress: Progress): readonly string[] {
  const { databases, broken, serves } = progress;
  const stalled =
    broken === null && failures(progress).length === 0 && stalledDatabases(progress).length > 0
      ? [
          withHint(
            `no apply worker is running for ${stalledDatabases(progress).join(", ")}`,
            "if this lasts over 5 s, check the server log of the inactive cluster",
            "open",
          ),
        ]
      : [];
  const remedy =
    serves === "new" ? "quorate migrate end, because rollback is not possible" : "quorate migrate start --resync";
  const synchronize =
    serves === "new"
      ? "quorate migrate back explains how to roll back with them"
      : "quorate migrate start applies them to the target";
  const changes = databases.flatMap(({ name, changed }) =>
    changed.length === 0 ? [] : [withHint(`${name} has schema changes: ${changed.join(", ")}`, synchronize, "open")],
  );
  const lasts = databases.flatMap(({ lasts_s }) => lasts_s ?? []);
  const shortest = Math.min(...lasts);
  const days =
    lasts.length === 0
      ? []
      : [
          `at the average write rate, the retained WAL covers a subscriber outage of ${shortest > 2 * DAY_S ? `${Math.floor(shortest / DAY_S)} days` : formatDuration(shortest * 1000)}`,
        ];
  return [
    ...(broken === null ? [] : [withHint(`broken: ${broken}`, progress.brokenHint ?? remedy, "open")]),
    ...changes,
    ...stalled,
    ...failures(progress),
    ...progress.waits,
    ...days,
  ];
}

const VERIFICATION: Readonly<Record<CutoverVerification, string>> = {
  equal: "verification passed before the cutover",
  incomplete: "verification found no difference before the cutover, but did not compare all tables",
  too_large: "verification was not run, because the tables exceed 1 GB: quorate migrate verify compares them",
  unavailable:
    "verification was not run, because no snapshots were available: quorate migrate verify compares the tables",
  disabled: "verification was not run (--no-verify)",
};

export function cutoverText(
  what: "switch" | "back",
  { pausedMs, noWayBack }: CutoverResult,
  verification: CutoverVerification | null,
): string {
  const serving = what === "switch" ? "the target cluster" : "the source cluster";
  const paused = pausedMs === null ? "" : `; writes were blocked for ${Math.round(pausedMs)} ms`;
  const back =
    what === "switch"
      ? "quorate migrate back rolls back, until quorate migrate end"
      : "quorate migrate switch cuts over again";
  const lines = [
    `${serving} is active${paused}`,
    noWayBack === null ? back : `reverse replication is not running: ${noWayBack}`,
  ];
  if (verification !== null) lines.push(VERIFICATION[verification]);
  return lines.join("\n");
}

export function formatFinishResult(what: "end" | "cancel", { databases, left }: FinishResult): string {
  const names = databases.join(", ");
  const summary =
    what === "end"
      ? `the migration has ended. The source keeps its last state of ${names} and rejects writes`
      : "the migration is cancelled, and the source is restored to its previous state. The target keeps a " +
        `read-only copy of ${names}: drop it before the next quorate migrate start`;
  const postgresDatabaseHint =
    what === "cancel" && databases.includes("postgres")
      ? [
          "to drop the tables in database postgres on the target, first run: " +
            psqlCommand({ database: "template1" }, sql`ALTER DATABASE postgres RESET default_transaction_read_only`),
        ]
      : [];
  const rest = left === null ? [] : [`could not remove the migration objects from the other cluster, because ${left}`];
  return [summary, ...postgresDatabaseHint, ...rest].join("\n");
}

function possibleLossLines(loss: PossibleLoss): readonly string[] {
  const { last_applied_lsn: lsn, last_applied_at: at, untraceable_sequences: sequences } = loss;
  const last = `LSN ${lsn} of the source, committed at ${at ?? "an unknown time"}`;
  return [
    lsn === null ? "all changes after the initial copy" : `all changes after ${last}`,
    ...loss.incomplete.map((problem) => `rows: ${problem}`),
    ...(sequences.length === 0
      ? []
      : [`the values of sequences that no integer column uses; set them with setval: ${sequences.join(", ")}`]),
    `changes of large objects since the last quorate migrate start or cutover (the target has ${loss.large_objects})`,
    ...loss.unrefreshed_views.map((view) => `the current rows of materialized view ${view}`),
  ];
}

export function possibleLossText(losses: readonly PossibleLoss[]): string {
  return [
    "the target cluster may be missing:",
    ...losses.flatMap((loss) => possibleLossLines(loss).map((line) => `  ${loss.database}: ${line}`)),
    "  databases, tables (with their rows), other schema changes, roles and passwords since the last quorate migrate start",
    "the source cluster is not fenced and would accept writes if it started again. Keep it stopped",
  ].join("\n");
}

export function progressLine({ table, bytes, total }: VerifyProgress, read: number, elapsedMs: number): string {
  const left = read === 0 || elapsedMs < 2_000 ? "" : `, ${formatDuration(((total - bytes) / read) * elapsedMs)} left`;
  return `${progressBar(total === 0 ? 1 : bytes / total)}, ${formatBytes(bytes)} of ${formatBytes(total)}${left}, ${table}`;
}

const counts = ({ source_rows, target_rows }: KeyRange | TableDifference) =>
  `rows: ${source_rows} on the source, ${target_rows} on the target`;

function rangeLine(key: readonly string[], range: KeyRange): string {
  const [columns, first, last] = [key, range.first, range.last].map((values) => `(${values.join(", ")})`);
  const keys = first === last ? `${columns} = ${first}` : `${columns} from ${first} to ${last}`;
  return `  ${keys}: ${range.source_rows === range.target_rows ? "different values" : counts(range)}`;
}

function differenceLines(difference: TableDifference): readonly string[] {
  const { database, table, key, ranges, more_ranges: more } = difference;
  return [
    `differs: ${table} in database ${database} (${counts(difference)})`,
    ...(key.length === 0 ? ["  no key ranges: the table has no primary key"] : []),
    ...ranges.map((range) => rangeLine(key, range)),
    ...(more === 0 ? [] : [`  and ${more} more ranges`]),
  ];
}

export function verifiedText({ outcome, publisher, tables, rows, bytes, differences, skipped }: VerifyResult): string {
  const compared = `${tables} compared tables (${rows} rows, ${formatBytes(bytes)})`;
  const repair =
    publisher === "source"
      ? "quorate migrate start --resync copies everything again"
      : "correct these rows on the source before quorate migrate back";
  const summaries = {
    equal: `verification passed: no difference in ${compared}`,
    incomplete: `verification incomplete: no difference in ${compared}, but others were not compared`,
    different: withHint(`verification failed: differences in ${differences.length} of ${compared}`, repair, "open"),
  };
  return [
    ...differences.flatMap(differenceLines),
    ...skipped.map(
      ({ database, table, reason }) =>
        `not compared: ${table === null ? "" : `${table} in `}database ${database}: ${reason}`,
    ),
    summaries[outcome],
  ].join("\n");
}
