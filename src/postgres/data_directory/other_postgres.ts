import { readdirSync, readFileSync, readlinkSync, type Stats, statSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { CodedError, hasCode } from "../../platform/errors.js";

const PROC = "/proc";
/** As the kernel: a path with more links leads nowhere. */
const LINKS_MAX = 40;

/** Identifies a directory, however its path is spelled. */
export function directoryKey({ dev, ino }: Pick<Stats, "dev" | "ino">): string {
  return `${dev}:${ino}`;
}

/**
 * The tablespace directories of every Postgres that runs on this machine, except the one of `dataDir`. Processes that
 * this user may not look at are left out: their tablespaces are closed to it as well.
 */
export function tablespacesOfOthers(dataDir: string | null): ReadonlySet<string> {
  const own = dataDir === null ? null : keyAt(dataDir);
  const homes = new Set<string>();
  const found = new Set<string>();
  for (const pid of namesIn(PROC)) {
    if (!/^\d+$/.test(pid) || !isPostgres(pid)) continue;
    const home = join(PROC, pid, "cwd");
    const key = keyAt(home);
    if (key === null || key === own || homes.has(key)) continue;
    homes.add(key);
    for (const oid of namesIn(join(home, "pg_tblspc"))) {
      const tablespace = keyOfLink(join(PROC, pid, "root"), join(home, "pg_tblspc", oid));
      if (tablespace !== null) found.add(tablespace);
    }
  }
  return found;
}

function isPostgres(pid: string): boolean {
  try {
    // It has the name of the link by which it was started, and `exe` is closed to other users.
    return /^(postgres|postmaster)$/.test(readFileSync(join(PROC, pid, "comm"), "latin1").trim());
  } catch {
    return false;
  }
}

/** Null: there is no such directory, or this user may not look. */
export function keyAt(path: string): string | null {
  try {
    return directoryKey(statSync(path));
  } catch {
    return null;
  }
}

/**
 * Where a link of another process leads. That process may be in a container: there the same path is on another disk, and
 * this process would find its own directory below it.
 */
function keyOfLink(root: string, link: string): string | null {
  try {
    const target = readlinkSync(link);
    return isAbsolute(target) ? keyAt(root + resolveIn(root, target)) : keyAt(link);
  } catch {
    return null;
  }
}

/** Follows an absolute path below another root. The kernel would look up links on the way in the root of this process. */
export function resolveIn(root: string, path: string, linksLeft = LINKS_MAX): string {
  const names = path.split("/");
  let at = "";
  for (const [index, name] of names.entries()) {
    if (name === "" || name === ".") continue;
    if (name === "..") {
      at = at === "" ? "" : dirname(at).replace(/\/$/, "");
      continue;
    }
    const target = targetOf(`${root}${at}/${name}`);
    if (target === null) {
      at = `${at}/${name}`;
      continue;
    }
    if (linksLeft === 0) throw new CodedError("too_many_links", `${path} has too many links`);
    const rest = names.slice(index + 1).join("/");
    return resolveIn(root, `${isAbsolute(target) ? "" : at}/${target}/${rest}`, linksLeft - 1);
  }
  return at;
}

/** Null: this is no link. */
function targetOf(path: string): string | null {
  try {
    return readlinkSync(path);
  } catch (error) {
    if (hasCode(error, "EINVAL")) return null;
    throw error;
  }
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}
