/** The data of a node's earlier incarnations. It may be the only copy of lost commits, so only an operator removes it. */
import { mkdir, readdir, rename, rm, symlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { NodeConfig } from "../../config/cluster_config.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { exists } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/os_user.js";
import { discardClone } from "../../postgres/clone/base_backup.js";
import { isTablespacesDir } from "../../postgres/clone/clone_marker.js";
import { discardOldExternalDirs, moveAside, PREVIOUS_SUBDIR_PREFIX } from "../../postgres/clone/part_exchange.js";
import { discardOld, finishSwap, redirectInnerLinks, renameDurably } from "../../postgres/clone/rejoin.js";
import { clearRewindMarker, hasData } from "../../postgres/data_directory/data_dir.js";
import { isInside, linkTarget, listExternalDirs, WAL_LINK } from "../../postgres/data_directory/external_dirs.js";
import { fence, releaseSharedMemory } from "../../postgres/server/fence.js";

const INFIX = ".force_removed.";
const REMOVING = ".removing";
const SUFFIX = /^[0-9a-f]{16}(\.removing)?$/;

/** The directory that a node's incarnation owns: PostgreSQL's data directory, or the WAL of a witness. */
export function liveDirOf(node: Pick<NodeConfig, "witness" | "data_dir">, dataDir: string): string {
  return node.witness ? join(node.data_dir, "wal") : dataDir;
}

export function oldDirOf(liveDir: string, incarnation: string): string {
  return `${liveDir}${INFIX}${incarnation}`;
}

/** Includes directories whose removal was interrupted. */
export async function listOldData(liveDir: string): Promise<string[]> {
  const prefix = `${basename(liveDir)}${INFIX}`;
  const names = (await readdir(dirname(liveDir))).filter((name) => name.startsWith(prefix));
  return names
    .filter((name) => SUFFIX.test(name.slice(prefix.length)))
    .sort()
    .map((name) => join(dirname(liveDir), name));
}

/** Each directory is renamed first, so that a partly removed one is never taken for a complete copy. */
export async function removeOldData(liveDir: string): Promise<void> {
  for (const dir of await listOldData(liveDir)) {
    const removing = dir.endsWith(REMOVING) ? dir : `${dir}${REMOVING}`;
    await rename(dir, removing);
    await syncDirectory(dirname(dir));
    await discardOldExternalDirs(removing);
    await rm(removing, { recursive: true, force: true });
  }
}

/** Safe to repeat after a crash at any step. */
export async function setWitnessWalAside(walDir: string, incarnation: string): Promise<void> {
  if (await exists(walDir)) await renameDurably(walDir, oldDirOf(walDir, incarnation));
  // An unfinished clone, and WAL that an earlier clone has replaced.
  for (const suffix of [".new", ".old"]) await rm(`${walDir}${suffix}`, { recursive: true, force: true });
}

/** Leaves an empty data directory, which keeps only a link to the WAL disk. Safe to repeat after a crash at any step. */
export async function setDataAside(dataDir: string, incarnation: string, user: OsUser): Promise<void> {
  const oldDir = oldDirOf(dataDir, incarnation);
  if (!(await exists(oldDir))) {
    await fence({ dataDir });
    await releaseSharedMemory(dataDir);
    await finishSwap(dataDir, user);
    if (!(await hasData(dataDir))) return;
    await discardClone(`${dataDir}.clone`);
    await discardOld({ dataDir, oldDir: `${dataDir}.old` });
    await renameDurably(dataDir, oldDir);
  }
  await mkdir(dataDir, { recursive: true, mode: 0o700 });
  await chownToUser(user, dataDir);
  await redirectInnerLinks(oldDir, dataDir, oldDir);
  const oldPart = `${PREVIOUS_SUBDIR_PREFIX}${incarnation}`;
  for (const { link, path: target } of await listExternalDirs(oldDir)) {
    if (isInside(target, oldDir) || isTablespacesDir(dirname(target))) continue;
    const path = basename(target) === oldPart ? dirname(target) : target;
    await moveAside({ oldDir, oldPart, part: { link, path }, user });
    if (link === WAL_LINK && (await linkTarget(join(dataDir, link))) === null) await symlink(path, join(dataDir, link));
  }
  await clearRewindMarker(dataDir);
  await syncDirectory(dataDir);
}
