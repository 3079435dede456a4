/**
 * Detects unmounted or unwritable disks before PostgreSQL starts:
 * docs/development/postgres.md#tablespaces-and-wal-directories
 */

import { access, constants, mkdir, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { privileged } from "../../platform/deployment.js";
import { CodedError, hasCode } from "../../platform/errors.js";
import { chownToUser, type OsUser } from "../../platform/os_user.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { type ExternalDir, listExternalDirs, WAL_LINK } from "./external_dirs.js";

/** PostgreSQL stores a tablespace in a subdirectory named after its version. */
export function isTablespaceVersionDir(name: string): boolean {
  return /^PG_\d+_\d+$/.test(name);
}

/**
 * PostgreSQL starts even if a tablespace's disk is not mounted. It then replays WAL into the empty mount point, which
 * splits the tablespace across two disks.
 *
 * @throws if an external directory is missing or not writable.
 */
export async function checkDisksMounted(dataDir: string): Promise<void> {
  // A clone may lack a tablespace that was dropped during the copy. Its first start removes the link.
  if ((await readdir(dataDir)).includes("backup_label")) return;
  for (const part of await listExternalDirs(dataDir)) {
    const problem = await checkExternalDir(part);
    if (problem !== null)
      throw new CodedError(
        "disk_missing",
        `could not start PostgreSQL: ${join(dataDir, part.link)} points to ${part.path}, but ${problem}`,
      );
  }
}

/** Returns null if the directory is present and writable. */
export async function checkExternalDir({ link, path }: ExternalDir): Promise<string | null> {
  let names: readonly string[];
  try {
    names = await readdir(path);
    await access(path, constants.W_OK);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return "that directory does not exist. Hint: mount its disk.";
    if (hasCode(error, "EROFS"))
      return "that file system is read-only. Hint: check the disk for errors, then remount it.";
    return (
      `the PostgreSQL user cannot read and write that directory (${error}). Hint: mount its disk, or correct the ` +
      "owner."
    );
  }
  const hasContents =
    link === WAL_LINK ? names.some((name) => /^[0-9A-F]{24}/.test(name)) : names.some(isTablespaceVersionDir);
  return hasContents
    ? null
    : "that directory is empty. Hint: mount its disk, or remove the link if the tablespace was dropped.";
}

/** The fatal error of a standby that replays CREATE TABLESPACE for a directory that does not exist locally. */
const MISSING_DIRECTORY =
  /FATAL: +directory "(\/[^"\n]+)" does not exist\n[^\n]*HINT: +Create this directory for the tablespace/;
/** The corresponding error if the directory belongs to another user. */
const FOREIGN_DIRECTORY = /FATAL: +could not set permissions on directory "(\/[^"\n]+)"/;

/**
 * CREATE TABLESPACE on the leader terminates every follower that lacks the directory, shortly after each start. This
 * checks the server log of the previous run for that error, and creates the directory if its parent exists.
 *
 * @throws if the directory cannot be created, since PostgreSQL would exit again.
 */
export async function createMissingTablespaceDir(lastRunLog: string, user: OsUser): Promise<void> {
  const foreign = FOREIGN_DIRECTORY.exec(lastRunLog)?.[1];
  if (foreign !== undefined && (await stat(foreign).catch(() => user)).uid !== user.uid)
    throw new Error(
      `could not start PostgreSQL: the leader created a tablespace in ${foreign}, which belongs to another user ` +
        `on this node. Hint: run \`${privileged(`chown ${user.name} ${shellQuote(foreign)}`)}\``,
    );
  const path = MISSING_DIRECTORY.exec(lastRunLog)?.[1];
  if (path === undefined) return;
  try {
    await mkdir(path, { mode: 0o700 });
    await chownToUser(user, path);
  } catch (cause) {
    if (hasCode(cause, "EEXIST")) return;
    throw new Error(
      `could not start PostgreSQL: the leader created a tablespace in ${path}, which does not exist on this ` +
        `node. Hint: mount its disk, or run \`${privileged(`install -d -m 700 -o ${user.name} ${shellQuote(path)}`)}\``,
      { cause },
    );
  }
}
