/**
 * Checks whether a stopped data directory lacks WAL that PostgreSQL needs to reach consistency. It reads pg_control and
 * pg_wal, never the server log, so the result does not depend on lc_messages. Errors such as EACCES and EIO are not
 * evidence of damage, and are thrown.
 */

import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { WalDamage } from "../../core/messages/postgres_facts.js";
import { formatLsn, type Lsn } from "../../core/wal/lsn.js";
import { exists } from "../../platform/exists.js";
import { readControlData } from "./control_data.js";
import { WAL_LINK } from "./external_dirs.js";
import { readRestoredLabel } from "./restored_backup.js";
import { parseSegmentName } from "./segment_name.js";
import { WalFiles } from "./wal_end.js";
import { endOfRecordAt, PAGE_BYTES, pageHeader } from "./wal_records.js";

/** PostgreSQL failed to start, and the files show that it cannot succeed. */
export class DamagedWal extends Error {
  override readonly name = "DamagedWal";

  constructor(
    readonly detail: string,
    cause: Error,
    /** The WAL is missing because someone has restored a backup into the directory. */
    readonly restored = false,
    readonly promoted?: WalDamage["promoted"],
  ) {
    super(cause.message, { cause });
  }
}

/** Without `restore_command`, PostgreSQL would wait for the backup's WAL forever. @throws {DamagedWal} */
export async function checkNotRestored(dataDir: string): Promise<void> {
  const label = await readRestoredLabel(dataDir);
  if (label === null) return;
  const detail = `the data directory was restored from a backup (${label})`;
  throw new DamagedWal(detail, new Error(`PostgreSQL was not started: ${detail}`), true);
}

/**
 * pg_resetwal discards WAL and raises the LSN, so the node's position would claim commits that it lacks. It records
 * `wal_level = minimal`, with which no standby starts. @throws {DamagedWal}
 */
export async function checkNotReset(dataDir: string): Promise<void> {
  // The start reports an unreadable file.
  const control = await readControlData(dataDir).catch(() => null);
  if (control?.walLevelMinimal !== true) return;
  const detail = "pg_resetwal has run on the data directory, or a server with wal_level = minimal";
  throw new DamagedWal(detail, new Error(`PostgreSQL was not started: ${detail}`));
}

/**
 * Checks the checkpoint record, which recovery reads first. Returns a description of the damage, or null if the record
 * is valid.
 */
export async function checkpointDamage(dataDir: string): Promise<string | null> {
  const wal = await walOf(dataDir);
  if (wal === null || (await endOfCheckpoint(wal)) !== null) return null;
  return `the checkpoint record at ${formatLsn(wal.control.checkpointLsn)} is missing or invalid`;
}

/** The end of the checkpoint record at which recovery begins. Null if it is invalid, or a backup_label names another. */
export async function checkpointEnd(dataDir: string): Promise<Lsn | null> {
  const wal = await walOf(dataDir);
  return wal === null ? null : endOfCheckpoint(wal);
}

async function endOfCheckpoint(wal: NonNullable<Awaited<ReturnType<typeof walOf>>>): Promise<Lsn | null> {
  const { checkpointLsn: lsn, walSegmentBytes: segmentBytes } = wal.control;
  const start = lsn - (lsn % BigInt(segmentBytes));
  const firstPage = pageOf(lsn);
  const offset = Number(firstPage - start);
  // The record is far smaller than a page, but may continue on the next one, which may be in the next segment.
  const following = await wal.pagesAt(firstPage + BigInt(PAGE_BYTES));
  for (const page of await wal.pagesAt(firstPage)) {
    const bytes = Buffer.alloc(offset + 2 * PAGE_BYTES);
    // The record reader takes the magic number from the start of the slice.
    page.copy(bytes, 0, 0, 2);
    page.copy(bytes, offset);
    for (const next of following.length > 0 ? following : [null]) {
      next?.copy(bytes, offset + PAGE_BYTES);
      const end = endOfRecordAt({ bytes, start, segmentBytes }, lsn);
      if (end !== null) return end;
    }
  }
  return null;
}

/**
 * Checks the WAL from the redo point to the checkpoint or the minimum recovery point, whichever is later: both ends,
 * and the first page of each segment in between. Returns a description of the damage, or null if these pages exist.
 */
export async function recoveryRangeDamage(dataDir: string): Promise<string | null> {
  const wal = await walOf(dataDir);
  if (wal === null) return null;
  const { redoLsn, checkpointLsn, minRecoveryLsn, walSegmentBytes } = wal.control;
  const size = BigInt(walSegmentBytes);
  const end = minRecoveryLsn > checkpointLsn ? minRecoveryLsn : checkpointLsn;
  const pages = [pageOf(redoLsn)];
  for (let lsn = redoLsn - (redoLsn % size) + size; lsn < end; lsn += size) pages.push(lsn);
  // After a segment switch, the rest of the segment contains zeros.
  if (end % size !== 0n) pages.push(pageOf(end - 1n));
  for (const lsn of pages) {
    if ((await wal.pagesAt(lsn)).length === 0)
      return `the WAL page at ${formatLsn(lsn)} is missing or invalid, and recovery must reach ${formatLsn(end)}`;
  }
  return null;
}

/** Also verifies the checksum of every record in that range, which takes as long as reading it. */
export async function recoveryRecordDamage(dataDir: string): Promise<string | null> {
  const [wal, missing] = await Promise.all([walOf(dataDir), recoveryRangeDamage(dataDir)]);
  if (wal === null || missing !== null) return missing;
  const { redoLsn, minRecoveryLsn: lsn, minRecoveryTimeline: timeline } = wal.control;
  const files = lsn > redoLsn ? await WalFiles.of(dataDir, { timeline, lsn }) : null;
  if (files === null) return null;
  const end = (await files.walk(redoLsn, (lsn - 1n) / files.segmentBytes, { chained: false })) ?? redoLsn;
  return end < lsn ? `the WAL record at ${formatLsn(end)} is invalid, and recovery must reach ${formatLsn(lsn)}` : null;
}

function pageOf(lsn: Lsn): Lsn {
  return lsn - (lsn % BigInt(PAGE_BYTES));
}

/**
 * Returns null if there is a backup_label, because recovery then starts at the label's checkpoint instead of
 * pg_control's.
 */
async function walOf(dataDir: string) {
  if (await exists(join(dataDir, "backup_label"))) return null;
  const control = await readControlData(dataDir);
  const size = BigInt(control.walSegmentBytes);
  const walDir = join(dataDir, WAL_LINK);
  const files = new Map<bigint, string[]>();
  for (const name of await readdir(walDir)) {
    const number = parseSegmentName(name, size)?.number;
    if (number !== undefined) files.set(number, [...(files.get(number) ?? []), join(walDir, name)]);
  }
  /**
   * Returns the pages with a valid header for this address. Any timeline is accepted, so that damage is reported only
   * when certain.
   */
  const pagesAt = async (address: Lsn): Promise<Buffer[]> => {
    const offset = Number(address % size);
    const pages = await Promise.all((files.get(address / size) ?? []).map((path) => readPage(path, offset)));
    return pages.filter((page) => pageHeader(page, 0, { magic: null, address, beginsSegment: offset === 0 }) !== null);
  };
  return { control, pagesAt };
}

/** Returns an empty buffer if the file ends before the end of the page. */
async function readPage(path: string, offset: number): Promise<Buffer> {
  const handle = await open(path, "r");
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(PAGE_BYTES), 0, PAGE_BYTES, offset);
    return bytesRead === PAGE_BYTES ? buffer : Buffer.alloc(0);
  } finally {
    await handle.close();
  }
}
