/**
 * Debian keeps the configuration of a Postgres in `/etc/postgresql`, where it may belong to root. Root opens these files for
 * a command that writes them once it is Postgres' user.
 */
import { statSync } from "node:fs";
import { type FileHandle, open, readdir, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { dataDirectoryIn, debianRoot } from "../../postgres/adoption/usual_config.js";
import { bentAt } from "./out_of_reach.js";

const FILES = ["postgresql.conf", "pg_hba.conf", "start.conf"];

/**
 * The files by their paths: those that only root can write or replace. Empty unless the process is root. Postgres is
 * found by the very words of its configuration: a link at `dataDir` could lead to another one.
 */
export async function openDebianFiles(dataDir: string): Promise<ReadonlyMap<string, FileHandle>> {
  const opened = new Map<string, FileHandle>();
  if (process.geteuid?.() !== 0) return opened;
  for (const folder of await clustersIn(debianRoot())) {
    const config = join(folder, "postgresql.conf");
    if (!isRoots(config)) continue;
    const said = dataDirectoryIn(await readFile(config, "utf8"));
    if (said === null || resolve(said) !== resolve(dataDir)) continue;
    for (const path of FILES.map((name) => join(folder, name)).filter(isRoots))
      opened.set(path, await open(path, "r+"));
  }
  return opened;
}

function isRoots(path: string): boolean {
  if (bentAt(path) !== null) return false;
  const info = statSync(path, { throwIfNoEntry: false });
  return info?.isFile() === true && info.uid === 0 && (info.mode & 0o022) === 0;
}

/** Folders as `/etc/postgresql/15/main`. */
async function clustersIn(root: string): Promise<readonly string[]> {
  const below = async (folder: string) =>
    (await readdir(folder).catch(() => [])).map((name) => join(folder, name)).filter((path) => bentAt(path) === null);
  return (await Promise.all((await below(root)).map(below))).flat();
}
