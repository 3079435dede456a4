/**
 * The record that a node's cluster has been bootstrapped. It is outside `data_dir`, because a node whose disk is missing
 * or wiped needs it: design/bootstrap.md#bootstrap-record
 */

import { lstat, mkdir } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { bootstrapRecordDir } from "../../config/cluster_config.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/process/os_user.js";

interface Cluster {
  /** The configuration file. */
  readonly file: string;
  readonly cluster: string;
}

/**
 * The second path is for a read-only configuration. It contains the first, so that unrelated configurations with the
 * same names share no record.
 */
export function bootstrapRecordPaths(config: Cluster, node: string, home = homedir()): readonly [string, string] {
  const path = join(bootstrapRecordDir(config), `${encodeURIComponent(config.cluster)}.${node}`);
  return [path, join(home, ".local", "state", "quorate", path)];
}

/** Returns the path of the record, or null. Only its existence counts. A path that cannot be checked may have one. */
export async function findBootstrapRecord([beside, inHome]: readonly [string, string]): Promise<string | null> {
  const mayExist = (path: string, ...absent: string[]) =>
    lstat(path).then(
      () => true,
      (error: unknown) => !hasCode(error, "ENOENT", "ENOTDIR", "ENAMETOOLONG", ...absent),
    );
  // Root may have read the configuration in a directory that this user cannot enter, and so cannot have written to.
  if ((await mayExist(dirname(beside), "EACCES")) && (await mayExist(beside))) return beside;
  // A service may have inherited the home directory of another user.
  return (await mayExist(inHome, "EACCES")) ? inHome : null;
}

/** Writes the first path that is writable. @throws with the errors of all paths. */
export async function writeBootstrapRecord(paths: readonly string[], user: OsUser): Promise<void> {
  const content =
    "This node's cluster has been bootstrapped. While this file exists, the node starts no empty cluster.\n";
  const errors: string[] = [];
  for (const path of paths) {
    try {
      const first = await mkdir(dirname(path), { recursive: true, mode: 0o755 });
      await writeFileDurably({ path, content, user });
      if (first !== undefined) await syncParents(dirname(path), first);
      return;
    } catch (error) {
      errors.push(errorMessage(error));
    }
  }
  throw new Error(errors.join("; "));
}

/** Makes the directories from `first` down to `directory` durable. */
async function syncParents(directory: string, first: string): Promise<void> {
  for (let path = directory; path.startsWith(first); path = dirname(path))
    // A user may create entries in a directory that it cannot open.
    await syncDirectory(dirname(path)).catch((error: unknown) => {
      if (!hasCode(error, "EACCES")) throw error;
    });
}
