/**
 * Keeps the WAL archive complete across failovers, by archiving history files for unused timelines and a former
 * leader's remaining WAL, and by ending a new timeline's first segment. Also reports a backlog.
 * design/backups.md#wal-archiving-and-restore
 */

import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Problem, ReportProblems } from "../../core/messages/postgres_facts.js";
import { type History, switchPoint } from "../../core/wal/history.js";
import { parseLsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { errorMessage } from "../../platform/errors.js";
import { formatDuration } from "../../platform/format.js";
import { withTimeout } from "../../platform/polling.js";
import { chownToUser } from "../../platform/process/os_user.js";
import { describeFailed, ownRepositories, readEach } from "../backup_repository/read_each.js";
import { readControlData } from "../data_directory/control_data.js";
import {
  firstTimelineOfVersion,
  historyFileName,
  type TimelineFile,
  timelineFiles,
} from "../data_directory/history_file.js";
import { repeatableHint } from "../repeatable_archive.js";
import { maintainArchiveSlot } from "../replication/slots.js";
import { readRestores } from "../rulesets/restore_table.js";
import {
  changeStatus,
  filesWithStatus,
  mayFollowerArchive,
  oldestUnarchivedLsn,
  removeOrphanedStatusFiles,
} from "../server/archive_status.js";
import { effectiveArchiveCommand } from "../server/archiving.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { readLastArchiveError, runArchiveCommand, unreadableLog } from "./archive_command.js";
import { BacklogAge } from "./backlog_age.js";

interface ArchiveManagerOptions {
  readonly start: SafeStartOptions;
  readonly reportProblems: ReportProblems;
  readonly onArchived: (end: Position) => void;
  /** Aborted when the role ends. An instance serves one role. */
  readonly signal: AbortSignal;
}

interface Backlog {
  readonly files: number;
  readonly bytes: bigint;
  readonly ageMs: number;
}

interface Archives {
  readonly archives: readonly { readonly command: string | null; readonly taken: ReadonlySet<string> }[];
  readonly failures: string[];
  /** A repository is left out, because it does not accept files of this major version yet. */
  readonly awaitsUpgrade?: boolean;
}

/** PostgreSQL itself tries three times, one second apart. */
const FAILING_MS = 10_000;
/** A backlog is reported once it is this old. That allows a new leader time to archive its existing WAL again. */
const BEHIND_MS = 60_000;
/** Delay after a failure, as in PostgreSQL's archiver. */
const PAUSE_MS = 60_000;
/** Depends on the disk space. */
const SLOT_LIMIT = "select pg_size_bytes(current_setting('max_slot_wal_keep_size')) as limit";
/** A backlog is large if it exceeds that limit divided by this. */
const BACKLOG_DIVISOR = 4;
const UPGRADE_POLL_MS = 10_000;
/** A longer listing continues in the background, because the maintenance of the slots waits for each pass. */
const LISTING_WAIT_MS = 2_000;
const UPLOAD_WAIT_MS = 500;
const STAGING_DIR = "quorate_timelines";

/**
 * `failing`: the file of the archiver's last attempt, if that failed. The flush LSN is read first, so it predates the later directory
 * listing.
 */
const ARCHIVER_STATE = `
  select pg_current_wal_flush_lsn()::text as flush_lsn,
         case when last_failed_time > coalesce(last_archived_time, '-infinity') then last_failed_wal end as failing
    from pg_stat_archiver`;

export class ArchiveManager {
  /** The history whose files have all been archived. */
  private completed: History | null = null;
  /** Why archiving a history file failed. */
  private failure: string | null = null;
  private failingSinceMs: number | null = null;
  private behindSinceMs: number | null = null;
  private readonly age = new BacklogAge();
  private listing: { readonly history: History; readonly archives: Promise<Archives> } | null = null;
  private upload: Promise<void> | null = null;
  private notBeforeMs = 0;
  /** False until a check is conclusive; inherited problems remain meanwhile. */
  private hasResult = false;

  constructor(private readonly options: ArchiveManagerOptions) {}

  private get command(): string | null {
    return effectiveArchiveCommand(this.options.start.userSettings);
  }

  /** Whether an archive_command is configured. */
  get isEnabled(): boolean {
    return this.command !== null;
  }

  /** Called periodically on an established leader. */
  async lead(session: SqlRunner, logFile: string, history: History): Promise<void> {
    const { start, reportProblems } = this.options;
    if (this.command === null) return maintainArchiveSlot(session, null);
    await this.configureTool();
    const { flush_lsn, failing } = await oneRow<{ flush_lsn: string; failing: string | null }>(session, ARCHIVER_STATE);
    const segmentBytes = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
    const ready = await filesWithStatus(start.dataDir, "ready");
    const end = parseLsn(flush_lsn);
    // Until the first segment of this timeline is archived, a recovery reads the ancestor's, past the branch point.
    if (end / segmentBytes === (switchPoint(history) ?? 0n) / segmentBytes)
      await session.query("select pg_switch_wal()");
    const from = oldestUnarchivedLsn(ready, segmentBytes) ?? end - (end % segmentBytes);
    this.options.onArchived({ timeline: history.timeline, lsn: from });
    await maintainArchiveSlot(session, from < end ? from : end);
    const { ageMs, isLowerBound } = this.age.update(ready, performance.now());
    const backlog = { files: ready.length, bytes: end - from, ageMs };
    const problems = await this.backlog(session, logFile, failing, backlog);
    if (problems.length === 0 && this.completed !== history && performance.now() >= this.notBeforeMs)
      this.failure = await this.archiveHistoryFiles(session, history, segmentBytes);
    // A small backlog does not postpone the history files, however old it is.
    if (problems.length === 0 && ageMs >= BEHIND_MS) problems.push(backlogProblem(backlog));
    if (this.failure !== null) problems.push(historyFileProblem(this.failure));
    this.hasResult ||=
      problems.length > 0 || (this.failingSinceMs === null && this.behindSinceMs === null && !isLowerBound);
    if (this.hasResult) reportProblems("archive", problems);
  }

  /**
   * Called periodically on a follower, with its established leader's history. A standby has no archiver and would
   * delete unarchived segments. Hours of backlog must not delay the caller's slots, so the upload continues in the
   * background, and a later call throws its error.
   */
  async follow(history: History): Promise<void> {
    await this.configureTool();
    if (this.command === null || performance.now() < this.notBeforeMs) return;
    this.upload ??= this.archiveLeftovers(history);
    let isRunning = false;
    try {
      await withTimeout(this.upload, UPLOAD_WAIT_MS, () => (isRunning = true));
    } finally {
      if (!isRunning) this.upload = null;
    }
  }

  private async archiveLeftovers(history: History): Promise<void> {
    const { start, reportProblems } = this.options;
    const segmentBytes = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
    const ready = await filesWithStatus(start.dataDir, "ready");
    const eligible = ready.filter((file) => mayFollowerArchive(file, history, segmentBytes));
    const remaining = eligible.length === 0 ? eligible : await removeOrphanedStatusFiles(start.dataDir, eligible);
    for (const [index, file] of remaining.entries()) {
      const failure = await this.archiveFile(join(start.dataDir, "pg_wal", file));
      if (failure !== null) return reportProblems("archive", [leftoverProblem(remaining.length - index, failure)]);
      await changeStatus(start.dataDir, [file], "ready", "done");
    }
    reportProblems("archive", []);
  }

  /** Repeated at every check, because the files with the secrets can be replaced. */
  private async configureTool(): Promise<void> {
    const { start, reportProblems } = this.options;
    if (start.archiver === undefined) return;
    const problems = await start.archiver.configure().then(
      () => [],
      (error: unknown) => [{ code: "backup_not_configured" as const, text: errorMessage(error), next: FIX_HINT }],
    );
    reportProblems("backup_tool", problems);
  }

  private async backlog(
    session: SqlRunner,
    logFile: string,
    failing: string | null,
    backlog: Backlog,
  ): Promise<Problem[]> {
    const { files, bytes } = backlog;
    const nowMs = performance.now();
    this.failingSinceMs = failing !== null ? (this.failingSinceMs ?? nowMs) : null;
    if (failing !== null && nowMs - (this.failingSinceMs ?? nowMs) >= FAILING_MS) {
      const { dataDir, repository } = this.options.start;
      const output = await readLastArchiveError(dataDir, logFile).catch(unreadableLog);
      return [failingProblem(failing, files, output, repository?.config.tool !== "pgbackrest")];
    }
    const { limit } = await oneRow<{ limit: string }>(session, SLOT_LIMIT);
    const isBehind = bytes > BigInt(limit) / BigInt(BACKLOG_DIVISOR);
    this.behindSinceMs = isBehind ? (this.behindSinceMs ?? nowMs) : null;
    return this.behindSinceMs !== null && nowMs - this.behindSinceMs >= BEHIND_MS ? [backlogProblem(backlog)] : [];
  }

  /** Archives any history files that may be missing. Returns null on success, otherwise the error. */
  private async archiveHistoryFiles(
    session: SqlRunner,
    history: History,
    segmentBytes: bigint,
  ): Promise<string | null> {
    const wal = join(this.options.start.dataDir, "pg_wal");
    const present = new Set(await readdir(wal));
    // PostgreSQL never queues the file that an upgrade has written. No recovery of this version needs an earlier one.
    const first = historyFileName(firstTimelineOfVersion(history, segmentBytes));
    present.delete(first);
    const files = timelineFiles(history, this.options.start.binaries.major, (name) => present.has(name)).filter(
      ({ name }) => name >= first,
    );
    const listed: Archives | null =
      files.length === 0 ? { archives: [], failures: [] } : await this.pollArchives(session, history);
    if (listed === null) return this.failure;
    const { archives, failures, awaitsUpgrade } = listed;
    for (const { command, taken } of archives)
      for (const file of files.filter(({ name }) => !taken.has(name))) {
        const failure = await this.archiveGeneratedFile(join(wal, STAGING_DIR), file, command);
        if (failure === null) continue;
        failures.push(`${file.name}: ${failure}`);
        break;
      }
    if (failures.length > 0) {
      this.notBeforeMs = performance.now() + PAUSE_MS;
      return failures.join("; ");
    }
    await rm(join(wal, STAGING_DIR), { recursive: true, force: true });
    if (awaitsUpgrade) this.notBeforeMs = performance.now() + UPGRADE_POLL_MS;
    else this.completed = history;
    return null;
  }

  /** Returns null while the listing runs. */
  private async pollArchives(session: SqlRunner, history: History): Promise<Archives | null> {
    if (this.listing?.history !== history) {
      const replaced = (await readRestores(session)).flatMap((restore) => restore.abandoned);
      this.listing = { history, archives: this.readArchives(replaced, history) };
    }
    const archives = await withTimeout(this.listing.archives, LISTING_WAIT_MS, () => null);
    if (archives !== null) this.listing = null;
    return archives;
  }

  /**
   * After a restore, a number that this history skips may belong to a real, abandoned timeline. A generated file would
   * make its WAL unreachable. Returns each readable archive with the names that must not be stored in it.
   */
  private async readArchives(replaced: readonly bigint[], history: History): Promise<Archives> {
    const { start, signal } = this.options;
    const abandoned = replaced.filter(
      (timeline) => !history.ancestors.some((ancestor) => ancestor.timeline === timeline),
    );
    const takenWith = (archived: readonly bigint[]) => new Set([...abandoned, ...archived].map(historyFileName));
    if (start.repository === undefined)
      return { archives: [{ command: this.command, taken: takenWith([]) }], failures: [] };
    try {
      const { read, failed } = await readEach(ownRepositories(start), signal, async (each, limit) =>
        (await each.list(limit))?.needsUpgrade ? null : each.timelines(limit),
      );
      const archives = read.flatMap(({ repository, value }) =>
        value === null ? [] : [{ command: repository.archiveCommand, taken: takenWith(value.withHistory) }],
      );
      return { archives, failures: failed.map(describeFailed), awaitsUpgrade: archives.length < read.length };
    } catch (error) {
      return { archives: [], failures: [errorMessage(error)] };
    }
  }

  /** Also creates a `.ready` file, which some archive commands expect. */
  private async archiveGeneratedFile(
    dir: string,
    { name, text }: TimelineFile,
    command: string | null,
  ): Promise<string | null> {
    const { user } = this.options.start;
    const statusDir = join(dir, "archive_status");
    await mkdir(statusDir, { recursive: true, mode: 0o700 });
    const [path, statusFile] = [join(dir, name), join(statusDir, `${name}.ready`)];
    await writeFile(path, text, { mode: 0o600 });
    await writeFile(statusFile, "", { mode: 0o600 });
    for (const created of [dir, statusDir, path, statusFile]) await chownToUser(user, created);
    const failure = await this.archiveFile(path, command);
    if (failure === null) for (const created of [path, statusFile]) await rm(created, { force: true });
    return failure;
  }

  private async archiveFile(path: string, command = this.command): Promise<string | null> {
    const { start, signal } = this.options;
    const { dataDir, user } = start;
    const failure = await runArchiveCommand({ command: command ?? "", dataDir, user, path, signal });
    signal.throwIfAborted();
    if (failure !== null) this.notBeforeMs = performance.now() + PAUSE_MS;
    return failure;
  }
}

const FIX_HINT = "fix archive_command or the archive storage";

function failingProblem(file: string, files: number, commandOutput: string | null, isUsersCommand: boolean): Problem {
  const detail = commandOutput === null ? "" : `: ${commandOutput}`;
  const text = `archive_command is failing for ${file}, and ${files} files are waiting to be archived${detail}`;
  return {
    code: "archive_fails",
    text,
    next:
      `${FIX_HINT}; until then, a restore cannot go beyond the last archived file` +
      (isUsersCommand ? `. If the archive already has this file, ${repeatableHint()}` : ""),
  };
}

function backlogProblem({ files, bytes, ageMs }: Backlog): Problem {
  // Rounded, because every change of the text is sent to all nodes.
  const age = ageMs < BEHIND_MS ? "" : `, the oldest for over ${formatDuration(ageMs - (ageMs % BEHIND_MS))}`;
  const text = `${files} files (${bytes / 1_048_576n} MB of WAL) are waiting to be archived${age}`;
  return {
    code: "archive_behind",
    text,
    next:
      "check that archive_command does not hang, or speed it up, in pgBackRest with archive-async and process-max; " +
      "followers retain this backlog for a failover until their disks are nearly full",
  };
}

function historyFileProblem(failure: string): Problem {
  return {
    code: "archive_lacks_timelines",
    text: `could not archive a timeline history file, so a restore to the latest timeline would end early: ${failure}`,
    next: "make archive_command return 0 for files that are already archived, and fix any other reported error",
  };
}

function leftoverProblem(files: number, failure: string): Problem {
  return {
    code: "archive_left_over",
    text: `${files} files that this node wrote as leader have not been archived: ${failure}`,
    next: `${FIX_HINT} on this host`,
  };
}
