import { access, rm } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";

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
