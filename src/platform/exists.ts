import { lstat } from "node:fs/promises";
import { hasCode } from "./errors.js";

/** Whether the path exists; a dangling symbolic link counts. @throws if the path cannot be inspected. */
export async function exists(path: string): Promise<boolean> {
  try {
    await lstat(path);
    return true;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return false;
    throw error;
  }
}
