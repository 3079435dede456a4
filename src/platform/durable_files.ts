import { randomBytes } from "node:crypto";
import { constants } from "node:fs";
import { link, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { Failure } from "../core/failure.js";
import { errorMessage } from "./errors.js";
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

/** Leaves a file to the user of this process. */
export const OWN_USER = { drop: false, uid: -1, gid: -1 };

export interface DurableFile {
  readonly path: string;
  readonly content: string | Uint8Array;
  readonly user: OsUser | Pick<OsUser, "drop" | "uid" | "gid">;
  /** The mode to create the file with, which the umask restricts. 0600 by default. */
  readonly mode?: number;
  /** Sets exactly `mode`. */
  readonly ignoresUmask?: boolean;
  /** Fails if the path exists. */
  readonly mustBeNew?: boolean;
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
export async function writeFileDurably(file: DurableFile): Promise<void> {
  const { path, content, user, mode = 0o600, sync = "directory" } = file;
  const temporary = `${path}.${randomBytes(6).toString("hex")}.tmp`;
  try {
    // With O_SYNC, the content and the ownership are durable when the write returns.
    const handle = await open(temporary, sync === "none" ? NEW_FILE : NEW_FILE | constants.O_SYNC, mode);
    try {
      if (user.drop) await handle.chown(user.uid, user.gid);
      if (file.ignoresUmask) await handle.chmod(mode);
      await handle.writeFile(typeof content === "string" ? encodeVerbatim(content) : content);
    } catch (error) {
      await handle.close();
      throw error;
    }
    await Promise.all([(file.mustBeNew ? link : rename)(temporary, path), handle.close()]);
    if (file.mustBeNew) await rm(temporary);
  } catch (cause) {
    // In a directory that cannot be searched, this fails too, for the same cause.
    await Promise.allSettled([rm(temporary, { force: true })]);
    // The rest of a system error names the temporary file, and so differs in each attempt.
    throw new Failure("FILE_NOT_WRITTEN", `could not write file ${path}: ${errorMessage(cause).split(", ")[0]}`, {
      hint: "check the free disk space and the owner of the directory",
      cause,
    });
  }
  if (sync === "directory") await syncDirectory(dirname(path));
}
