import { rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { syncDirectory } from "../../platform/durable_files.js";
import { otherLinks } from "../data_directory/outside_parts.js";
import { isData } from "./backup_notices.js";

/** Files that Postgres or the sidecar replaces as a whole. */
const NEVER_LINKS = /^(postgresql\.auto\.conf|PG_VERSION|backup_|tablespace_map|postmaster\.|.*\.signal$)/;

/**
 * Gives a clone the links that the node's own data directory has for logs, statistics and configuration files: they lead
 * to disks and files of this host. Links to the data itself cannot be kept, since Postgres does not copy through them.
 */
export async function keepLinks(from: string, cloneDir: string): Promise<void> {
  for (const [name, target] of await otherLinks(from)) {
    if (isData(name) || NEVER_LINKS.test(name)) continue;
    const path = join(cloneDir, name);
    const temporary = `${path}.tmp`;
    await symlink(target, temporary);
    await rm(path, { recursive: true, force: true });
    await rename(temporary, path);
  }
  await syncDirectory(cloneDir);
}
