/** Counts free inodes. Without one, no file can be created, whatever the free space. */

import type { StatsFs } from "node:fs";
import { rm, statfs, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "./errors.js";
import { ifExists } from "./exists.js";

/** With fewer, a disk counts as full. More than the reserves hold, so that releasing them ends no shortage. */
export const INODES_NEEDED = 100;
/** Base backups and pg_rewind skip files with this prefix. */
const PROBE_FILE = "pgsql_tmp_quorate_inode_probe";

export class InodeCounter {
  /** Whether the file system of a directory maintains its count. Some report a total, but always zero as free. */
  private readonly isCounted = new Map<string, boolean>();

  constructor(private readonly read: (dir: string) => Promise<Pick<StatsFs, "files" | "ffree">> = statfs) {}

  /**
   * Undefined if there is no limit, as on btrfs. XFS and ZFS allocate inodes on demand, and derive the count from the
   * free space.
   */
  async free(dir: string): Promise<number | undefined> {
    const info = await ifExists(this.read(dir));
    if (info === null || info.files <= 0 || info.ffree < 0) return undefined;
    if (info.ffree > 0) this.isCounted.set(dir, true);
    else if (!this.isCounted.has(dir)) this.isCounted.set(dir, await refusesNewFile(dir));
    return this.isCounted.get(dir) ? info.ffree : undefined;
  }
}

async function refusesNewFile(dir: string): Promise<boolean> {
  const path = join(dir, PROBE_FILE);
  try {
    await writeFile(path, "", { mode: 0o600 });
  } catch (error) {
    // Any other failure proves nothing about inodes, and the health probes report it.
    return hasCode(error, "ENOSPC", "EDQUOT");
  }
  await rm(path, { force: true });
  return false;
}
