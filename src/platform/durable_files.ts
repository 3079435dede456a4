import { randomBytes } from "node:crypto";
import { constants } from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { OsUser } from "./os_user.js";

/** Makes creations, renames and deletions inside the directory survive a power cut. */
export async function syncDirectory(path: string): Promise<void> {
  const handle = await open(path, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Syncs a file that was written by other means, such as a copy, and then its name. */
export async function syncFile(path: string): Promise<void> {
  await syncDirectory(path);
  await syncDirectory(dirname(path));
}

export interface DurableFile {
  readonly path: string;
  readonly content: string | Uint8Array;
  readonly user: OsUser;
  /**
   * What is there after a power cut. `directory`, the default: the new text. `file`: the old text or the new one.
   * `none`: perhaps no file, which is enough for files that every safe start writes again.
   */
  readonly sync?: "directory" | "file" | "none";
}

const NEW_FILE = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL;

/**
 * Replaces the whole file by a rename: a reader sees the old text or the new one, also after a crash. It takes few turns of
 * the event loop, since a failover waits for it several times.
 */
export async function writeFileDurably({ path, content, user, sync = "directory" }: DurableFile): Promise<void> {
  const temporary = `${path}.${randomBytes(6).toString("hex")}.tmp`;
  try {
    // By O_SYNC the text is on disk when the write returns, together with the owner that was set before.
    const handle = await open(temporary, sync === "none" ? NEW_FILE : NEW_FILE | constants.O_SYNC, 0o600);
    try {
      if (user.drop) await handle.chown(user.uid, user.gid);
      await handle.writeFile(content);
    } catch (error) {
      await handle.close();
      throw error;
    }
    await Promise.all([rename(temporary, path), handle.close()]);
  } catch (cause) {
    await rm(temporary, { force: true });
    throw new Error(`cannot write ${path}; check the free space and the owner of its directory`, { cause });
  }
  if (sync === "directory") await syncDirectory(dirname(path));
}
