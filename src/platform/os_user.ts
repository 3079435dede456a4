/** The operating system's user of Postgres: which one it is, and what it may enter. Postgres refuses to run as root. */
import { execFile } from "node:child_process";
import { constants } from "node:fs";
import { open, readFile, stat } from "node:fs/promises";
import { userInfo } from "node:os";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { CodedError, hasCode } from "./errors.js";

const run = promisify(execFile);

/** The operating system's user that every Postgres program runs as. */
export interface OsUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  /** True if the sidecar is root and every Postgres program must be dropped to this user. */
  readonly drop: boolean;
}

export interface ChooseOsUserOptions {
  readonly configured?: string | null;
  /** An existing data directory: its owner is a candidate. */
  readonly dataDir?: string | null;
  /** The owner of what a sidecar of this node has kept: a better candidate. */
  readonly keptBy?: number | null;
  /** Whether the sidecar is root; read from the process by default. */
  readonly root?: boolean;
}

/** The sidecar tries these in order if it is root and no user is configured or owns the data. */
const USUAL_NAMES = ["postgres", "nobody"];

/**
 * The current user, unless that is root, which Postgres refuses. Then the first of these: the configured user,
 * QUORATE_OS_USER, whoever ran the sidecar before, the owner of the data directory (Postgres accepts no other),
 * `postgres`, `nobody`.
 */
export async function chooseOsUser(options: ChooseOsUserOptions): Promise<OsUser> {
  if (!(options.root ?? process.geteuid?.() === 0)) return currentUser();
  const wanted = options.configured ?? process.env.QUORATE_OS_USER;
  if (wanted !== undefined && wanted !== "") {
    const user = await byName(wanted);
    if (user === null)
      throw new CodedError(
        "unknown_os_user",
        `Postgres cannot run as ${wanted}: there is no such user; create it or name another one`,
      );
    if (user.uid === 0)
      throw new CodedError(
        "os_user_is_root",
        `Postgres cannot run as ${wanted}: Postgres refuses root; name an unprivileged user`,
      );
    return user;
  }
  const { dataDir = null, keptBy = null } = options;
  const before = keptBy === null ? undefined : (await passwdEntries()).find(({ uid }) => uid === keptBy);
  if (before !== undefined && before.uid !== 0) return before;
  const owner = await ownerOf(dataDir);
  if (owner !== null) return owner;
  for (const name of USUAL_NAMES) {
    const user = await byName(name);
    if (user !== null && user.uid !== 0) return user;
  }
  throw new Error(
    "Postgres refuses to run as root and there is no user `postgres` or `nobody`; create one (useradd --system postgres) or name one in QUORATE_OS_USER",
  );
}

function currentUser(): OsUser {
  try {
    const info = userInfo();
    return { name: info.username, uid: info.uid, gid: info.gid, drop: false };
  } catch (cause) {
    throw new Error(
      `user id ${process.geteuid?.()} has no entry in the passwd database, and Postgres wants one; add it or run as another user`,
      { cause },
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
      throw new Error(`${dataDir} belongs to user id ${uid}, which has no passwd entry; add one or change the owner`);
    return user;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

async function byName(name: string): Promise<OsUser | null> {
  const local = (await passwdEntries()).find((entry) => entry.name === name);
  if (local !== undefined) return local;
  try {
    // `id` also finds the users of a directory service, which are not in /etc/passwd.
    const uid = await run("id", ["-u", "--", name]);
    const gid = await run("id", ["-g", "--", name]);
    return { name, uid: Number(uid.stdout), gid: Number(gid.stdout), drop: true };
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

/** The options of child_process.spawn that make a child run as this user. */
export function spawnIdentity(user: OsUser): { uid?: number; gid?: number } {
  return user.drop ? { uid: user.uid, gid: user.gid } : {};
}

/** Makes the file or directory belong to the user, and never what a link leads to. Does nothing unless the process is root. */
export async function giveTo(user: OsUser, path: string): Promise<void> {
  if (!user.drop) return;
  const handle = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    await handle.chown(user.uid, user.gid);
  } finally {
    await handle.close();
  }
}

/** The first directory, from the root down to `path`, that the user may not enter; null: it may enter all. */
export async function closedDirectory(user: OsUser, path: string): Promise<string | null> {
  if (!user.drop) return null;
  const parent = dirname(path);
  const above = parent === path ? null : await closedDirectory(user, parent);
  if (above !== null) return above;
  const info = await stat(path);
  if (!info.isDirectory()) return null;
  const bit = info.uid === user.uid ? 0o100 : (await groupsOf(user)).includes(info.gid) ? 0o010 : 0o001;
  return (info.mode & bit) === 0 ? path : null;
}

const groupsByName = new Map<string, readonly number[]>();

/** All groups of the user, such as `ssl-cert`: the sidecar that leaves root takes them, and so has Postgres. */
async function groupsOf({ name, gid }: OsUser): Promise<readonly number[]> {
  const known = groupsByName.get(name);
  if (known !== undefined) return known;
  const groups = await run("id", ["-G", "--", name]).then(
    ({ stdout }) => stdout.trim().split(" ").map(Number),
    () => [],
  );
  const all = [gid, ...groups];
  groupsByName.set(name, all);
  return all;
}
