/** Operations on files that may be missing. Any other error is thrown, because it does not show that a file is absent. */
import { lstat, readdir } from "node:fs/promises";
import { hasCode } from "./errors.js";
import { readVerbatim } from "./user_text.js";

/** Returns the result of a file operation, or null if its path does not exist. */
export async function ifExists<T>(operation: Promise<T>): Promise<T | null> {
  try {
    return await operation;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

/** Whether the path exists; a dangling symbolic link counts. */
export async function exists(path: string): Promise<boolean> {
  return (await ifExists(lstat(path))) !== null;
}

export function readIfExists(path: string): Promise<string | null> {
  return ifExists(readVerbatim(path));
}

/** Empty if the directory does not exist, or for one of the error codes in `alsoEmptyOn`. */
export function listDirectory(directory: string, alsoEmptyOn: readonly string[] = []): Promise<string[]> {
  return readdir(directory).catch((error: unknown) => {
    if (hasCode(error, "ENOENT", ...alsoEmptyOn)) return [];
    throw error;
  });
}
