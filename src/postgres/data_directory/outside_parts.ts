/**
 * Lists a data directory's external directories: tablespaces and a linked pg_wal, on disks chosen by the administrator.
 */
import { lstat, readdir, readlink } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { hasCode } from "../../platform/errors.js";

export const WAL_LINK = "pg_wal";
const TABLESPACE_LINKS = "pg_tblspc";

/** A symbolic link in the data directory, and its target. */
export interface OutsidePart {
  /** `pg_wal` or `pg_tblspc/OID`. */
  readonly link: string;
  /** An absolute path. */
  readonly path: string;
}

export function tablespaceLink(oid: string): string {
  return join(TABLESPACE_LINKS, oid);
}

/** Returns the linked WAL directory and the tablespaces. Empty if the data directory does not exist. */
export async function outsideParts(dataDir: string): Promise<OutsidePart[]> {
  const tablespaces = (await namesIn(join(dataDir, TABLESPACE_LINKS))).map(tablespaceLink);
  const parts = await Promise.all([WAL_LINK, ...tablespaces].map((link) => partOf(dataDir, link)));
  return parts.filter((part) => part !== null);
}

/**
 * Returns null if the entry is not a link. Since version 15, a tablespace can also be a directory inside `pg_tblspc`.
 */
async function partOf(dataDir: string, link: string): Promise<OutsidePart | null> {
  const target = await linkTarget(join(dataDir, link));
  return target === null ? null : { link, path: resolve(dataDir, dirname(link), target) };
}

/**
 * Returns the data directory's other links, such as `log` or `postgresql.conf`, as a map from name to target. Base
 * backups omit them.
 */
export async function otherLinks(dataDir: string): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const name of await namesIn(dataDir)) {
    const target = name === WAL_LINK ? null : await linkTarget(join(dataDir, name));
    if (target !== null) found.set(name, target);
  }
  return found;
}

/** Returns null if the path does not exist or is not a symbolic link. */
export async function linkTarget(path: string): Promise<string | null> {
  try {
    return (await lstat(path)).isSymbolicLink() ? await readlink(path) : null;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

async function namesIn(directory: string): Promise<string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  }
}
