import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { ifExists } from "../../platform/exists.js";

/** The files belong to PostgreSQL's user, so root neither follows a link nor waits for a pipe. */
export function openForReading(path: string): Promise<FileHandle> {
  return open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
}

/** Returns a whole file, or no bytes if it does not exist. */
export async function readSmallFile(path: string): Promise<Buffer> {
  const handle = await ifExists(openForReading(path));
  return handle === null ? Buffer.alloc(0) : handle.readFile().finally(() => handle.close());
}
