import { readdirSync, readFileSync, readlinkSync, type Stats, statSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { CodedError, hasCode } from "../../platform/errors.js";

const PROC = "/proc";
/** The kernel's limit on symbolic links in one path. */
const LINKS_MAX = 40;

/** Identifies a directory regardless of the path used to reach it. */
export function directoryKey({ dev, ino }: Pick<Stats, "dev" | "ino">): string {
  return `${dev}:${ino}`;
}

/**
 * Returns the tablespace directories of all servers running on this host, except that of `dataDir`. Processes that this
 * user cannot inspect are skipped, since their tablespaces are inaccessible to it as well.
 * @param otherLinks further links of their data directories to include, such as `pg_wal`.
 */
export function tablespacesOfOtherServers(
  dataDir: string | null,
  ...otherLinks: readonly string[]
): ReadonlySet<string> {
  const ownKey = dataDir === null ? null : directoryKeyAt(dataDir);
  const dataDirKeys = new Set<string>();
  const tablespaces = new Set<string>();
  for (const pid of listDirectory(PROC)) {
    if (!/^\d+$/.test(pid) || !isPostgres(pid)) continue;
    const cwd = join(PROC, pid, "cwd");
    const key = directoryKeyAt(cwd);
    if (key === null || key === ownKey || dataDirKeys.has(key)) continue;
    dataDirKeys.add(key);
    for (const link of [...listDirectory(join(cwd, "pg_tblspc")).map((oid) => join("pg_tblspc", oid)), ...otherLinks]) {
      const tablespace = keyOfLink(join(PROC, pid, "root"), join(cwd, link));
      if (tablespace !== null) tablespaces.add(tablespace);
    }
  }
  return tablespaces;
}

function isPostgres(pid: string): boolean {
  try {
    // `comm` is the name of the link through which the process was started. `exe` is not readable by other users.
    return /^(postgres|postmaster)$/.test(readFileSync(join(PROC, pid, "comm"), "latin1").trim());
  } catch {
    return false;
  }
}

/** Returns null if the directory does not exist or is inaccessible. */
export function directoryKeyAt(path: string): string | null {
  try {
    return directoryKey(statSync(path));
  } catch {
    return null;
  }
}

/**
 * Resolves a link as another process would. If that process is in a container, the same path may be on another disk,
 * and resolving it here would wrongly find this node's own directory.
 */
function keyOfLink(root: string, link: string): string | null {
  try {
    const target = readlinkSync(link);
    return isAbsolute(target) ? directoryKeyAt(root + resolveInRoot(root, target)) : directoryKeyAt(link);
  } catch {
    return null;
  }
}

/**
 * Resolves an absolute path under another root. The kernel would resolve intermediate links against this process's
 * root.
 */
export function resolveInRoot(root: string, path: string, linksLeft = LINKS_MAX): string {
  const names = path.split("/");
  let resolved = "";
  for (const [index, name] of names.entries()) {
    if (name === "" || name === ".") continue;
    if (name === "..") {
      resolved = resolved === "" ? "" : dirname(resolved).replace(/\/$/, "");
      continue;
    }
    const target = targetOf(`${root}${resolved}/${name}`);
    if (target === null) {
      resolved = `${resolved}/${name}`;
      continue;
    }
    if (linksLeft === 0) throw new CodedError("too_many_links", `too many levels of symbolic links in ${path}`);
    const rest = names.slice(index + 1).join("/");
    return resolveInRoot(root, `${isAbsolute(target) ? "" : resolved}/${target}/${rest}`, linksLeft - 1);
  }
  return resolved;
}

/** Returns null if the path is not a symbolic link. */
function targetOf(path: string): string | null {
  try {
    return readlinkSync(path);
  } catch (error) {
    if (hasCode(error, "EINVAL")) return null;
    throw error;
  }
}

function listDirectory(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}
