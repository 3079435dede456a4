/**
 * Exchanges the contents of a directory outside of the data directory: a tablespace's, or that of the WAL. The directory
 * itself stays, because it may be a mount point.
 *
 *     DIRECTORY/quorate_clone.*   the new contents, while they are copied
 *     DIRECTORY/quorate_incoming  the new contents, once the old ones are aside
 *     DIRECTORY/quorate_old       the old contents
 */
import { mkdir, readdir, rename, rm, rmdir, symlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { syncDirectory } from "../../platform/durable_files.js";
import { CodedError, hasCode } from "../../platform/errors.js";
import { giveTo, type OsUser } from "../../platform/os_user.js";
import { holdsTablespace } from "../data_directory/missing_disks.js";
import { type OutsidePart, outsideParts, WAL_LINK } from "../data_directory/outside_parts.js";
import { isTablespacesDir } from "./clone_marker.js";

const STAGED = "quorate_clone.";
const INCOMING = "quorate_incoming";
export const OLD_PART = "quorate_old";

/** Each clone has a folder of its own, named after the directory that only this clone has. */
export function stagedName(tablespacesDir: string): string {
  return `${STAGED}${tablespacesDir.slice(tablespacesDir.lastIndexOf(".") + 1)}`;
}

export function isStaged(name: string): boolean {
  return name.startsWith(STAGED);
}

/** What belongs to Postgres: a disk has folders of its own, such as lost+found. */
function isContent(link: string, name: string): boolean {
  if (link !== WAL_LINK) return holdsTablespace(name);
  return name !== "lost+found" && !name.startsWith("quorate_");
}

/** The directories whose contents a complete clone brings along. */
export async function stagedParts(cloneDir: string, tablespacesDir: string): Promise<OutsidePart[]> {
  const name = stagedName(tablespacesDir);
  const found: OutsidePart[] = [];
  for (const part of await outsideParts(cloneDir)) {
    if ((await namesIn(part.path)).includes(name)) found.push(part);
  }
  return found;
}

/** Removes what a clone has written outside of its directory. */
export async function discardStaged(cloneDir: string, tablespacesDir: string): Promise<void> {
  for (const { path } of await stagedParts(cloneDir, tablespacesDir))
    await rm(join(path, stagedName(tablespacesDir)), { recursive: true, force: true });
}

export interface Exchange {
  /** The data directory that is replaced, where it lies now. */
  readonly oldDir: string;
  /** The name of the directory that takes the old contents. */
  readonly oldPart: string;
  readonly part: OutsidePart;
  /** The name of the folder with the new contents. */
  readonly staged: string;
  readonly user: OsUser;
}

/**
 * @throws if the directory holds what is not the data that is replaced: old contents of an earlier exchange, which may be
 * the only copy, or a tablespace that another node has made since the clone began.
 */
export async function refuseStrangers(dataDir: string, { link, path }: OutsidePart, oldPart: string): Promise<void> {
  const names = await namesIn(path);
  if (names.includes(oldPart))
    throw new CodedError(
      "old_data_exists",
      `${join(path, oldPart)} exists and may be the only copy of its data: move it away, or delete it`,
    );
  const linked = (await outsideParts(dataDir)).some((part) => part.link === link && part.path === path);
  if (!linked && names.some((name) => isContent(link, name)))
    throw new CodedError(
      "tablespace_in_use",
      `${path} holds data of another node since the clone began: give each node a directory of its own`,
    );
}

/** Can be repeated after a crash at any step: the folders that exist show which step is next. */
export async function exchange(options: Exchange): Promise<void> {
  const { part, staged } = options;
  const { path } = part;
  if ((await namesIn(path)).includes(staged)) {
    await moveAside(options);
    await rename(join(path, staged), join(path, INCOMING));
    await syncDirectory(path);
  }
  if (!(await namesIn(path)).includes(INCOMING)) return;
  const incoming = join(path, INCOMING);
  await moveAll(await namesIn(incoming), incoming, path);
  await rmdir(incoming);
  await syncDirectory(path);
}

/**
 * The link of the old data comes to lead to its old contents: started by hand, that data would else write into the new
 * ones.
 */
async function moveAside({ oldDir, oldPart, part: { link, path }, user }: Exchange): Promise<void> {
  const old = join(path, oldPart);
  const linked = (await outsideParts(oldDir)).find((part) => part.link === link)?.path;
  if (linked !== path && linked !== old) return;
  if (linked === path) await replaceLink(join(oldDir, link), old);
  await makeDirectory(old, user);
  const contents = (await namesIn(path)).filter((name) => isContent(link, name));
  await moveAll(contents, path, old);
}

async function replaceLink(link: string, target: string): Promise<void> {
  const temporary = `${link}.tmp`;
  await rm(temporary, { force: true });
  await symlink(target, temporary);
  await rename(temporary, link);
  await syncDirectory(dirname(link));
}

/** Deletes the parts of replaced data that lie outside of it. Leaves directories that another data directory may use. */
export async function discardOldParts(oldDir: string): Promise<void> {
  for (const { path } of await outsideParts(oldDir)) {
    const parent = dirname(path);
    if (basename(path) !== OLD_PART && !isTablespacesDir(parent)) continue;
    await rm(path, { recursive: true, force: true });
    // An earlier clone had all its tablespaces in one directory beside the data.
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
    await giveTo(user, path);
  } catch (error) {
    if (!hasCode(error, "EEXIST")) throw error;
  }
}

async function namesIn(directory: string): Promise<string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  }
}
