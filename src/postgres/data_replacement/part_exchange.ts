/**
 * Exchanges the contents of an external directory, that is, a tablespace or a linked pg_wal. The directory itself is
 * not renamed, because it may be a mount point.
 *
 * - `quorate_clone.*` holds the new contents while they are being copied.
 * - `quorate_incoming` holds the new contents after the old ones have been moved away.
 * - `quorate_old` holds the old contents, or `quorate_previous.*` if they are kept for `quorate restore --undo`.
 * - `quorate_damaged` and `quorate_discarded.*` hold old contents that only an operator deletes.
 * - `quorate_restored.*` holds the contents of a restored copy, and `quorate_upgrade` those of the next major version.
 */

import { mkdir, rename, rm, rmdir, symlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { listDirectory } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { type ExternalDir, linkTarget, listExternalDirs, WAL_LINK } from "../data_directory/external_dirs.js";
import { isTablespaceVersionDir } from "../data_directory/missing_disks.js";
import { isTablespacesDir } from "./clone_marker.js";

const STAGED = "quorate_clone.";
const INCOMING = "quorate_incoming";
export const OLD_SUBDIR = "quorate_old";
export const UPGRADE_SUBDIR = "quorate_upgrade";
export const PREVIOUS_SUBDIR_PREFIX = "quorate_previous.";
export const DISCARDED_SUBDIR_PREFIX = "quorate_discarded.";
/** The subdirectories that belong to a data directory other than the node's, and are removed with it. */
const OWN_SUBDIR = /^quorate_(old$|upgrade$|previous\.|restored\.)/;

/** The suffix of a link in a clone's tablespace directory that points to one of its staging subdirectories. */
export const POINTER = ".staged";

/** Each clone has its own staging subdirectory, named after the random suffix of its tablespace directory. */
export function stagedName(tablespacesDir: string): string {
  return `${STAGED}${tablespacesDir.slice(tablespacesDir.lastIndexOf(".") + 1)}`;
}

export function isStaged(name: string): boolean {
  return name.startsWith(STAGED);
}

/** Whether the entry belongs to PostgreSQL. A mount point also has other entries, such as lost+found. */
function isContent(link: string, name: string): boolean {
  if (link !== WAL_LINK) return isTablespaceVersionDir(name);
  return name !== "lost+found" && !name.startsWith("quorate_");
}

/** Returns the external directories in which a complete clone has staged contents. */
export async function listStagedDirs(cloneDir: string, tablespacesDir: string): Promise<ExternalDir[]> {
  const name = stagedName(tablespacesDir);
  const matching: ExternalDir[] = [];
  for (const part of await listExternalDirs(cloneDir)) {
    if ((await listDirectory(part.path)).includes(name)) matching.push(part);
  }
  return matching;
}

/**
 * Returns the external directories in which a restored copy or previous data has its contents. Unlike those of a clone,
 * its links point to the subdirectory, so that PostgreSQL can run on it.
 */
export async function listSubdirectories(dir: string): Promise<{ parts: ExternalDir[]; staged: string }> {
  const linked = (await listExternalDirs(dir)).filter(({ path }) => OWN_SUBDIR.test(basename(path)));
  const staged = basename(linked[0]?.path ?? "");
  const parts = linked.filter(({ path }) => basename(path) === staged);
  return { parts: parts.map(({ link, path }) => ({ link, path: dirname(path) })), staged };
}

/** Removes everything that a clone has written outside its own directory. */
export async function discardStaged(cloneDir: string, tablespacesDir: string): Promise<void> {
  for (const { path } of await listStagedDirs(cloneDir, tablespacesDir))
    await rm(join(path, stagedName(tablespacesDir)), { recursive: true, force: true });
  for (const name of (await listDirectory(tablespacesDir)).filter((each) => each.endsWith(POINTER))) {
    const root = await linkTarget(join(tablespacesDir, name));
    if (root !== null && basename(root) === stagedName(tablespacesDir))
      await rm(root, { recursive: true, force: true });
  }
}

export interface ExchangeOptions {
  /** The current location of the data directory that is being replaced. */
  readonly oldDir: string;
  /** The name of the subdirectory that receives the old contents. */
  readonly oldPart: string;
  readonly part: ExternalDir;
  /** The name of the subdirectory with the new contents. */
  readonly staged: string;
  readonly user: OsUser;
}

/**
 * @throws if the directory contains anything other than the data being replaced: the old contents from an earlier
 * exchange, which may be the only copy, or a tablespace that another node created after the clone began.
 */
export async function checkNoForeignData(dataDir: string, { link, path }: ExternalDir, oldPart: string): Promise<void> {
  const names = await listDirectory(path);
  if (names.includes(oldPart))
    throw new Failure("old_data_exists", `${join(path, oldPart)} already exists and may be the only copy of its data`, {
      hint: "move it away or delete it",
    });
  const linked = (await listExternalDirs(dataDir)).some((part) => part.path === path);
  if (!linked && names.some((name) => isContent(link, name)))
    throw new Failure("tablespace_in_use", `another node has written to ${path} since the clone began`, {
      hint: "give each node its own directory",
    });
}

/** Safe to repeat after a crash at any step: the existing subdirectories determine the next step. */
export async function exchangeContents(options: ExchangeOptions): Promise<void> {
  const { part, staged } = options;
  const { path } = part;
  if ((await listDirectory(path)).includes(staged)) {
    await moveAside(options);
    await rename(join(path, staged), join(path, INCOMING));
    await syncDirectory(path);
  }
  if (!(await listDirectory(path)).includes(INCOMING)) return;
  const incoming = join(path, INCOMING);
  await moveAll(await listDirectory(incoming), incoming, path);
  await rmdir(incoming);
  await syncDirectory(path);
}

/**
 * Moves the old contents away and repoints the old data directory's link to them. Otherwise that directory, if started
 * manually, would write into the new contents.
 */
export async function moveAside(options: Omit<ExchangeOptions, "staged">): Promise<void> {
  const { oldDir, oldPart, user } = options;
  const { link, path } = options.part;
  const old = join(path, oldPart);
  // A tablespace that was dropped and created again has another link to the same path.
  const linked = (await listExternalDirs(oldDir)).find((part) => part.path === path || part.path === old);
  if (linked === undefined) return;
  if (linked.path === path) await replaceLink(join(oldDir, linked.link), old);
  await makeDirectory(old, user);
  const contents = (await listDirectory(path)).filter((name) => isContent(link, name));
  await moveAll(contents, path, old);
}

export async function replaceLink(link: string, target: string): Promise<void> {
  const temporary = `${link}.tmp`;
  await rm(temporary, { force: true });
  await symlink(target, temporary);
  await rename(temporary, link);
  await syncDirectory(dirname(link));
}

/** Deletes the external directories of replaced data, except those that another data directory may use. */
export async function discardOldExternalDirs(oldDir: string): Promise<void> {
  for (const { path } of await listExternalDirs(oldDir)) {
    const parent = dirname(path);
    if (!OWN_SUBDIR.test(basename(path)) && !isTablespacesDir(parent)) continue;
    await rm(path, { recursive: true, force: true });
    // An earlier clone kept all its tablespaces in one directory next to the data.
    if (isTablespacesDir(parent)) await removeIfEmpty(parent);
  }
}

export async function removeIfEmpty(path: string): Promise<void> {
  try {
    await rmdir(path);
  } catch (error) {
    if (!hasCode(error, "ENOTEMPTY", "EEXIST", "ENOENT")) throw error;
  }
}

async function moveAll(names: readonly string[], from: string, to: string): Promise<void> {
  if (names.length === 0) return;
  for (const name of names) await rename(join(from, name), join(to, name));
  await syncDirectory(to);
  await syncDirectory(from);
}

async function makeDirectory(path: string, user: OsUser): Promise<void> {
  try {
    await mkdir(path, { mode: 0o700 });
    await chownToUser(user, path);
  } catch (error) {
    if (!hasCode(error, "EEXIST")) throw error;
  }
}
