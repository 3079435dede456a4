/** Ends the WAL of a stopped former primary at a branch point: design/wal-truncation.md#the-truncation */

import { link, lstat, mkdir, open, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Failure } from "../../core/failure.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { formatPosition, type Position } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { exists } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { listByDataDir } from "../../platform/process/proc_table.js";
import { readControlData } from "../data_directory/control_data.js";
import { segmentName } from "../data_directory/segment_name.js";
import { WalFiles } from "../data_directory/wal_end.js";
import { markDone } from "../server/archive_status.js";
import { removeDerivedFiles } from "./derived_files.js";
import { keptTailPath } from "./kept_tails.js";
import { openForReading } from "./open_file.js";

export interface TruncateOptions {
  readonly dataDir: string;
  readonly user: OsUser;
  readonly branch: Position;
  /** The end of the last complete record. */
  readonly end: Lsn;
}

/** PostgreSQL removes files with this prefix when it starts. */
const TEMPORARY = "xlogtemp.quorate_truncated";
const COPY_BYTES = 2 ** 20;

/**
 * Only for a tail that has passed `checkTail`. Each step is atomic and leaves a prefix of the WAL, so it is safe to
 * interrupt and to repeat. Returns the directory that keeps the tail.
 */
export async function truncateTail(options: TruncateOptions): Promise<string> {
  const { dataDir, user, branch, end } = options;
  const files = await filesToTruncate(options);
  const { segmentBytes } = files;
  const wal = join(dataDir, "pg_wal");
  const kept = keptTailPath(dataDir, branch);
  await mkdir(kept, { recursive: true, mode: 0o700 });
  if (!(await lstat(kept)).isDirectory()) throw refusal(options, `${kept} is not a directory`);
  await chownToUser(user, kept);
  await syncDirectory(wal);
  // First, because nothing repeats this step once the tail is gone.
  await removeDerivedFiles(dataDir, branch.lsn);
  const nameOf = (number: bigint) => segmentName({ timeline: branch.timeline, number }, segmentBytes);
  // A partial record may continue in later segments. Recycled segments stay.
  const last = await files.lastSegmentFrom((end - 1n) / segmentBytes);
  for (let number = last; number * segmentBytes >= branch.lsn; number--) await removeSegment(wal, kept, nameOf(number));
  const offset = Number(branch.lsn % segmentBytes);
  if (offset === 0) return kept;
  const name = nameOf(branch.lsn / segmentBytes);
  await keep(wal, kept, name);
  // Without a status file, a checkpoint would queue the segment for archiving.
  await markDone(dataDir, user, [name]);
  await removeStatus(wal, name, ["ready"]);
  await replaceWithPrefix(join(wal, name), offset, Number(segmentBytes), user);
  return kept;
}

async function filesToTruncate(options: TruncateOptions): Promise<WalFiles> {
  const { dataDir, branch, end } = options;
  if ((await listByDataDir(dataDir)).length > 0) throw refusal(options, "PostgreSQL is running");
  const control = await readControlData(dataDir);
  if (control.state !== "in production" || control.checkpointLsn >= branch.lsn || control.minRecoveryLsn > branch.lsn)
    throw refusal(options, "the data files may depend on later WAL");
  const files = await WalFiles.of(dataDir, branch);
  if (files?.history.timeline !== branch.timeline || end < branch.lsn)
    throw refusal(options, "the position is not on the node's newest timeline");
  return files;
}

function refusal({ dataDir, branch }: TruncateOptions, reason: string): Failure {
  return new Failure(
    "truncation_unsafe",
    `could not truncate the WAL of ${dataDir} at ${formatPosition(branch)}: ${reason}`,
  );
}

/** Never replaces a kept segment: on a repeat, the one in pg_wal may already be truncated. */
async function keep(wal: string, kept: string, name: string): Promise<void> {
  if (!(await exists(join(kept, name)))) await link(join(wal, name), join(kept, name));
  const handle = await openForReading(join(kept, name));
  await handle.sync().finally(() => handle.close());
  await syncDirectory(kept);
}

async function removeSegment(wal: string, kept: string, name: string): Promise<void> {
  await keep(wal, kept, name);
  await removeStatus(wal, name, ["ready", "done"]);
  await rm(join(wal, name), { force: true });
  await syncDirectory(wal);
}

async function removeStatus(wal: string, name: string, statuses: readonly string[]): Promise<void> {
  for (const status of statuses) await rm(join(wal, "archive_status", `${name}.${status}`), { force: true });
  await syncDirectory(join(wal, "archive_status"));
}

/** Zeroing in place is not atomic: a torn write could leave valid records after a gap. */
async function replaceWithPrefix(path: string, bytes: number, size: number, user: OsUser): Promise<void> {
  const temporary = join(dirname(path), TEMPORARY);
  await rm(temporary, { force: true });
  const target = await open(temporary, "wx", 0o600);
  try {
    if (user.drop) await target.chown(user.uid, user.gid);
    const source = (await openForReading(path)).createReadStream({ end: bytes - 1, highWaterMark: COPY_BYTES });
    for await (const piece of source) await target.writeFile(piece);
    if (source.bytesRead !== bytes)
      throw new Error(`could not truncate ${path}: the file ends before the branch point`);
    await target.truncate(size);
    await target.sync();
  } finally {
    await target.close();
  }
  await rename(temporary, path);
  await syncDirectory(dirname(path));
}
