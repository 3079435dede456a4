/** Restores a base backup next to the node's data, for a private server to replay, and removes such a directory. */

import { access, constants, readdir, rm, symlink } from "node:fs/promises";
import { basename, dirname, isAbsolute, join } from "node:path";
import { Failure } from "../../../../core/failure.js";
import { syncDirectory } from "../../../../platform/durable_files.js";
import { exists } from "../../../../platform/exists.js";
import type { OsUser } from "../../../../platform/process/os_user.js";
import type { ReadOnlyRepository, Tablespace, Transfer } from "../../../../postgres/backup_repository/repository.js";
import {
  type ExternalDir,
  isInside,
  listExternalDirs,
  listOtherLinks,
  tablespaceLink,
  WAL_LINK,
} from "../../../../postgres/data_directory/external_dirs.js";
import { isTablespaceVersionDir } from "../../../../postgres/data_directory/missing_disks.js";
import { directoryKeyAt, tablespacesOfOtherServers } from "../../../../postgres/data_directory/other_postgres.js";
import { isTablespacesDir, newTablespacesDir } from "../../../../postgres/data_replacement/clone_marker.js";
import { removeIfEmpty } from "../../../../postgres/data_replacement/part_exchange.js";
import { killPrivateServer } from "../../../../postgres/private_server/launch.js";
import { makeOwnDirectory, RESTORED_SUBDIR_PREFIX } from "../../../../postgres/private_server/tablespaces.js";
import { removeInheritedParameters } from "../../inherited_parameters.js";

export interface RestoreBackupOptions extends Transfer {
  readonly repository: ReadOnlyRepository;
  readonly label: string;
  /** The backup is from `restore_from`. */
  readonly isForeign?: boolean;
  /** Must not exist. If it is swapped in later, its name must never be used again. */
  readonly dir: string;
  readonly user: OsUser;
  /** The data directory that the result may replace, whose disks it uses. With null, everything is next to `dir`. */
  readonly nodeDataDir: string | null;
}

/** The result has no link to anything that another server uses. After a failure nothing is left. */
export async function restoreBackup(options: RestoreBackupOptions): Promise<void> {
  const { repository, label, dir, user, nodeDataDir, signal, onProgress } = options;
  if (await exists(dir))
    throw new Failure("foreign_directory", `could not restore into ${dir}: it exists`, { hint: "move it away" });
  const tablespacesDir = newTablespacesDir(dir);
  const subdirectory = `${RESTORED_SUBDIR_PREFIX}${tablespacesDir.slice(-12)}`;
  const own = nodeDataDir === null ? [] : await listExternalDirs(nodeDataDir);
  const parts: ExternalDir[] = [];
  const tablespaceDirectory = async (tablespace: Tablespace): Promise<string> => {
    const disk = nodeDataDir === null ? null : await diskFor(tablespace, nodeDataDir, own);
    const path = disk === null ? join(tablespacesDir, tablespace.oid) : join(disk, subdirectory);
    parts.push({ link: tablespaceLink(tablespace.oid), path });
    return path;
  };
  try {
    await makeOwnDirectory(tablespacesDir, user);
    await repository.restore({ label, directory: dir, tablespaceDirectory, signal, onProgress });
    await removeIfEmpty(tablespacesDir);
    await checkLinks(dir, parts);
    // PostgreSQL would replace the links with those that this file lists.
    await rm(join(dir, "tablespace_map"), { force: true });
    await removeInheritedParameters(dir, user, options.isForeign === true);
    const wal = own.find(({ link, path }) => link === WAL_LINK && !isInside(path, nodeDataDir));
    if (wal !== undefined) await linkWal(dir, join(wal.path, subdirectory), user);
    await makeOwnDirectory(join(dir, WAL_LINK, "archive_status"), user);
    for (const path of [dir, dirname(dir)]) await syncDirectory(path);
  } catch (error) {
    await removeRestored(dir);
    for (const path of [...parts.map((part) => part.path), tablespacesDir]) await removeTree(path);
    throw error;
  }
}

/**
 * As for a clone, a tablespace keeps its local path, or otherwise takes the original one if that is prepared and
 * unused. Returns null if it must be next to the data.
 */
async function diskFor(
  { oid, path }: Tablespace,
  nodeDataDir: string,
  own: readonly ExternalDir[],
): Promise<string | null> {
  const local = own.find(({ link }) => link === tablespaceLink(oid))?.path;
  const disk = local ?? path;
  if (!isAbsolute(disk) || isTablespacesDir(dirname(disk)) || isInside(disk, nodeDataDir)) return null;
  if ((await tablespacesOfOtherServers(nodeDataDir)).has((await directoryKeyAt(disk)) ?? "")) return null;
  return local !== undefined || (await isVacant(disk)) ? disk : null;
}

async function isVacant(path: string): Promise<boolean> {
  try {
    await access(path, constants.R_OK | constants.W_OK | constants.X_OK);
    return !(await readdir(path)).some((name) => isTablespaceVersionDir(name) || name.startsWith("quorate_"));
  } catch {
    return false;
  }
}

/** The backup's own links point to the files of the node that took it, which may be this one. */
async function checkLinks(dir: string, expected: readonly ExternalDir[]): Promise<void> {
  const isExpected = (part: ExternalDir) => expected.some(({ link, path }) => link === part.link && path === part.path);
  const others = [...(await listOtherLinks(dir))].map(([link, path]) => ({ link, path }));
  const [foreign] = [...(await listExternalDirs(dir)).filter((part) => !isExpected(part)), ...others];
  if (foreign !== undefined)
    throw new Failure(
      "foreign_link",
      `could not use the restored backup: ${foreign.link} is a symbolic link to ${foreign.path}, which another ` +
        "server may use",
      { hint: "make the backup tool restore links as ordinary files and directories" },
    );
}

async function linkWal(dir: string, path: string, user: OsUser): Promise<void> {
  await removeTree(join(dir, WAL_LINK));
  await symlink(path, join(dir, WAL_LINK));
  await makeOwnDirectory(path, user);
}

/** Stops the private server of a restored directory, and removes it with its tablespaces and WAL. Safe to repeat. */
export async function removeRestored(dir: string): Promise<void> {
  await killPrivateServer(dir);
  for (const { path } of await listExternalDirs(dir)) {
    const isNextToData = dirname(path).startsWith(`${dir}.tablespaces.`);
    if (!isNextToData && !basename(path).startsWith(RESTORED_SUBDIR_PREFIX)) continue;
    await removeTree(path);
    if (isNextToData) await removeIfEmpty(dirname(path));
  }
  // A crash before the first link leaves this directory empty.
  for (const name of await readdir(dirname(dir)))
    if (name.startsWith(`${basename(dir)}.tablespaces.`)) await removeIfEmpty(join(dirname(dir), name));
  await removeTree(dir);
  await syncDirectory(dirname(dir));
}

/** The tool of a killed sidecar may still be writing, until it finds its directories gone. */
function removeTree(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true, maxRetries: 10, retryDelay: 200 });
}
