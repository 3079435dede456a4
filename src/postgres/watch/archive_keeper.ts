/**
 * Keeps the WAL archive complete across failovers, by archiving history files for unused timelines and a former
 * leader's remaining WAL. Also reports a backlog. docs/development/postgres.md#wal-archiving-and-restore
 */
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/log/history.js";
import { parseLsn } from "../../core/log/lsn.js";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { giveTo } from "../../platform/os_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { type TimelineFile, timelineFiles } from "../data_directory/history_file.js";
import { keepArchiveSlot } from "../replication/slots.js";
import { filesMarked, markAgain, mayFollowerArchive, oldestWaiting, stillThere } from "../server/archive_status.js";
import { archiveCommandOf } from "../server/archiving.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { archive, lastComplaint } from "./archive_command.js";

interface ArchiveKeeperOptions {
  readonly start: SafeStartOptions;
  readonly troubles: (source: string, troubles: readonly Trouble[]) => void;
  readonly ending: AbortSignal;
}

/** PostgreSQL itself tries three times, one second apart. */
const FAILING_MS = 10_000;
/** Allows a new leader time to archive its existing WAL again. */
const BEHIND_MS = 60_000;
/** Delay after a failure, as in PostgreSQL's archiver. */
const PAUSE_MS = 60_000;
const KEEP_KB_DEFAULT = 4 * 1024 * 1024;
/** A backlog is reported once it exceeds `rejoin.keep_wal` divided by this. */
const BACKLOG_PART = 4;
const FOLDER = "quorate_timelines";

/**
 * `failing`: the archiver's last attempt failed. The flush LSN is read first, so it predates the later directory
 * listing.
 */
const ARCHIVER_STATE = `
  select pg_current_wal_flush_lsn()::text as flush_lsn,
         coalesce(last_failed_time > coalesce(last_archived_time, '-infinity'), false) as failing
    from pg_stat_archiver`;

export class ArchiveKeeper {
  private readonly command: string | null;
  /** The history whose files have all been archived. */
  private completed: History | null = null;
  /** Why archiving a history file failed. */
  private refused: string | null = null;
  private failingSinceMs: number | null = null;
  private behindSinceMs: number | null = null;
  private notBeforeMs = 0;

  constructor(private readonly options: ArchiveKeeperOptions) {
    this.command = archiveCommandOf(options.start.userSettings);
  }

  /** Whether an archive_command is configured. */
  get isWanted(): boolean {
    return this.command !== null;
  }

  /** Called periodically on an established leader. */
  async lead(session: SqlRunner, logFile: string, history: History): Promise<void> {
    const { start, troubles } = this.options;
    if (this.command === null) return keepArchiveSlot(session, null);
    const { flush_lsn, failing } = await oneRow<{ flush_lsn: string; failing: boolean }>(session, ARCHIVER_STATE);
    const segmentBytes = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
    const ready = await filesMarked(start.dataDir, "ready");
    const end = parseLsn(flush_lsn);
    const from = oldestWaiting(ready, segmentBytes) ?? end - (end % segmentBytes);
    await keepArchiveSlot(session, from < end ? from : end);
    const found = await this.backlog(logFile, failing, ready.length, end - from);
    if (found.length === 0 && this.completed !== history && performance.now() >= this.notBeforeMs)
      this.refused = await this.complete(history);
    if (this.refused !== null) found.push(incomplete(this.refused));
    troubles("archive", found);
  }

  /**
   * Called periodically on a follower, with its established leader's history. A standby has no archiver and would
   * delete unarchived segments.
   */
  async follow(history: History): Promise<void> {
    const { start, troubles } = this.options;
    this.completed = null;
    this.refused = null;
    this.failingSinceMs = null;
    this.behindSinceMs = null;
    if (this.command === null || performance.now() < this.notBeforeMs) return;
    const segmentBytes = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
    const ready = await filesMarked(start.dataDir, "ready");
    const may = ready.filter((file) => mayFollowerArchive(file, history, segmentBytes));
    const left = may.length === 0 ? may : await stillThere(start.dataDir, may);
    for (const [index, file] of left.entries()) {
      const refused = await this.hand(join(start.dataDir, "pg_wal", file));
      if (this.options.ending.aborted) return;
      if (refused !== null) return troubles("archive", [leftOver(left.length - index, refused)]);
      await markAgain(start.dataDir, [file], "ready", "done");
    }
    troubles("archive", []);
  }

  private async backlog(logFile: string, failing: boolean, files: number, bytes: bigint): Promise<Trouble[]> {
    const nowMs = performance.now();
    this.failingSinceMs = failing ? (this.failingSinceMs ?? nowMs) : null;
    if (this.failingSinceMs !== null && nowMs - this.failingSinceMs >= FAILING_MS)
      return [fails(files, await lastComplaint(logFile))];
    const keepKb = this.options.start.slotWalKeepKb ?? KEEP_KB_DEFAULT;
    const isBehind = bytes > (BigInt(keepKb) * 1024n) / BigInt(BACKLOG_PART);
    this.behindSinceMs = isBehind ? (this.behindSinceMs ?? nowMs) : null;
    return this.behindSinceMs !== null && nowMs - this.behindSinceMs >= BEHIND_MS ? [behind(files, bytes)] : [];
  }

  /** Archives any history files that may be missing. Returns null on success, otherwise the error. */
  private async complete(history: History): Promise<string | null> {
    const wal = join(this.options.start.dataDir, "pg_wal");
    const present = new Set(await readdir(wal));
    for (const file of timelineFiles(history, (name) => present.has(name))) {
      const refused = await this.handMade(join(wal, FOLDER), file);
      if (refused !== null) return `${file.name}: ${refused}`;
    }
    await rm(join(wal, FOLDER), { recursive: true, force: true });
    this.completed = history;
    return null;
  }

  /** Also creates a `.ready` file, which some archive commands expect. */
  private async handMade(folder: string, { name, text }: TimelineFile): Promise<string | null> {
    const { user } = this.options.start;
    const marks = join(folder, "archive_status");
    await mkdir(marks, { recursive: true, mode: 0o700 });
    const [path, mark] = [join(folder, name), join(marks, `${name}.ready`)];
    await writeFile(path, text, { mode: 0o600 });
    await writeFile(mark, "", { mode: 0o600 });
    for (const made of [folder, marks, path, mark]) await giveTo(user, made);
    const refused = await this.hand(path);
    if (refused === null) for (const made of [path, mark]) await rm(made, { force: true });
    return refused;
  }

  private async hand(path: string): Promise<string | null> {
    const { start, ending } = this.options;
    const { dataDir, user } = start;
    const refused = await archive({ command: this.command ?? "", dataDir, user, path, signal: ending });
    if (refused !== null) this.notBeforeMs = performance.now() + PAUSE_MS;
    return refused;
  }
}

const MEND = "fix archive_command or the archive storage";

function fails(files: number, complaint: string | null): Trouble {
  const why = complaint === null ? "" : `: ${complaint}`;
  const text = `archive_command is failing, and ${files} files are waiting to be archived${why}`;
  return {
    code: "archive_fails",
    text,
    next: `${MEND}; until then, a restore cannot go beyond the last archived file`,
  };
}

function behind(files: number, bytes: bigint): Trouble {
  const text = `${files} files (${bytes / 1_048_576n} MB of WAL) are waiting to be archived`;
  return {
    code: "archive_behind",
    text,
    next: "speed up archive_command; followers retain at most rejoin.keep_wal of this backlog for a failover",
  };
}

function incomplete(refused: string): Trouble {
  return {
    code: "archive_lacks_timelines",
    text: `could not archive a timeline history file, so a restore to the latest timeline would end early: ${refused}`,
    next: "make archive_command return 0 for files that are already archived, and fix any other reported error",
  };
}

function leftOver(files: number, refused: string): Trouble {
  return {
    code: "archive_left_over",
    text: `${files} files that this node wrote as leader have not been archived: ${refused}`,
    next: `${MEND} on this host`,
  };
}
