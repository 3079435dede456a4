/**
 * Finds the directories of the other servers on this host. Their disks may hang, and even reading a directory can then block,
 * because it updates the access time. So no access to them is synchronous.
 */

import type { Stats } from "node:fs";
import { readdir, readlink, stat } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { hasCode } from "../../platform/errors.js";
import { Mutex } from "../../platform/mutex.js";
import { withTimeout } from "../../platform/polling.js";
import { listNamed } from "../../platform/process/proc_table.js";

const PROC = "/proc";
/** The kernel's limit on symbolic links in one path. */
const LINKS_MAX = 40;
const SCAN_TIMEOUT_MS = 30_000;

/** One scan runs at a time, because a blocked one occupies a thread that the state file also needs. */
const scans = new Mutex();

/** Identifies a directory regardless of the path used to reach it. */
export function directoryKey({ dev, ino }: Pick<Stats, "dev" | "ino">): string {
  return `${dev}:${ino}`;
}

/** Returns null if the directory does not exist or is inaccessible. */
export function directoryKeyAt(path: string): Promise<string | null> {
  return stat(path).then(directoryKey, () => null);
}

/** Returns those of `directories` that have one of these keys. */
export async function withKeyIn<T extends { readonly path: string }>(
  directories: readonly T[],
  keys: ReadonlySet<string>,
): Promise<T[]> {
  const found: T[] = [];
  for (const directory of directories)
    if (keys.has((await directoryKeyAt(directory.path)) ?? "")) found.push(directory);
  return found;
}

/**
 * Returns the tablespace directories of all servers running on this host, except that of `dataDir`. Processes that this
 * user cannot inspect are skipped, since their tablespaces are inaccessible to it as well.
 * @param otherLinks further links of their data directories to include, such as `pg_wal`.
 * @throws if a disk does not respond.
 */
export function tablespacesOfOtherServers(
  dataDir: string | null,
  ...otherLinks: readonly string[]
): Promise<ReadonlySet<string>> {
  let hasExpired = false;
  const result = scans.run(async () => (hasExpired ? new Set<string>() : scan(dataDir, otherLinks)));
  return withTimeout(result, SCAN_TIMEOUT_MS, () => {
    hasExpired = true;
    throw new Failure(
      "other_server_hangs",
      "could not list the tablespaces of the PostgreSQL servers on this host: a disk does not respond",
      { hint: "repair the disk, or stop the server that uses it" },
    );
  });
}

async function scan(dataDir: string | null, otherLinks: readonly string[]): Promise<ReadonlySet<string>> {
  const dataDirKeys = new Set([dataDir === null ? null : await directoryKeyAt(dataDir)]);
  const tablespaces = new Set<string>();
  // The name is that of the link through which the process was started. `exe` is not readable by other users.
  for (const pid of listNamed(["postgres", "postmaster"])) {
    const cwd = join(PROC, `${pid}`, "cwd");
    const key = await directoryKeyAt(cwd);
    if (key === null || dataDirKeys.has(key)) continue;
    const oids = await readdir(join(cwd, "pg_tblspc")).catch(() => []);
    for (const link of [...oids.map((oid) => join("pg_tblspc", oid)), ...otherLinks]) {
      const tablespace = await keyOfLink(join(PROC, `${pid}`, "root"), join(cwd, link));
      if (tablespace !== null) tablespaces.add(tablespace);
    }
    // If the process has exited meanwhile, another one of its server is inspected.
    if ((await directoryKeyAt(cwd)) === key) dataDirKeys.add(key);
  }
  return tablespaces;
}

/**
 * Resolves a link as another process would. If that process is in a container, the same path may be on another disk,
 * and resolving it here would wrongly find this node's own directory.
 */
async function keyOfLink(root: string, link: string): Promise<string | null> {
  try {
    const target = await readlink(link);
    return await directoryKeyAt(isAbsolute(target) ? root + (await resolveInRoot(root, target)) : link);
  } catch {
    return null;
  }
}

/**
 * Resolves an absolute path under another root. The kernel would resolve intermediate links against this process's
 * root.
 */
export async function resolveInRoot(root: string, path: string, linksLeft = LINKS_MAX): Promise<string> {
  const names = path.split("/");
  let resolved = "";
  for (const [index, name] of names.entries()) {
    if (name === "" || name === ".") continue;
    if (name === "..") {
      resolved = resolved === "" ? "" : dirname(resolved).replace(/\/$/, "");
      continue;
    }
    const target = await targetOf(`${root}${resolved}/${name}`);
    if (target === null) {
      resolved = `${resolved}/${name}`;
      continue;
    }
    if (linksLeft === 0) throw new Failure("too_many_links", `too many levels of symbolic links in ${path}`);
    const rest = names.slice(index + 1).join("/");
    return resolveInRoot(root, `${isAbsolute(target) ? "" : resolved}/${target}/${rest}`, linksLeft - 1);
  }
  return resolved;
}

/** Returns null if the path is not a symbolic link. */
async function targetOf(path: string): Promise<string | null> {
  try {
    return await readlink(path);
  } catch (error) {
    if (hasCode(error, "EINVAL")) return null;
    throw error;
  }
}
