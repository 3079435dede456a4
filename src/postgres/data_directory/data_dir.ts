import { access, readdir, readFile, realpath, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { CodedError, hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { linkTarget, WAL_LINK } from "./outside_parts.js";

/** Whether a directory is a Postgres data directory. */
export async function holdsData(dataDir: string): Promise<boolean> {
  return access(join(dataDir, "PG_VERSION")).then(
    () => true,
    // Any other error does not prove that the data is gone.
    (error: unknown) => !hasCode(error, "ENOENT"),
  );
}

/** As `holdsData`, before the first start. @throws if the directory holds files that are no Postgres data. */
export async function holdsDataOrNothing(dataDir: string): Promise<boolean> {
  const entries: string[] = await readdir(dataDir).catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  });
  // A link for the WAL is all that the administrator has prepared: the first clone keeps it.
  if (entries.length === 1 && (await linkTarget(join(dataDir, WAL_LINK))) !== null) return false;
  const present = entries.includes("PG_VERSION");
  if (!present && (await isMountPoint(dataDir)))
    throw new Error(
      `${dataDir} is a mount point, and the sidecar makes this folder itself: mount the disk one folder higher`,
    );
  if (!present && entries.length > 0) {
    throw new CodedError(
      "not_a_data_directory",
      `${dataDir} holds files that are no Postgres data (${entries.slice(0, 3).join(", ")}); set data_dir elsewhere, or move these files away`,
    );
  }
  return present;
}

/** Where the data lies. A clone grows beside it, and must be on the same disk. @throws if a link leads nowhere. */
export async function realDataDir(path: string): Promise<string> {
  const target = await linkTarget(path);
  if (target === null) return path;
  try {
    return await realpath(path);
  } catch (cause) {
    throw new CodedError(
      "dangling_link",
      `${path} leads to ${target}, which is missing: mount its disk, or remove the link`,
      { cause },
    );
  }
}

/** A mount point cannot be renamed, so no clone can take its place. */
export async function isMountPoint(path: string): Promise<boolean> {
  const mounts = await readFile("/proc/self/mountinfo", "utf8").catch(() => "");
  return mounts.split("\n").some((line) => line.split(" ")[4]?.replaceAll("\\040", " ") === path);
}

/**
 * The marker of a rewind that has begun. While it exists the directory is no log, and Postgres is started on it only to
 * end the rewind. The marker lies beside the directory, because pg_rewind removes files that its source does not have.
 */
export function rewindMarkerPath(dataDir: string): string {
  return `${resolve(dataDir)}.rewind`;
}

export async function isRewindIncomplete(dataDir: string): Promise<boolean> {
  return access(rewindMarkerPath(dataDir)).then(
    () => true,
    (error: unknown) => {
      if (hasCode(error, "ENOENT")) return false;
      throw error;
    },
  );
}

/** @param from the source and the term, for an operator who reads the file. */
export async function markRewindBegun(dataDir: string, user: OsUser, from: string): Promise<void> {
  await writeFileDurably({ path: rewindMarkerPath(dataDir), content: `${from}\n`, user });
}

export async function clearRewindMarker(dataDir: string): Promise<void> {
  const path = rewindMarkerPath(dataDir);
  await rm(path, { force: true });
  await syncDirectory(dirname(path));
}
