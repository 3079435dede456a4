import { closeSync, constants, existsSync, fstatSync, openSync, statSync } from "node:fs";
import { join } from "node:path";
import { directoryKey } from "../postgres/data_directory/other_postgres.js";

const OWN_FILES = "/proc/self/fd";

/** The directories that this process holds open, by their paths. */
const held = new Map<string, number>();

/**
 * A folder of a directory, by a path that is short enough. If its own one is too long, the way leads over the open
 * directory, which this process alone can take: no other program can put another folder there.
 * @returns null if this system has no such way.
 */
export function shortPath(directory: string, folder: string, bytesMax: number): string | null {
  const path = join(directory, folder);
  if (Buffer.byteLength(path) <= bytesMax) return path;
  if (!existsSync(OWN_FILES)) return null;
  return join(OWN_FILES, String(hold(directory)), folder);
}

function hold(directory: string): number {
  const before = held.get(directory);
  if (before !== undefined) {
    if (directoryKey(fstatSync(before)) === directoryKey(statSync(directory))) return before;
    closeSync(before);
  }
  const opened = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  held.set(directory, opened);
  return opened;
}
