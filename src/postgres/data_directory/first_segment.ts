import { constants } from "node:fs";
import { link, open, rm, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readControlData } from "./control_data.js";
import { segmentName } from "./segment_name.js";

export interface FirstSegmentOptions {
  readonly dataDir: string;
  readonly timeline: Term;
  /** The switch point, where this node's WAL ends. */
  readonly switchPoint: Lsn;
  readonly user: OsUser;
}

/** PostgreSQL removes files with this prefix at startup. */
const TEMPORARY = "xlogtemp.quorate";
/**
 * Free space is required for this many segments, because PostgreSQL would panic if it could not fill the sparse file.
 */
const MIN_FREE_SEGMENTS = 8;

/**
 * Precreates the first segment of a new timeline as a sparse file. Otherwise the walreceiver writes and syncs a whole
 * segment of zeros before it accepts the leader's first record, and commits wait for that.
 *
 * Valid only if the WAL ends exactly at the switch point. A standby that still needs part of the segment from the old
 * timeline exits once it has opened the new timeline's file: design/postgres.md#trap-3
 *
 * An existing file is left unchanged. If no record of the timeline ever arrives, the next start deletes the file
 * (`normalize.ts`).
 * @returns whether the file was created.
 */
export async function precreateFirstSegment({
  dataDir,
  timeline,
  switchPoint,
  user,
}: FirstSegmentOptions): Promise<boolean> {
  const wal = join(dataDir, "pg_wal");
  const { walSegmentBytes } = await readControlData(dataDir);
  const { bavail, bsize } = await statfs(wal);
  if (bavail * bsize < walSegmentBytes * MIN_FREE_SEGMENTS) return false;
  const size = BigInt(walSegmentBytes);
  const temporary = join(wal, TEMPORARY);
  await rm(temporary, { force: true });
  const handle = await open(temporary, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL, 0o600);
  try {
    if (user.drop) await handle.chown(user.uid, user.gid);
    await handle.truncate(walSegmentBytes);
    await handle.sync();
    await link(temporary, join(wal, segmentName({ timeline, number: switchPoint / size }, size)));
  } catch (error) {
    if (hasCode(error, "EEXIST")) return false;
    throw error;
  } finally {
    await Promise.all([handle.close(), rm(temporary, { force: true })]);
  }
  await syncDirectory(wal);
  return true;
}
