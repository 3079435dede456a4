/** Finds disks that are not mounted or cannot be written before Postgres starts: docs/development/postgres.md#tablespaces-and-wal-directories */

import { access, constants, type FileHandle, mkdir, open, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { CodedError, hasCode } from "../../platform/errors.js";
import { giveTo, type OsUser } from "../../platform/os_user.js";
import { shellWord } from "../../platform/shell_word.js";
import { type OutsidePart, outsideParts, WAL_LINK } from "./outside_parts.js";

/** Postgres keeps a tablespace in one folder, named after its version. */
export function holdsTablespace(name: string): boolean {
  return /^PG_\d+_\d+$/.test(name);
}

/**
 * Postgres starts although the disk of a tablespace is not mounted. It then replays WAL into the empty folder below the
 * mount point, and the node has half a tablespace on each disk.
 *
 * @throws if a part of the data is missing or cannot be written.
 */
export async function refuseMissingDisks(dataDir: string): Promise<void> {
  // A clone may lack a tablespace that was dropped while it was copied. Its first start removes the link.
  if ((await readdir(dataDir)).includes("backup_label")) return;
  for (const part of await outsideParts(dataDir)) {
    const obstacle = await obstacleOf(part);
    if (obstacle !== null)
      throw new CodedError(
        "disk_missing",
        `Postgres is not started: ${join(dataDir, part.link)} leads to ${part.path}, and ${obstacle}`,
      );
  }
}

/** Null: the part is there and can be written. */
export async function obstacleOf({ link, path }: OutsidePart): Promise<string | null> {
  let names: readonly string[];
  try {
    names = await readdir(path);
    await access(path, constants.W_OK);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return "that directory is missing: mount its disk";
    if (hasCode(error, "EROFS")) return "that disk is read-only: look for errors of the disk, then mount it again";
    return `Postgres' user cannot read and write there: mount its disk, or correct the owner (${error})`;
  }
  const isThere = link === WAL_LINK ? names.some((name) => /^[0-9A-F]{24}/.test(name)) : names.some(holdsTablespace);
  return isThere ? null : "that directory is empty: mount its disk; if the tablespace was dropped, remove the link";
}

/** The last words of a standby whose leader has made a tablespace in a directory that is missing here. */
const MISSING_DIRECTORY =
  /FATAL: +directory "(\/[^"\n]+)" does not exist\n[^\n]*HINT: +Create this directory for the tablespace/;
/** The same if the directory belongs to another user. */
const FOREIGN_DIRECTORY = /FATAL: +could not set permissions on directory "(\/[^"\n]+)"/;
const STARTS = "starting PostgreSQL";
const TAIL_BYTES = 64 * 1024;

/**
 * CREATE TABLESPACE on the leader ends every follower that lacks the directory, soon after each start. So the next start
 * looks at how the last one ended, and makes the directory if its parent is there.
 *
 * @throws if it cannot be made: Postgres would end again.
 */
export async function makeMissingTablespace(logFile: string, user: OsUser): Promise<void> {
  const lastWords = (await tailOf(logFile)).split(STARTS).at(-1) ?? "";
  const foreign = FOREIGN_DIRECTORY.exec(lastWords)?.[1];
  if (foreign !== undefined && (await stat(foreign).catch(() => user)).uid !== user.uid)
    throw new Error(
      `Postgres is not started: the leader has made a tablespace in ${foreign}, which belongs to another user here; run \`sudo chown ${user.name} ${shellWord(foreign)}\``,
    );
  const path = MISSING_DIRECTORY.exec(lastWords)?.[1];
  if (path === undefined) return;
  try {
    await mkdir(path, { mode: 0o700 });
    await giveTo(user, path);
  } catch (cause) {
    if (hasCode(cause, "EEXIST")) return;
    throw new Error(
      `Postgres is not started: the leader has made a tablespace in ${path}, which is missing here; mount its disk, or run \`sudo install -d -m 700 -o ${user.name} ${shellWord(path)}\``,
      { cause },
    );
  }
}

async function tailOf(path: string): Promise<string> {
  let file: FileHandle;
  try {
    file = await open(path, "r");
  } catch (error) {
    if (hasCode(error, "ENOENT")) return "";
    throw error;
  }
  try {
    const from = Math.max(0, (await file.stat()).size - TAIL_BYTES);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(TAIL_BYTES), 0, TAIL_BYTES, from);
    return buffer.toString("utf8", 0, bytesRead);
  } finally {
    await file.close();
  }
}
