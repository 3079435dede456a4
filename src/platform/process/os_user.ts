/** Selects the OS user for PostgreSQL, which refuses to run as root, and checks that user's directory permissions. */

import { constants } from "node:fs";
import { open, readFile, stat } from "node:fs/promises";
import { userInfo } from "node:os";
import { dirname } from "node:path";
import { Failure } from "../../core/failure.js";
import { hasCode } from "../errors.js";
import { programOutput } from "./run_program.js";

/** The OS user that all PostgreSQL processes run as. */
export interface OsUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  /** True if the sidecar is root, so that every PostgreSQL process must be switched to this user. */
  readonly drop: boolean;
}

export interface ChooseOsUserOptions {
  readonly configured?: string | null;
  /** An existing data directory. Its owner is a candidate. */
  readonly dataDir?: string | null;
  /** The owner of this node's state directory. Takes precedence over the owner of the data directory. */
  readonly stateOwnerUid?: number | null;
  /** Whether the sidecar runs as root. Defaults to the effective user of the process. */
  readonly root?: boolean;
}

/** Tried in order if the sidecar is root and no other user is configured or owns the data. */
const DEFAULT_USER_NAMES = ["postgres", "nobody"];

/**
 * Returns the current user unless it is root. For root, returns the first of: the configured user, QUORATE_OS_USER, the
 * user that last ran the sidecar, the owner of the data directory (PostgreSQL accepts no other), `postgres`, `nobody`.
 */
export async function chooseOsUser(options: ChooseOsUserOptions): Promise<OsUser> {
  if (!(options.root ?? process.geteuid?.() === 0)) return currentUser();
  const requestedName = options.configured ?? process.env.QUORATE_OS_USER;
  if (requestedName !== undefined && requestedName !== "") {
    const user = await findUserByName(requestedName);
    if (user === null)
      throw new Failure(
        "unknown_os_user",
        `could not run PostgreSQL as OS user ${requestedName}: the user does not exist`,
        { hint: "create the user or specify another one" },
      );
    if (user.uid === 0)
      throw new Failure(
        "os_user_is_root",
        `could not run PostgreSQL as OS user ${requestedName}: PostgreSQL cannot run as root`,
        { hint: "specify an unprivileged user" },
      );
    return user;
  }
  const { dataDir = null, stateOwnerUid = null } = options;
  const previousUser =
    stateOwnerUid === null ? undefined : (await passwdEntries()).find(({ uid }) => uid === stateOwnerUid);
  if (previousUser !== undefined && previousUser.uid !== 0) return previousUser;
  const owner = await ownerOf(dataDir);
  if (owner !== null) return owner;
  for (const name of DEFAULT_USER_NAMES) {
    const user = await findUserByName(name);
    if (user !== null && user.uid !== 0) return user;
  }
  throw new Failure(
    "UNKNOWN_OS_USER",
    "could not find an OS user for PostgreSQL: PostgreSQL cannot run as root, and neither `postgres` nor `nobody` " +
      "exists",
    { hint: "create a user (useradd --system postgres) or set QUORATE_OS_USER" },
  );
}

function currentUser(): OsUser {
  try {
    const info = userInfo();
    return { name: info.username, uid: info.uid, gid: info.gid, drop: false };
  } catch (cause) {
    throw new Failure(
      "UNKNOWN_OS_USER",
      `could not look up user ID ${process.geteuid?.()}: PostgreSQL requires an entry in the passwd database`,
      { hint: "add an entry, supply one with nss_wrapper, or run as another user", cause },
    );
  }
}

async function ownerOf(dataDir: string | null): Promise<OsUser | null> {
  if (dataDir === null) return null;
  try {
    const { uid } = await stat(dataDir);
    if (uid === 0) return null;
    const user = (await passwdEntries()).find((entry) => entry.uid === uid);
    if (user === undefined)
      throw new Failure(
        "UNKNOWN_OS_USER",
        `could not look up the owner of ${dataDir}: user ID ${uid} has no passwd entry`,
        { hint: "add an entry or change the owner" },
      );
    return user;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

async function findUserByName(name: string): Promise<OsUser | null> {
  const local = (await passwdEntries()).find((entry) => entry.name === name);
  if (local !== undefined) return local;
  try {
    // `id` also finds users from a directory service, which are not in /etc/passwd.
    const uid = await programOutput("id", ["-u", "--", name], { keepsPriority: true });
    const gid = await programOutput("id", ["-g", "--", name], { keepsPriority: true });
    return { name, uid: Number(uid), gid: Number(gid), drop: true };
  } catch {
    return null;
  }
}

async function passwdEntries(): Promise<OsUser[]> {
  const text = await readFile("/etc/passwd", "utf8").catch(() => "");
  return text.split("\n").flatMap((line) => {
    const [name, , uid, gid] = line.split(":");
    return name && uid && gid ? [{ name, uid: Number(uid), gid: Number(gid), drop: true }] : [];
  });
}

/** Returns the child_process.spawn options that run a child as this user. */
export function spawnIdentity(user: OsUser): { uid?: number; gid?: number } {
  return user.drop ? { uid: user.uid, gid: user.gid } : {};
}

/**
 * Changes the owner of a file or directory without following a symbolic link. Does nothing unless the process is root.
 */
export async function chownToUser(user: OsUser, path: string): Promise<void> {
  if (!user.drop) return;
  const handle = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    await handle.chown(user.uid, user.gid);
  } finally {
    await handle.close();
  }
}

/** Returns the first directory from / down to `path` on which the user has no search permission, or null. */
export async function findInaccessibleDirectory(user: OsUser, path: string): Promise<string | null> {
  if (!user.drop) return null;
  const parent = dirname(path);
  const ancestor = parent === path ? null : await findInaccessibleDirectory(user, parent);
  if (ancestor !== null) return ancestor;
  const info = await stat(path);
  if (!info.isDirectory()) return null;
  const bit = info.uid === user.uid ? 0o100 : (await groupsOf(user)).includes(info.gid) ? 0o010 : 0o001;
  return (info.mode & bit) === 0 ? path : null;
}

const groupsByName = new Map<string, readonly number[]>();

/**
 * Includes supplementary groups such as `ssl-cert`: the sidecar assumes them when it drops root, and PostgreSQL
 * inherits them.
 */
async function groupsOf({ name, gid }: OsUser): Promise<readonly number[]> {
  const cached = groupsByName.get(name);
  if (cached !== undefined) return cached;
  const groups = await programOutput("id", ["-G", "--", name], { keepsPriority: true }).then(
    (stdout) => stdout.trim().split(" ").map(Number),
    () => [],
  );
  const all = [gid, ...groups];
  groupsByName.set(name, all);
  return all;
}
