/**
 * Debian keeps the PostgreSQL configuration in `/etc/postgresql`, where root may own it. These files are opened as root
 * so that a command can write them after dropping privileges.
 */
import { statSync } from "node:fs";
import { type FileHandle, open, readdir, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { findUnsafeComponent } from "../../../../platform/path_safety.js";
import { CONFIG_FILE, dataDirectoryIn, debianRoot, UNREGISTERED_FILE } from "../../config_location.js";

const CONFIG_FILES = [CONFIG_FILE, UNREGISTERED_FILE];
const FILES = [...CONFIG_FILES, "pg_hba.conf", "pg_ident.conf", "start.conf"];

/**
 * Opens the files that only root can write or replace, keyed by path. Empty unless the process is root. The cluster is
 * matched by the literal data_directory in its configuration, because a symbolic link at `dataDir` could point to
 * another cluster.
 */
export async function openDebianFiles(dataDir: string): Promise<ReadonlyMap<string, FileHandle>> {
  const opened = new Map<string, FileHandle>();
  if (process.geteuid?.() !== 0) return opened;
  for (const directory of await listClusterDirs(debianRoot())) {
    const config = CONFIG_FILES.map((name) => join(directory, name)).find(isRootControlled);
    if (config === undefined) continue;
    const configuredDataDir = dataDirectoryIn(await readFile(config, "utf8"));
    if (configuredDataDir === null || resolve(configuredDataDir) !== resolve(dataDir)) continue;
    for (const path of FILES.map((name) => join(directory, name)).filter(isRootControlled))
      opened.set(path, await open(path, "r+"));
  }
  return opened;
}

function isRootControlled(path: string): boolean {
  if (findUnsafeComponent(path) !== null) return false;
  const info = statSync(path, { throwIfNoEntry: false });
  return info?.isFile() === true && info.uid === 0 && (info.mode & 0o022) === 0;
}

/** Lists directories such as `/etc/postgresql/15/main`. */
async function listClusterDirs(root: string): Promise<readonly string[]> {
  const listChildren = async (directory: string) =>
    (await readdir(directory).catch(() => []))
      .map((name) => join(directory, name))
      .filter((path) => findUnsafeComponent(path) === null);
  return (await Promise.all((await listChildren(root)).map(listChildren))).flat();
}
