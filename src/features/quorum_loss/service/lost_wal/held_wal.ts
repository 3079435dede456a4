/**
 * Protects the WAL of a node that may have been force-removed from its own restartpoints. A restartpoint unlinks or
 * renames a segment, and only newly received or written WAL overwrites one, so a hard link preserves its content.
 */
import { link, mkdir, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../../../platform/errors.js";
import { chownToUser, type OsUser } from "../../../../platform/process/os_user.js";

const SEGMENT = /^[0-9A-F]{24}$/;

/** Inside pg_wal, which may be on a disk of its own. */
export function heldDirectory(dataDir: string): string {
  return join(dataDir, "pg_wal", "quorate_held");
}

/** Keeps the links of earlier calls. Does nothing without a data directory. */
export async function holdWal(dataDir: string, user: OsUser): Promise<void> {
  const [wal, held] = [join(dataDir, "pg_wal"), heldDirectory(dataDir)];
  try {
    await mkdir(held, { mode: 0o700 });
  } catch (error) {
    if (hasCode(error, "ENOENT")) return;
    if (!hasCode(error, "EEXIST")) throw error;
  }
  await chownToUser(user, held);
  for (const name of (await readdir(wal)).filter((each) => SEGMENT.test(each)).sort())
    await linkSegment(join(wal, name), join(held, name)).catch((error: unknown) => {
      // A running server has just removed it.
      if (!hasCode(error, "ENOENT")) throw error;
    });
}

async function linkSegment(segment: string, held: string): Promise<void> {
  try {
    await link(segment, held);
  } catch (error) {
    if (!hasCode(error, "EEXIST")) throw error;
    if ((await stat(segment)).ino === (await stat(held)).ino) return;
    await rm(held);
    await link(segment, held);
  }
}

export function releaseWal(dataDir: string): Promise<void> {
  return rm(heldDirectory(dataDir), { recursive: true, force: true });
}
