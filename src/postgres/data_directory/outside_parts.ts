/** The parts of a data directory that lie outside of it, on disks that the administrator chose. */
import { lstat, readdir, readlink } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { hasCode } from "../../platform/errors.js";

export const WAL_LINK = "pg_wal";
const TABLESPACE_LINKS = "pg_tblspc";

/** A link in the data directory, and the directory that it leads to. */
export interface OutsidePart {
  /** `pg_wal`, or `pg_tblspc/OID`. */
  readonly link: string;
  /** Absolute. */
  readonly path: string;
}

export function tablespaceLink(oid: string): string {
  return join(TABLESPACE_LINKS, oid);
}

/** The linked WAL directory and the tablespaces. Empty for a directory that does not exist. */
export async function outsideParts(dataDir: string): Promise<OutsidePart[]> {
  const tablespaces = (await namesIn(join(dataDir, TABLESPACE_LINKS))).map(tablespaceLink);
  const parts = await Promise.all([WAL_LINK, ...tablespaces].map((link) => partOf(dataDir, link)));
  return parts.filter((part) => part !== null);
}

/** Null: this is no link. From 15 on Postgres can also keep a tablespace inside `pg_tblspc`. */
async function partOf(dataDir: string, link: string): Promise<OutsidePart | null> {
  const target = await linkTarget(join(dataDir, link));
  return target === null ? null : { link, path: resolve(dataDir, dirname(link), target) };
}

/**
 * Other links of the data directory, such as `log` or `postgresql.conf`, as name and target. Postgres leaves them out of
 * its base backups.
 */
export async function otherLinks(dataDir: string): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const name of await namesIn(dataDir)) {
    const target = name === WAL_LINK ? null : await linkTarget(join(dataDir, name));
    if (target !== null) found.set(name, target);
  }
  return found;
}

/** Null if the path is no link, or does not exist. */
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
