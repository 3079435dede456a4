/**
 * Reads and changes the status files in `pg_wal/archive_status`: `.ready` awaits archiving, and `.done` is archived.
 */
import { readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { ifExists } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { parseSegmentName } from "../data_directory/segment_name.js";

type ArchiveStatus = "ready" | "done";

function statusDir(dataDir: string): string {
  return join(dataDir, "pg_wal", "archive_status");
}

/** Returns the names of the WAL files with this status, oldest timeline first. */
export async function filesWithStatus(dataDir: string, status: ArchiveStatus): Promise<readonly string[]> {
  const suffix = `.${status}`;
  const names = await readdir(statusDir(dataDir));
  return names
    .filter((name) => name.endsWith(suffix))
    .map((name) => name.slice(0, -suffix.length))
    .sort();
}

export async function readArchiveQueue(dataDir: string) {
  const segmentBytes = BigInt((await readControlData(dataDir)).walSegmentBytes);
  return { ready: await filesWithStatus(dataDir, "ready"), segmentBytes };
}

/** Changes the status of these files and returns how many still existed. PostgreSQL may remove a file at any time. */
export async function changeStatus(
  dataDir: string,
  files: readonly string[],
  from: ArchiveStatus,
  to: ArchiveStatus,
): Promise<number> {
  const dir = statusDir(dataDir);
  let marked = 0;
  for (const file of files) {
    try {
      await rename(join(dir, `${file}.${from}`), join(dir, `${file}.${to}`));
      marked += 1;
    } catch (error) {
      if (!hasCode(error, "ENOENT")) throw error;
    }
  }
  if (marked > 0) await syncDirectory(dir);
  return marked;
}

/** Removes orphaned status files, as PostgreSQL's archiver does, and returns the files that still exist. */
export async function removeOrphanedStatusFiles(dataDir: string, ready: readonly string[]): Promise<readonly string[]> {
  const present = new Set(await readdir(join(dataDir, "pg_wal")));
  const gone = ready.filter((file) => !present.has(file));
  for (const file of gone) await rm(join(statusDir(dataDir), `${file}.ready`), { force: true });
  return ready.filter((file) => present.has(file));
}

const HISTORY_FILE = /^([0-9A-F]{8})\.history$/;
/** Matches a segment or a backup history file, which is named after the segment in which the backup began. */
const SEGMENT_OR_BACKUP_FILE = /^([0-9A-F]{24})(?:\.[0-9A-F]{8}\.backup)?$/;

/**
 * Whether a file in pg_wal belongs to the leader's history: a segment of its timeline, a segment entirely before the
 * end of an ancestor, or the history file of one of these timelines. Placeholders never do.
 */
export function isInHistory(file: string, history: History, segmentBytes: bigint): boolean {
  const timeline = timelineOf(file);
  if (timeline !== null) return timeline === history.timeline || timelineEnd(history, timeline) !== null;
  const segment = parseSegmentName(file, segmentBytes);
  if (segment === null) return false;
  const end = timelineEnd(history, segment.timeline);
  return segment.timeline === history.timeline || (end !== null && (segment.number + 1n) * segmentBytes <= end);
}

/**
 * Whether an ancestor timeline ends within the segment. The rest of such a segment differs between nodes. The next
 * timeline's segment starts with the same records, so the archive needs only that one. A promotion renames the segment
 * to `.partial`, which no recovery reads, and which both sides of a fork can have with different contents.
 */
export function containsSwitchPoint(file: string, history: History, segmentBytes: bigint): boolean {
  if (file.endsWith(".partial")) return true;
  const segment = parseSegmentName(file, segmentBytes);
  const end = segment === null ? null : timelineEnd(history, segment.timeline);
  return segment !== null && end !== null && end / segmentBytes === segment.number && end % segmentBytes !== 0n;
}

/** Marks files as archived, including those without a status file, which a checkpoint would otherwise mark as ready. */
export async function markDone(dataDir: string, user: OsUser, files: readonly string[]): Promise<void> {
  const done = new Set(await filesWithStatus(dataDir, "done"));
  let created = false;
  for (const file of files) {
    if (done.has(file) || (await changeStatus(dataDir, [file], "ready", "done")) > 0) continue;
    const statusFile = join(statusDir(dataDir), `${file}.done`);
    await writeFile(statusFile, "", { mode: 0o600 });
    await chownToUser(user, statusFile);
    created = true;
  }
  if (created) await syncDirectory(statusDir(dataDir));
}

/**
 * With `archive_mode`, a promotion renames the last segment of the old timeline to `.partial`. A walsender reads the end
 * of a timeline from the first segment of the next one, so after two promotions within one segment it could not serve a
 * follower that has missed both. This restores the name, which every standby and a server without archiving keep too.
 */
export async function restorePartialSegments(dataDir: string, user: OsUser): Promise<void> {
  const wal = join(dataDir, "pg_wal");
  const names = await readdir(wal);
  for (const partial of names.filter((name) => /^[0-9A-F]{24}\.partial$/.test(name))) {
    const name = partial.slice(0, -".partial".length);
    if (names.includes(name)) continue;
    await markDone(dataDir, user, [name]);
    // A checkpoint may have removed it.
    await ifExists(rename(join(wal, partial), join(wal, name)));
    for (const status of ["ready", "done"]) await rm(join(statusDir(dataDir), `${partial}.${status}`), { force: true });
  }
}

/**
 * Whether a former leader may still archive a file, given the current leader's history. The file must lie entirely
 * before the switch point, because the segment containing it can differ between nodes.
 */
export function mayFollowerArchive(file: string, history: History, segmentBytes: bigint): boolean {
  const timeline = timelineOf(file);
  if (timeline !== null) return timelineEnd(history, timeline) !== null;
  const segment = parseSegmentName(SEGMENT_OR_BACKUP_FILE.exec(file)?.[1] ?? "", segmentBytes);
  const end = segment === null ? null : timelineEnd(history, segment.timeline);
  return segment !== null && end !== null && (segment.number + 1n) * segmentBytes <= end;
}

/** Returns the start LSN of the oldest unarchived segment, or null if there is none. */
export function oldestUnarchivedLsn(ready: readonly string[], segmentBytes: bigint): Lsn | null {
  let oldest: Lsn | null = null;
  for (const file of ready) {
    const segment = parseSegmentName(file, segmentBytes);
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

function timelineEnd(history: History, timeline: bigint): Lsn | null {
  return history.ancestors.find((ancestor) => ancestor.timeline === timeline)?.end ?? null;
}
