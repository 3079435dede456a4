/**
 * Reads and changes the status files in `pg_wal/archive_status`: `.ready` awaits archiving, and `.done` is archived.
 */
import { readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/log/history.js";
import type { Lsn } from "../../core/log/lsn.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { giveTo, type OsUser } from "../../platform/os_user.js";
import { segmentOf } from "../data_directory/segment_name.js";

type Mark = "ready" | "done";

function folderOf(dataDir: string): string {
  return join(dataDir, "pg_wal", "archive_status");
}

/** Returns the names of the WAL files with this status, oldest timeline first. */
export async function filesMarked(dataDir: string, mark: Mark): Promise<readonly string[]> {
  const ending = `.${mark}`;
  const names = await readdir(folderOf(dataDir));
  return names
    .filter((name) => name.endsWith(ending))
    .map((name) => name.slice(0, -ending.length))
    .sort();
}

/** Changes the status of these files and returns how many still existed. PostgreSQL may remove a file at any time. */
export async function markAgain(dataDir: string, files: readonly string[], from: Mark, to: Mark): Promise<number> {
  const folder = folderOf(dataDir);
  let marked = 0;
  for (const file of files) {
    try {
      await rename(join(folder, `${file}.${from}`), join(folder, `${file}.${to}`));
      marked += 1;
    } catch (error) {
      if (!hasCode(error, "ENOENT")) throw error;
    }
  }
  if (marked > 0) await syncDirectory(folder);
  return marked;
}

/** Removes orphaned status files, as PostgreSQL's archiver does, and returns the files that still exist. */
export async function stillThere(dataDir: string, ready: readonly string[]): Promise<readonly string[]> {
  const present = new Set(await readdir(join(dataDir, "pg_wal")));
  const gone = ready.filter((file) => !present.has(file));
  for (const file of gone) await rm(join(folderOf(dataDir), `${file}.ready`), { force: true });
  return ready.filter((file) => present.has(file));
}

const HISTORY_FILE = /^([0-9A-F]{8})\.history$/;
/** Matches a segment or a backup history file, which is named after the segment in which the backup began. */
const OF_SEGMENT = /^([0-9A-F]{24})(?:\.[0-9A-F]{8}\.backup)?$/;

/**
 * Whether a file in pg_wal belongs to the leader's history: a segment of its timeline, a segment entirely before the
 * end of an ancestor, or the history file of one of these timelines. Placeholders never do.
 */
export function isPast(file: string, history: History, segmentBytes: bigint): boolean {
  const timeline = timelineOf(file);
  if (timeline !== null) return timeline === history.timeline || endOf(history, timeline) !== null;
  const segment = segmentOf(file, segmentBytes);
  if (segment === null) return false;
  const end = endOf(history, segment.timeline);
  return segment.timeline === history.timeline || (end !== null && (segment.number + 1n) * segmentBytes <= end);
}

/**
 * Whether an ancestor timeline ends within the segment. The rest of such a segment differs between nodes. The next
 * timeline's segment starts with the same records, so the archive needs only that one.
 */
export function holdsAnEnd(file: string, history: History, segmentBytes: bigint): boolean {
  const segment = segmentOf(file, segmentBytes);
  const end = segment === null ? null : endOf(history, segment.timeline);
  return segment !== null && end !== null && end / segmentBytes === segment.number && end % segmentBytes !== 0n;
}

/** Marks files as archived, including those without a status file, which a checkpoint would otherwise mark as ready. */
export async function markDone(dataDir: string, user: OsUser, files: readonly string[]): Promise<void> {
  const done = new Set(await filesMarked(dataDir, "done"));
  let created = false;
  for (const file of files) {
    if (done.has(file) || (await markAgain(dataDir, [file], "ready", "done")) > 0) continue;
    const mark = join(folderOf(dataDir), `${file}.done`);
    await writeFile(mark, "", { mode: 0o600 });
    await giveTo(user, mark);
    created = true;
  }
  if (created) await syncDirectory(folderOf(dataDir));
}

/**
 * Whether a former leader may still archive a file, given the current leader's history. The file must lie entirely
 * before the switch point, because the segment containing it can differ between nodes.
 */
export function mayFollowerArchive(file: string, history: History, segmentBytes: bigint): boolean {
  const timeline = timelineOf(file);
  if (timeline !== null) return endOf(history, timeline) !== null;
  const segment = segmentOf(OF_SEGMENT.exec(file)?.[1] ?? "", segmentBytes);
  const end = segment === null ? null : endOf(history, segment.timeline);
  return segment !== null && end !== null && (segment.number + 1n) * segmentBytes <= end;
}

/** Returns the start LSN of the oldest unarchived segment, or null if there is none. */
export function oldestWaiting(ready: readonly string[], segmentBytes: bigint): Lsn | null {
  let oldest: Lsn | null = null;
  for (const file of ready) {
    const segment = segmentOf(file, segmentBytes);
    if (segment === null) continue;
    const begin = segment.number * segmentBytes;
    if (oldest === null || begin < oldest) oldest = begin;
  }
  return oldest;
}

function timelineOf(historyFile: string): bigint | null {
  const [, digits] = HISTORY_FILE.exec(historyFile) ?? [];
  return digits === undefined ? null : BigInt(`0x${digits}`);
}

function endOf(history: History, timeline: bigint): Lsn | null {
  return history.ancestors.find((ancestor) => ancestor.timeline === timeline)?.end ?? null;
}
