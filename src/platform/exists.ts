import { lstat } from "node:fs/promises";
import { hasCode } from "./errors.js";

/** Whether something has this path, also a link that leads nowhere. @throws if that cannot be looked at. */
export async function exists(path: string): Promise<boolean> {
  try {
    await lstat(path);
    return true;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return false;
    throw error;
  }
}
