import { open, readdir, readFile, unlink } from "node:fs/promises";
import { join } from "node:path";
import type { Ancestor } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { parseLsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { exists, ifExists } from "../../platform/exists.js";
import { listByDataDir } from "../../platform/process/proc_table.js";
import type { ControlData } from "./control_data.js";
import { readControlData } from "./control_data.js";
import { hex, segmentName } from "./segment_name.js";
import type { WalSlice } from "./wal_records.js";
import { holdsRecordAt } from "./wal_records.js";

export interface NormalizeReport {
  /** The newest timeline that this directory actually holds. */
  readonly timeline: Term;
  /** Files deleted from pg_wal and pg_wal/archive_status, relative to pg_wal. */
  readonly deleted: readonly string[];
  /** Set if nothing was checked, because a fresh clone's backup_label determines recovery. */
  readonly skipped: "backup_label" | null;
}

const HISTORY_NAME = /^([0-9A-F]{8})\.history$/;
const SEGMENT_NAME = /^([0-9A-F]{8})[0-9A-F]{16}(?:\.partial)?$/;
const STATUS_SUFFIX = /\.(?:ready|done)$/;

/** The first record of a timeline (end of recovery, a checkpoint or a parameter change) is far smaller. */
const FIRST_RECORD_BYTES_MAX = 64 * 1024;

/**
 * Deletes the files of timelines that a *stopped* data directory does not hold.
 *
 * A follower that switches timelines fetches the new history file and receives the switch segment again from its start.
 * A crash in between leaves an incomplete segment. PostgreSQL would prefer it to the complete segment of the old
 * timeline, and acknowledged WAL would be lost: design/postgres.md#trap-2. Placeholders above the node's
 * timeline are deleted too, because they make PostgreSQL wait for WAL that no node has.
 */
export async function normalize(dataDir: string): Promise<NormalizeReport> {
  if ((await listByDataDir(dataDir)).length > 0)
    throw new Error(
      `could not remove incomplete timeline files from ${dataDir}: PostgreSQL is still running and must be ` +
        "fenced first",
    );
  const control = await readControlData(dataDir);
  const timeline =
    control.checkpointTimeline > control.minRecoveryTimeline ? control.checkpointTimeline : control.minRecoveryTimeline;
  if (await exists(join(dataDir, "backup_label"))) return { timeline, deleted: [], skipped: "backup_label" };
  const walDir = join(dataDir, "pg_wal");
  const held = await newestHeld({ walDir, control, replayed: timeline });
  return { timeline: held, deleted: await deleteAbove(walDir, held), skipped: null };
}

/** Returns the newest timeline that continues the replayed one and has at least one local record. */
export async function newestTimeline(dataDir: string, replayed: Term): Promise<Term> {
  return newestHeld({ walDir: join(dataDir, "pg_wal"), control: await readControlData(dataDir), replayed });
}

interface WalDirectory {
  readonly walDir: string;
  readonly control: ControlData;
  /** The timeline that PostgreSQL has replayed, according to pg_control. */
  readonly replayed: Term;
}

async function newestHeld(wal: WalDirectory): Promise<Term> {
  const above = (await readdir(wal.walDir))
    .flatMap((name) => timelineOf(name, HISTORY_NAME) ?? [])
    .filter((timeline) => timeline > wal.replayed)
    .sort((a, b) => (a > b ? -1 : 1));
  for (const timeline of above) {
    if (await holds(wal, timeline)) return timeline;
  }
  return wal.replayed;
}

/** Whether the timeline continues the replayed one and has at least one local record. */
async function holds(wal: WalDirectory, timeline: Term): Promise<boolean> {
  const ancestors = parseAncestors(await readFile(join(wal.walDir, `${hex(timeline)}.history`), "utf8"));
  const parent = ancestors?.at(-1);
  if (ancestors === null || parent === undefined || !continues(ancestors, wal)) return false;
  const slice = await readSlice(wal, timeline, parent.end);
  return slice !== null && holdsRecordAt(slice, parent.end);
}

/** A timeline that forked before the replayed position has diverged, and PostgreSQL would not start on it. */
function continues(ancestors: readonly Ancestor[], { control, replayed }: WalDirectory): boolean {
  const branch = ancestors.find((ancestor) => ancestor.timeline === replayed);
  if (branch === undefined) return false;
  if (control.checkpointTimeline === replayed && control.checkpointLsn >= branch.end) return false;
  return control.minRecoveryTimeline !== replayed || control.minRecoveryLsn <= branch.end;
}

/**
 * Reads the timeline's WAL from the start of the segment containing `lsn` to shortly after `lsn`. Returns null if the
 * segment is missing.
 */
async function readSlice(wal: WalDirectory, timeline: Term, lsn: Lsn): Promise<WalSlice | null> {
  const segmentBytes = wal.control.walSegmentBytes;
  const size = BigInt(segmentBytes);
  const segment = lsn / size;
  const read = (number: bigint, bytes: number): Promise<Buffer | null> =>
    readStart(join(wal.walDir, segmentName({ timeline, number }, size)), Math.min(bytes, segmentBytes));
  const neededBytes = Number(lsn - segment * size) + FIRST_RECORD_BYTES_MAX;
  const head = await read(segment, neededBytes);
  if (head === null) return null;
  const tail = neededBytes > segmentBytes ? await read(segment + 1n, neededBytes - segmentBytes) : null;
  return { bytes: tail === null ? head : Buffer.concat([head, tail]), start: segment * size, segmentBytes };
}

async function readStart(path: string, length: number): Promise<Buffer | null> {
  const handle = await ifExists(open(path, "r"));
  if (handle === null) return null;
  try {
    const bytes = Buffer.alloc(length);
    let filled = 0;
    while (filled < length) {
      const { bytesRead } = await handle.read(bytes, filled, length - filled, filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return bytes.subarray(0, filled);
  } finally {
    await handle.close();
  }
}

async function deleteAbove(walDir: string, timeline: Term): Promise<string[]> {
  const deleted: string[] = [];
  for (const dir of ["", "archive_status"]) {
    const directory = join(walDir, dir);
    const obsolete = (await readdir(directory)).filter((name) => isAbove(name, timeline));
    for (const name of obsolete) {
      await unlink(join(directory, name));
      deleted.push(join(dir, name));
    }
    if (obsolete.length > 0) await syncDirectory(directory);
  }
  return deleted;
}

function isAbove(name: string, timeline: Term): boolean {
  const baseName = name.replace(STATUS_SUFFIX, "");
  const fileTimeline = timelineOf(baseName, HISTORY_NAME) ?? timelineOf(baseName, SEGMENT_NAME);
  return fileTimeline !== null && fileTimeline > timeline;
}

function timelineOf(name: string, pattern: RegExp): Term | null {
  const digits = pattern.exec(name)?.[1];
  return digits === undefined ? null : BigInt(`0x${digits}`);
}

/** Returns the ancestors in a history file, oldest first. Empty for a placeholder, and null if a line is malformed. */
function parseAncestors(text: string): Ancestor[] | null {
  const ancestors: Ancestor[] = [];
  for (const line of text.split("\n")) {
    if (line.trim() === "" || line.trimStart().startsWith("#")) continue;
    const [, timeline, end] = /^\s*(\d+)\s+([0-9A-Fa-f]{1,8}\/[0-9A-Fa-f]{1,8})/.exec(line) ?? [];
    if (timeline === undefined || end === undefined) return null;
    ancestors.push({ timeline: BigInt(timeline), end: parseLsn(end) });
  }
  return ancestors;
}
