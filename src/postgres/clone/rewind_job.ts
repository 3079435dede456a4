/**
 * Runs pg_rewind on a stopped data directory: design/clones.md#pg_rewind
 *
 * A durable marker exists from before the first change until PostgreSQL has started and reached consistency. The pages
 * that pg_rewind copies may need later WAL than it copied, so this first start streams from the source, under a name
 * and slot that count for no commit.
 */

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../../core/failure.js";
import { initialCopyProgress } from "../../core/messages/postgres_facts.js";
import type { SlotOwner } from "../../core/ruleset/slot_owner.js";
import { conflictingTimeline, type History } from "../../core/wal/history.js";
import type { Term } from "../../core/wal/position.js";
import { childEnvironment } from "../../platform/process/child_environment.js";
import { runProgram } from "../../platform/process/run_program.js";
import { noteProgress } from "../../platform/progress.js";
import { readControlData } from "../data_directory/control_data.js";
import { clearRewindMarker, markRewindBegun } from "../data_directory/data_dir.js";
import { readHistory } from "../data_directory/history_file.js";
import { guardKeptWal } from "../data_replacement/kept_data.js";
import { slotName } from "../replication/slots.js";
import { localTransaction } from "../rulesets/ruleset_table.js";
import { fence } from "../server/fence.js";
import { ensurePassfile } from "../server/passfile.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { walsenderOptions } from "../server/timeouts.js";
import { connectRemote } from "../session/connect_remote.js";
import { conninfo, TCP_KEEPALIVES } from "../session/conninfo.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { ScramClient, scramOnly } from "../session/scram_client.js";
import { libpqTarget, type ServerAddress } from "../session/server_address.js";
import type { Source } from "../session/sources.js";
import { roleOptions } from "../session/startup_options.js";
import { grantExecute } from "../sql/roles.js";
import { inspectLeader } from "./leader_wal.js";
import { keepingOwnLogs } from "./own_logs.js";
import { ProgressTracker, type ProgressUpdate } from "./progress_tracker.js";
import { exposeLastTimeline } from "./rewind_timeline.js";

export interface RewindOptions {
  readonly self: SlotOwner;
  readonly term: Term;
  readonly source: Source;
  readonly start: SafeStartOptions;
  /** Starts PostgreSQL as a standby that streams with these settings, and resolves once it is consistent. */
  readonly startReceiving: (settings: Readonly<Record<string, string>>) => Promise<unknown>;
  /** Aborts the rewind. The directory then has no valid position, and only a clone can replace it. */
  readonly signal: AbortSignal;
  readonly onProgress: (update: ProgressUpdate) => void;
  /** Receives each line of pg_rewind's output. */
  readonly logLine: (line: string) => void;
}

const CONNECT_TIMEOUT_S = 5;
/**
 * While PostgreSQL waits for WAL, the source is checked at this interval. The rewind fails after
 * `MAX_FAILED_SOURCE_CHECKS` consecutive failures.
 */
const SOURCE_CHECK_INTERVAL_MS = 1_000;
const MAX_FAILED_SOURCE_CHECKS = 5;
/** pg_rewind is idle while the source lists its files. Loss of the source host is detected by the connection itself. */
const PG_REWIND_STALL_MS = 600_000;
/** The number of pg_rewind output lines to include in an error message. */
const ERROR_OUTPUT_LINES = 4;
/** The output of --progress, in kB: https://www.postgresql.org/docs/current/app-pgrewind.html */
const PROGRESS = /^\s*(\d+)\/(\d+) kB \(\d{1,3}%\) copied/;
const NO_REWIND_REQUIRED = /no rewind required/;

/**
 * @throws if the rewind fails. If the marker has been written by then, the directory no longer has a valid position.
 */
export async function rewind(options: RewindOptions): Promise<void> {
  const { start, term } = options;
  const { state } = await readControlData(start.dataDir);
  if (state !== "shut down" && state !== "shut down in recovery")
    throw new Error(`could not rewind: PostgreSQL was not shut down cleanly (state ${JSON.stringify(state)})`);
  // This node has no tablespaces, so any on the source are new. pg_rewind would write to their paths on the source.
  const sourceState = await checkSource(options.source, term, start.binaries.major);
  if (sourceState.has_tablespaces)
    throw new Error("could not rewind: a tablespace was created on the source after this node diverged");
  // pg_rewind refuses too, but only after the marker has invalidated this directory.
  if (sourceState.major !== start.binaries.major)
    throw new Error(`could not rewind: the source has been upgraded to PostgreSQL ${sourceState.major}`);
  // Make pg_rewind and the walreceiver use the address that just worked.
  const source = { ...options.source, address: sourceState.address };
  await checkRewindable(start.dataDir, (await inspectLeader({ source, term, signal: options.signal })).history);
  await guardKeptWal(start.dataDir, async () => {
    await markRewindBegun(start.dataDir, start.user, `${source.name} of ${source.address.host} under term ${term}`);
    await exposeLastTimeline(start);
    await keepingOwnLogs(start, () => runPgRewind({ ...options, source }));
  });
  options.onProgress({ percent: 99, progress: initialCopyProgress("replaying") });
  await recoverUntilConsistent({ ...options, source });
  await clearRewindMarker(start.dataDir);
}

/** The functions that a non-superuser needs on the source: https://www.postgresql.org/docs/current/app-pgrewind.html */
export const REWIND_FUNCTIONS = [
  "pg_catalog.pg_ls_dir(text, boolean, boolean)",
  "pg_catalog.pg_stat_file(text, boolean)",
  "pg_catalog.pg_read_binary_file(text)",
  "pg_catalog.pg_read_binary_file(text, bigint, bigint, boolean)",
] as const;

const REWIND_GRANTED =
  "select bool_and(has_function_privilege($1, f, 'execute')) as granted from unnest($2::text[]) as f";

/**
 * Runs on the leader. The replication role can already stream all data, so file access for pg_rewind exposes nothing
 * more.
 */
export async function grantRewindPrivileges(session: SqlRunner, replicationUser: string): Promise<void> {
  const { granted } = await oneRow<{ granted: boolean }>(session, REWIND_GRANTED, [replicationUser, REWIND_FUNCTIONS]);
  if (granted) return;
  await localTransaction(session, async () => {
    await session.query(grantExecute(REWIND_FUNCTIONS, replicationUser));
  });
}

type SourceCheckpointRow = { timeline: number; in_recovery: boolean; has_tablespaces: boolean; major: number };

/** The timeline that pg_rewind attributes to its source (design/postgres.md#trap-8). */
const SOURCE_CHECKPOINT = `
  select timeline_id as timeline, pg_is_in_recovery() as in_recovery,
    current_setting('server_version_num')::int / 10000 as major,
    exists (select from pg_tablespace where spcname not in ('pg_default', 'pg_global')) as has_tablespaces
  from pg_control_checkpoint()`;

/**
 * @throws unless the source is the leader of this term and has completed a checkpoint in it. Before that, pg_rewind
 * does nothing.
 */
async function checkSource(
  { address, credentials, replicationUser, name }: Source,
  term: Term,
  major: number,
): Promise<SourceCheckpointRow & { readonly address: ServerAddress }> {
  const { client, address: reached } = await connectRemote(
    address,
    (target) =>
      new ScramClient({
        ...target,
        database: "postgres",
        user: replicationUser,
        application_name: name,
        options: roleOptions({}, major),
        password: credentials.replicationPassword,
        connectionTimeoutMillis: CONNECT_TIMEOUT_S * 1_000,
        query_timeout: CONNECT_TIMEOUT_S * 1_000,
      }),
  );
  try {
    const { rows } = await client.query<SourceCheckpointRow>(SOURCE_CHECKPOINT);
    const row = rows[0];
    if (row === undefined || row.in_recovery || BigInt(row.timeline) !== term)
      throw new Error(
        `could not rewind: the source is not the leader of term ${term}, or has not completed a checkpoint in that ` +
          "term",
      );
    return { ...row, address: reached };
  } finally {
    await client.end();
  }
}

/** Without `--no-ensure-shutdown`, pg_rewind may start a single-user server, which writes WAL. */
async function runPgRewind({ source, start, signal, onProgress, logLine }: RewindOptions): Promise<void> {
  const { address, credentials, replicationUser, name } = source;
  const binary = join(start.binaries.binDir, "pg_rewind");
  const server = conninfo({
    ...libpqTarget(address),
    user: replicationUser,
    dbname: "postgres",
    application_name: name,
    // The session is idle while pg_rewind reads local files. It disables the other timeouts itself.
    options: roleOptions({}, start.binaries.major),
    connect_timeout: String(CONNECT_TIMEOUT_S),
    ...TCP_KEEPALIVES,
    ...scramOnly(start.binaries.major),
  });
  const args = ["--target-pgdata", start.dataDir, "--source-server", server, "--no-ensure-shutdown", "--progress"];
  const lines: string[] = [];
  const tracker = new ProgressTracker();
  const handleLine = (line: string) => {
    noteProgress();
    const [, done, total] = PROGRESS.exec(line) ?? [];
    if (done !== undefined) {
      const [bytes, totalBytes] = [Number(done) * 1024, Number(total) * 1024];
      const update = tracker.update({ phase: "copying", bytes, totalBytes, nowMs: performance.now() });
      if (update !== null) onProgress(update);
      return;
    }
    if (line.trim() === "") return;
    lines.push(line);
    logLine(line);
  };
  const { failure } = await runProgram(binary, args, {
    user: start.user,
    cwd: "/",
    env: { ...childEnvironment(process.env), PGPASSWORD: credentials.replicationPassword },
    signal,
    stallMs: PG_REWIND_STALL_MS,
    killSignal: "SIGKILL",
    onLine: { stdout: handleLine, stderr: handleLine },
    // pg_rewind has no rate limit option.
    lowPriority: true,
  }).catch((cause: unknown) => {
    throw new Error(`could not run ${binary}`, { cause });
  });
  const output = lines.slice(-ERROR_OUTPUT_LINES).join(" | ");
  if (failure !== null) throw new Error(`pg_rewind failed with ${failure}: ${output}`);
  // This node has diverged, so a rewind is required even if pg_rewind reports otherwise.
  if (lines.some((line) => NO_REWIND_REQUIRED.test(line)))
    throw new Error(`pg_rewind made no changes although this node has diverged: ${output}`);
}

/**
 * Runs PostgreSQL until it is consistent. Fences it if the source is lost, since the start would otherwise wait until
 * its deadline.
 */
async function recoverUntilConsistent({ self, term, source, start, startReceiving }: RewindOptions): Promise<void> {
  const { address, credentials, replicationUser, name } = source;
  const finished = new AbortController();
  const watching = watchSource(
    () => checkSource(source, term, start.binaries.major),
    finished.signal,
    () => fence({ dataDir: start.dataDir }),
  );
  try {
    await startReceiving({
      primary_conninfo: conninfo({
        ...libpqTarget(address),
        user: replicationUser,
        application_name: name,
        passfile: await ensurePassfile(start, credentials),
        options: walsenderOptions(start.userSettings),
        connect_timeout: String(CONNECT_TIMEOUT_S),
        ...TCP_KEEPALIVES,
        ...scramOnly(start.binaries.major),
      }),
      primary_slot_name: slotName(self),
    });
  } finally {
    finished.abort();
    await watching;
  }
}

async function watchSource(
  check: () => Promise<unknown>,
  finished: AbortSignal,
  onSourceLost: () => Promise<unknown>,
): Promise<void> {
  for (let failures = 0; !finished.aborted;) {
    await delay(SOURCE_CHECK_INTERVAL_MS, undefined, { signal: finished }).catch(() => undefined);
    if (finished.aborted) return;
    const isLeader = await check().then(
      () => true,
      () => false,
    );
    failures = isLeader ? 0 : failures + 1;
    if (failures < MAX_FAILED_SOURCE_CHECKS || finished.aborted) continue;
    await onSourceLost();
    return;
  }
}

/**
 * pg_rewind takes two timelines with one number and one branch point for the same, and keeps the rows of a fork.
 * @throws if the history file of the stopped directory gives a timeline another origin than the source's history.
 */
export async function checkRewindable(dataDir: string, source: History): Promise<void> {
  const { checkpointTimeline, minRecoveryTimeline } = await readControlData(dataDir);
  const own = await readHistory(
    dataDir,
    minRecoveryTimeline > checkpointTimeline ? minRecoveryTimeline : checkpointTimeline,
  );
  // pg_rewind itself fails without a valid file.
  const timeline = own.kind === "history" ? conflictingTimeline(own.history, source) : null;
  if (timeline !== null)
    throw new Failure(
      "history_forked",
      `could not rewind: timeline ${timeline} of ${dataDir} is not the source's timeline ${timeline}`,
    );
}
