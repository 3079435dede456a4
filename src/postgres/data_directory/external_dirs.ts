/**
 * Lists a data directory's external directories: tablespaces and a linked pg_wal, on disks chosen by the administrator.
 */
import { lstat, readlink } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { ifExists, listDirectory } from "../../platform/exists.js";

export const WAL_LINK = "pg_wal";
const TABLESPACE_LINKS = "pg_tblspc";

/** A symbolic link in the data directory, and its target. */
export interface ExternalDir {
  /** `pg_wal` or `pg_tblspc/OID`. */
  readonly link: string;
  /** An absolute path. */
  readonly path: string;
}

export function tablespaceLink(oid: string): string {
  return join(TABLESPACE_LINKS, oid);
}

export function isInside(path: string, directory: string | null): boolean {
  return directory !== null && `${path}/`.startsWith(`${directory}/`);
}

/** Returns the linked WAL directory and the tablespaces. Empty if the data directory does not exist. */
export async function listExternalDirs(dataDir: string): Promise<ExternalDir[]> {
  const tablespaces = (await listDirectory(join(dataDir, TABLESPACE_LINKS))).map(tablespaceLink);
  const parts = await Promise.all([WAL_LINK, ...tablespaces].map((link) => externalDirAt(dataDir, link)));
  return parts.filter((part) => part !== null);
}

/**
 * Returns null if the entry is not a link. Since version 15, a tablespace can also be a directory inside `pg_tblspc`.
 */
async function externalDirAt(dataDir: string, link: string): Promise<ExternalDir | null> {
  const target = await linkTarget(join(dataDir, link));
  return target === null ? null : { link, path: resolve(dataDir, dirname(link), target) };
}

/**
 * Returns the data directory's other links, such as `log` or `postgresql.conf`, as a map from name to target. Base
 * backups omit them.
 */
export async function listOtherLinks(dataDir: string): Promise<ReadonlyMap<string, string>> {
  const links = new Map<string, string>();
  for (const name of await listDirectory(dataDir)) {
    const target = name === WAL_LINK ? null : await linkTarget(join(dataDir, name));
    if (target !== null) links.set(name, target);
  }
  return links;
}

/** Returns null if the path does not exist or is not a symbolic link. */
export async function linkTarget(path: string): Promise<string | null> {
  return (await ifExists(lstat(path)))?.isSymbolicLink() ? ifExists(readlink(path)) : null;
}
