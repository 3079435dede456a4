/**
 * Detects unmounted or unwritable disks before PostgreSQL starts:
 * design/clones.md#tablespaces-and-wal-directories
 */

import { access, constants, mkdir, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { Failure, withHint } from "../../core/failure.js";
import { privileged } from "../../platform/deployment.js";
import { hasCode } from "../../platform/errors.js";
import { exists, readIfExists } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { type ExternalDir, listExternalDirs, tablespaceLink, WAL_LINK } from "./external_dirs.js";
import { DamagedWal } from "./wal_damage.js";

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
  const missing = await findMissingDisk(dataDir);
  if (missing === null) return;
  const error = new Failure("disk_missing", `could not start PostgreSQL: ${missing.reason}`, { hint: missing.hint });
  // Unless it is a link, an empty pg_wal is usually the result of `rm -r pg_wal/*`, which a clone repairs.
  const isEmptied = missing.isAbsent && missing.path === join(dataDir, WAL_LINK) && (await exists(missing.path));
  throw isEmptied ? new DamagedWal("pg_wal is empty", error) : error;
}

interface DirectoryFault {
  readonly reason: string;
  readonly hint: string;
  /** The directory is absent or empty, as opposed to inaccessible. */
  readonly isAbsent: boolean;
}

export type MissingDisk = ExternalDir & DirectoryFault;

/** Checks the tablespaces and pg_wal, which may be a mount point itself. */
export async function findMissingDisk(dataDir: string): Promise<MissingDisk | null> {
  const parts = [{ link: WAL_LINK, path: join(dataDir, WAL_LINK) }, ...(await listExternalDirs(dataDir))];
  const byLink = new Map([...parts, ...(await mappedTablespaces(dataDir))].map((part) => [part.link, part]));
  for (const part of byLink.values()) {
    const fault = await findFault(part);
    if (fault === null) continue;
    const link = join(dataDir, part.link);
    const expected = link === part.path ? `the WAL should be in ${link}` : `${link} points to ${part.path}`;
    return { ...part, ...fault, reason: `${expected}, but ${fault.reason}` };
  }
  return null;
}

/** The first start of a restored backup replaces its links with those of this file. */
async function mappedTablespaces(dataDir: string): Promise<ExternalDir[]> {
  if (!(await exists(join(dataDir, "backup_label")))) return [];
  const lines = (await readIfExists(join(dataDir, "tablespace_map")))?.matchAll(/^(\d+) ((?:\\.|[^\r\n\\])+)/gms) ?? [];
  return [...lines].map(([, oid = "", path = ""]) => ({
    link: tablespaceLink(oid),
    path: path.replace(/\\(.)/gs, "$1"),
  }));
}

/** Returns null if the directory is present and writable. */
export async function checkExternalDir(part: ExternalDir): Promise<string | null> {
  const fault = await findFault(part);
  return fault && withHint(fault.reason, fault.hint);
}

async function findFault({ link, path }: ExternalDir): Promise<DirectoryFault | null> {
  let names: readonly string[];
  try {
    names = await readdir(path);
    await access(path, constants.W_OK);
  } catch (error) {
    if (hasCode(error, "ENOENT"))
      return { reason: "that directory does not exist", hint: "mount its disk", isAbsent: true };
    if (hasCode(error, "EROFS"))
      return {
        reason: "that file system is read-only",
        hint: "check the disk for errors, then remount it",
        isAbsent: false,
      };
    const reason = `the PostgreSQL user cannot read and write that directory (${error})`;
    return { reason, hint: "mount its disk, or correct the owner", isAbsent: false };
  }
  // A backup without WAL still has archive_status.
  const isWal = (name: string) => /^([0-9A-F]{24}|archive_status$)/.test(name);
  if (names.some(link === WAL_LINK ? isWal : isTablespaceVersionDir)) return null;
  const hint =
    link === WAL_LINK ? "mount its disk" : "mount its disk, or remove the link if the tablespace was dropped";
  return { reason: "that directory is empty", hint, isAbsent: true };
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
    throw new Failure(
      "DISK_MISSING",
      `could not start PostgreSQL: the leader created a tablespace in ${foreign}, which belongs to another user ` +
        "on this node",
      { hint: `run \`${privileged(`chown ${user.name} ${shellQuote(foreign)}`)}\``, layout: "open" },
    );
  const path = MISSING_DIRECTORY.exec(lastRunLog)?.[1];
  if (path === undefined) return;
  try {
    await mkdir(path, { mode: 0o700 });
    await chownToUser(user, path);
  } catch (cause) {
    if (hasCode(cause, "EEXIST")) return;
    throw new Failure(
      "DISK_MISSING",
      `could not start PostgreSQL: the leader created a tablespace in ${path}, which does not exist on this node`,
      {
        hint: `mount its disk, or run \`${privileged(`install -d -m 700 -o ${user.name} ${shellQuote(path)}`)}\``,
        layout: "open",
        cause,
      },
    );
  }
}
