import { randomBytes } from "node:crypto";
import { constants } from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { Failure } from "../core/failure.js";
import type { OsUser } from "./process/os_user.js";
import { encodeVerbatim } from "./user_text.js";

/** Makes file creations, renames and deletions in the directory durable. */
export async function syncDirectory(path: string): Promise<void> {
  const handle = await open(path, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Syncs a file that was written by other means, such as a copy, and then its directory entry. */
export async function syncFile(path: string): Promise<void> {
  await syncDirectory(path);
  await syncDirectory(dirname(path));
}

export interface DurableFile {
  readonly path: string;
  readonly content: string | Uint8Array;
  readonly user: OsUser | Pick<OsUser, "drop" | "uid" | "gid">;
  /**
   * What survives a power failure. `directory` (default): the new content. `file`: the old or the new content. `none`:
   * possibly no file, which is sufficient for files that every safe start rewrites.
   */
  readonly sync?: "directory" | "file" | "none";
}

const NEW_FILE = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL;

/**
 * Replaces the file atomically: a reader sees the old or the new content, even after a crash. Uses few event loop
 * iterations, because a failover waits for several such writes.
 */
export async function writeFileDurably({ path, content, user, sync = "directory" }: DurableFile): Promise<void> {
  const temporary = `${path}.${randomBytes(6).toString("hex")}.tmp`;
  try {
    // With O_SYNC, the content and the ownership are durable when the write returns.
    const handle = await open(temporary, sync === "none" ? NEW_FILE : NEW_FILE | constants.O_SYNC, 0o600);
    try {
      if (user.drop) await handle.chown(user.uid, user.gid);
      await handle.writeFile(typeof content === "string" ? encodeVerbatim(content) : content);
    } catch (error) {
      await handle.close();
      throw error;
    }
    await Promise.all([rename(temporary, path), handle.close()]);
  } catch (cause) {
    await rm(temporary, { force: true });
    throw new Failure("FILE_NOT_WRITTEN", `could not write file ${path}`, {
      hint: "check the free disk space and the owner of the directory",
      cause,
    });
  }
  if (sync === "directory") await syncDirectory(dirname(path));
}
