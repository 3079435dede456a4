/**
 * Sees to it that the archive gets everything, after a failover too: history files for the numbers that no leader used,
 * and what a former leader had not archived. Tells of a backlog. docs/development/postgres.md#wal-archiving-and-restore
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

/** Postgres itself tries three times, a second apart. */
const FAILING_MS = 10_000;
/** A new leader offers again what it has, which takes a moment. */
const BEHIND_MS = 60_000;
/** After a failure the next attempt waits, as Postgres' own does. */
const PAUSE_MS = 60_000;
const KEEP_KB_DEFAULT = 4 * 1024 * 1024;
/** The part of the WAL that followers keep for the archive from which on a backlog is a trouble. */
const BACKLOG_PART = 4;
const FOLDER = "quorate_timelines";

/** Whether the last attempt of Postgres' archiver failed. The end of the WAL is older than any list of files read later. */
const ARCHIVER_STATE = `
  select pg_current_wal_flush_lsn()::text as flush_lsn,
         coalesce(last_failed_time > coalesce(last_archived_time, '-infinity'), false) as failing
    from pg_stat_archiver`;

export class ArchiveKeeper {
  private readonly command: string | null;
  /** The history whose files the archive has. */
  private completed: History | null = null;
  /** Why it does not take one of them. */
  private refused: string | null = null;
  private failingSinceMs: number | null = null;
  private behindSinceMs: number | null = null;
  private notBeforeMs = 0;

  constructor(private readonly options: ArchiveKeeperOptions) {
    this.command = archiveCommandOf(options.start.userSettings);
  }

  /** Whether the settings name an archive. */
  get isWanted(): boolean {
    return this.command !== null;
  }

  /** Runs now and then on an established leader. */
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
   * Runs now and then on a follower of an established leader, whose history this is. Postgres has no archiver on a
   * standby, and would delete what still waits.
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

  /** Archives the history files that the archive may lack. Null: it has all. */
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

  /** Some commands look for the mark beside the file, as beside one of Postgres. */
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

const MEND = "mend archive_command, or the archive that it writes to";

function fails(files: number, complaint: string | null): Trouble {
  const why = complaint === null ? "" : `: ${complaint}`;
  const text = `archive_command fails, and ${files} files wait for the archive${why}`;
  return { code: "archive_fails", text, next: `${MEND}; until then a restore ends where the archive does` };
}

function behind(files: number, bytes: bigint): Trouble {
  const text = `${files} files wait for the archive, ${bytes / 1_048_576n} MB of WAL`;
  return {
    code: "archive_behind",
    text,
    next: "make archive_command faster: after a failover, followers have no more of this than rejoin.keep_wal",
  };
}

function incomplete(refused: string): Trouble {
  return {
    code: "archive_lacks_timelines",
    text: `the archive does not take a history file, so a restore to the latest timeline would end in the past: ${refused}`,
    next: "let archive_command return 0 for a file that the archive has already, and mend what else it says",
  };
}

function leftOver(files: number, refused: string): Trouble {
  return {
    code: "archive_left_over",
    text: `${files} files that this node wrote as the leader are not archived yet: ${refused}`,
    next: `${MEND}, on this host`,
  };
}
