/** Removes unreplayed WAL that is not in the leader's history: design/promotion.md#delayed-observers */
import { constants } from "node:fs";
import { copyFile, mkdtemp, open, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/wal/history.js";
import type { Position } from "../../core/wal/position.js";
import { syncDirectory, syncFile } from "../../platform/durable_files.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { readControlData } from "./control_data.js";
import { parseSegmentName } from "./segment_name.js";

/** Returns the last position that both histories contain, or null if they have none or neither leaves it. */
export function forkPoint(own: History, leaders: History): Position | null {
  const timelines = ({ ancestors, timeline }: History) => [...ancestors, { timeline, end: null }];
  const theirs = timelines(leaders);
  let fork: Position | null = null;
  for (const [index, { timeline, end }] of timelines(own).entries()) {
    const other = theirs[index];
    if (other?.timeline !== timeline) break;
    const lsn = end === null || (other.end !== null && other.end < end) ? other.end : end;
    fork = lsn === null ? null : { timeline, lsn };
    if (end !== other.end) break;
  }
  return fork;
}

/**
 * Ends the WAL of a *stopped* server at `fork`. The rest is moved to a new directory in pg_wal, because after a forced
 * removal it may be the only copy of some commits. Returns that directory, or null if the data files depend on later
 * WAL and nothing was changed.
 */
export async function setWalAside(dataDir: string, fork: Position, user: OsUser): Promise<string | null> {
  const control = await readControlData(dataDir);
  if (control.minRecoveryLsn > fork.lsn || control.checkpointLsn >= fork.lsn) return null;
  const segmentBytes = BigInt(control.walSegmentBytes);
  const wal = join(dataDir, "pg_wal");
  const aside = await mkdtemp(join(wal, `diverged-${fork.timeline}-`));
  await chownToUser(user, aside);
  const offset = fork.lsn % segmentBytes;
  // Newest first, so that a crash leaves WAL without gaps. The next start removes the history files.
  for (const name of (await readdir(wal)).sort().reverse()) {
    const segment = parseSegmentName(name, segmentBytes);
    if (segment === null || segment.timeline < fork.timeline) continue;
    const start = segment.number * segmentBytes;
    if (segment.timeline === fork.timeline && start + segmentBytes <= fork.lsn) continue;
    for (const status of ["ready", "done"]) await rm(join(wal, "archive_status", `${name}.${status}`), { force: true });
    if (segment.timeline > fork.timeline || start >= fork.lsn) await rename(join(wal, name), join(aside, name));
    else {
      await copyFile(join(wal, name), join(aside, name), constants.COPYFILE_FICLONE);
      await chownToUser(user, join(aside, name));
      await syncFile(join(aside, name));
      await Promise.all([syncDirectory(aside), syncDirectory(wal)]);
      await zeroFrom(join(wal, name), Number(offset), control.walSegmentBytes);
    }
  }
  await Promise.all([syncDirectory(aside), syncDirectory(wal)]);
  return aside;
}

const ZERO_BYTES = 2 ** 20;

/** Works backwards, so that an interruption leaves no records after a gap. Truncating could leave a short segment. */
export async function zeroFrom(path: string, from: number, size: number): Promise<void> {
  const zeros = Buffer.alloc(ZERO_BYTES);
  const handle = await open(path, constants.O_WRONLY | constants.O_NOFOLLOW | constants.O_DSYNC);
  try {
    for (let end = size; end > from; end -= ZERO_BYTES) {
      const start = Math.max(from, end - ZERO_BYTES);
      const { bytesWritten } = await handle.write(zeros, 0, end - start, start);
      if (bytesWritten < end - start) throw new Error(`could not erase diverged WAL in ${path}: the disk is full`);
    }
  } finally {
    await handle.close();
  }
}
