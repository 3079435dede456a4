import { constants } from "node:fs";
import { link, open, rm, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Lsn } from "../../core/log/lsn.js";
import type { Term } from "../../core/log/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { readControlData } from "./control_data.js";
import { segmentName } from "./segment_name.js";

export interface FirstSegmentOptions {
  readonly dataDir: string;
  readonly timeline: Term;
  /** Where it begins, and this node's log ends. */
  readonly begins: Lsn;
  readonly user: OsUser;
}

/** Postgres removes files that begin like this when it starts. */
const TEMPORARY = "xlogtemp.quorate";
/** The disk must have room for so many segments: Postgres would panic if it could not fill the file. */
const ROOM_FOR = 8;

/**
 * Makes the first segment of a new timeline, as a file without blocks. Without it the walreceiver writes and syncs a whole
 * segment of zeros before it takes the leader's first record, and commits wait for that.
 *
 * Only for a log that ends exactly where the timeline begins. One that lacks a part of the segment needs it from the old
 * timeline, and Postgres ends once it has opened a file of the new one before: docs/development/postgres.md#trap-3
 *
 * An existing file stays as it is. If no record of the timeline ever arrives, the next start deletes the file
 * (`normalize.ts`). @returns whether it was made.
 */
export async function makeFirstSegment({ dataDir, timeline, begins, user }: FirstSegmentOptions): Promise<boolean> {
  const wal = join(dataDir, "pg_wal");
  const { walSegmentBytes } = await readControlData(dataDir);
  const { bavail, bsize } = await statfs(wal);
  if (bavail * bsize < walSegmentBytes * ROOM_FOR) return false;
  const size = BigInt(walSegmentBytes);
  const temporary = join(wal, TEMPORARY);
  await rm(temporary, { force: true });
  const handle = await open(temporary, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL, 0o600);
  try {
    if (user.drop) await handle.chown(user.uid, user.gid);
    await handle.truncate(walSegmentBytes);
    await handle.sync();
    await link(temporary, join(wal, segmentName({ timeline, number: begins / size }, size)));
  } catch (error) {
    if (hasCode(error, "EEXIST")) return false;
    throw error;
  } finally {
    await Promise.all([handle.close(), rm(temporary, { force: true })]);
  }
  await syncDirectory(wal);
  return true;
}
