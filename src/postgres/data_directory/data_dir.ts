import { access, readFile, realpath, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { Failure } from "../../core/failure.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { ifExists, listDirectory } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { linkTarget, WAL_LINK } from "./external_dirs.js";

/** Whether a directory is a PostgreSQL data directory. */
export async function hasData(dataDir: string): Promise<boolean> {
  return access(join(dataDir, "PG_VERSION")).then(
    () => true,
    // No other error proves that the data is missing.
    (error: unknown) => !hasCode(error, "ENOENT"),
  );
}

/**
 * Like `hasData`, for use before the first start.
 * @throws if the directory contains files but is not a data directory.
 */
export async function hasDataOrIsEmpty(dataDir: string): Promise<boolean> {
  const entries: string[] = await listDirectory(dataDir);
  // The administrator has only prepared a pg_wal link, which the first clone preserves.
  if (entries.length === 1 && (await linkTarget(join(dataDir, WAL_LINK))) !== null) return false;
  const present = entries.includes("PG_VERSION");
  if (!present && (await isMountPoint(dataDir)))
    throw new Failure(
      "INVALID_DATA_DIR",
      `${dataDir} is a mount point, but the sidecar must create the data directory itself`,
      { hint: "mount the disk on the parent directory" },
    );
  if (!present && entries.length > 0) {
    throw new Failure(
      "not_a_data_directory",
      `${dataDir} is not empty and is not a PostgreSQL data directory (contains ${entries.slice(0, 3).join(", ")})`,
      { hint: "change data_dir, or move these files away" },
    );
  }
  return present;
}

/**
 * Resolves a symbolic link to the data directory, because a clone is created next to it and must be on the same file
 * system.
 * @throws if the link is dangling.
 */
export async function realDataDir(path: string): Promise<string> {
  const target = await linkTarget(path);
  if (target === null) return path;
  try {
    return await realpath(path);
  } catch (cause) {
    throw new Failure("dangling_link", `${path} is a symbolic link to ${target}, which does not exist`, {
      hint: "mount its disk, or remove the link",
      cause,
    });
  }
}

/** A mount point cannot be renamed, so a clone cannot replace it. */
export async function isMountPoint(path: string): Promise<boolean> {
  const mounts = await readFile("/proc/self/mountinfo", "utf8").catch(() => "");
  return mounts.split("\n").some((line) => line.split(" ")[4]?.replaceAll("\\040", " ") === path);
}

/**
 * The marker of a rewind in progress. While it exists, the directory has no valid position, and PostgreSQL is started
 * only to complete the rewind. It is outside the data directory because pg_rewind removes files that the source does
 * not have.
 */
export function rewindMarkerPath(dataDir: string): string {
  return `${resolve(dataDir)}.rewind`;
}

export async function isRewindIncomplete(dataDir: string): Promise<boolean> {
  return (await ifExists(access(rewindMarkerPath(dataDir)))) !== null;
}

/** @param from a description of the source and term, for operators who read the file. */
export async function markRewindBegun(dataDir: string, user: OsUser, from: string): Promise<void> {
  await writeFileDurably({ path: rewindMarkerPath(dataDir), content: `${from}\n`, user });
}

export async function clearRewindMarker(dataDir: string): Promise<void> {
  const path = rewindMarkerPath(dataDir);
  await rm(path, { force: true });
  await syncDirectory(dirname(path));
}
