/**
 * Where the socket of this node's Postgres is: docs/development/postgres.md#unix-socket
 *
 * It lies in the state directory, which no cleaner of temporary files touches. A path that is too long for the address of a
 * socket, or has a comma, is reached by a link in the temporary directory, which Postgres needs at its start alone.
 */
import { createHash } from "node:crypto";
import { closeSync, constants, existsSync, fstatSync, openSync, statSync } from "node:fs";
import { link, lstat, mkdir, readlink, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { CodedError, hasCode } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { giveTo, type OsUser } from "../../platform/os_user.js";
import { directoryKey } from "../data_directory/other_postgres.js";

/** sun_path has 104 bytes on macOS and 108 on Linux, the final NUL included. */
const SOCKET_PATH_BYTES_MAX = 103;
const SOCKET_FILE_LONGEST = "/.s.PGSQL.65535.lock";
const SOCKET_FOLDER = "socket";
/** The folder of the sidecar's own files for Postgres. It has mode 0700, as that of the socket. */
const SPARE_FOLDER = "postgres";
/** The file system has no hard links, or none to sockets. */
const NO_LINKS = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

export interface SocketOwner {
  readonly stateDir: string;
  readonly user: OsUser;
  readonly port: number;
}

/** What Postgres and its clients are told: the folder in the state directory, or a link to it if that path will not do. */
export function socketDirFor(stateDir: string): string {
  const inside = folderOf(stateDir);
  // Postgres and libpq take a list of folders, and a comma for the end of one.
  const isOne = !inside.includes(",");
  if (isOne && Buffer.byteLength(inside + SOCKET_FILE_LONGEST) <= SOCKET_PATH_BYTES_MAX) return inside;
  const name = createHash("sha256").update(resolve(stateDir)).digest("hex").slice(0, 16);
  return join(tmpdir(), `quorate-${name}`);
}

function folderOf(stateDir: string): string {
  return join(resolve(stateDir), SOCKET_FOLDER);
}

export function socketFile(folder: string, port: number): string {
  return join(folder, `.s.PGSQL.${port}`);
}

/**
 * Makes the folder with mode 0700 for Postgres' user: any user who can enter it is trusted as superuser. Makes the link to
 * it as well, and refuses one that another user made, since every user may create one in the temporary directory.
 */
export async function makeSocketDir(stateDir: string, user: OsUser): Promise<string> {
  const folder = folderOf(stateDir);
  await makePrivate(folder, user);
  const address = socketDirFor(stateDir);
  if (address !== folder) await makeLink(address, folder, user);
  return folder;
}

async function makePrivate(path: string, user: OsUser): Promise<void> {
  try {
    await mkdir(path, { mode: 0o700 });
    return await giveTo(user, path);
  } catch (error) {
    if (!hasCode(error, "EEXIST"))
      throw new Error(`cannot create the socket directory ${path}; check the owner of its parent`, { cause: error });
  }
  const info = await lstat(path);
  const closed = info.isDirectory() && (info.mode & 0o077) === 0;
  if (closed && info.uid === user.uid) return;
  if (!closed || info.uid !== process.geteuid?.()) throw notPrivate(path, user);
  // A sidecar that runs as root was killed before it changed the owner. No other user can have entered the directory.
  await giveTo(user, path);
}

async function makeLink(address: string, folder: string, user: OsUser): Promise<void> {
  if (await exists(address)) {
    const info = await lstat(address);
    if (info.uid !== user.uid && info.uid !== process.geteuid?.())
      throw new CodedError(
        "socket_link_not_owned",
        `${address} has to be a link of user ${user.name} to ${folder}; remove it`,
      );
    if (info.isSymbolicLink() && (await readlink(address)) === folder) return;
    // An older sidecar had the socket itself there. This one starts Postgres anew.
    await rm(address, { recursive: true });
  }
  await symlink(folder, address);
}

/**
 * A running Postgres never makes its socket again. So the sidecar gives it a second name, by which it connects, and puts
 * back the one that was removed.
 * @returns the folder by which this process connects; null: both names are gone, or an older sidecar chose another place.
 */
export async function holdSocket({ stateDir, user, port }: SocketOwner): Promise<string | null> {
  const state = resolve(stateDir);
  const folder = folderOf(state);
  const [socket, spare] = [socketFile(folder, port), socketFile(join(state, SPARE_FOLDER), port)];
  const [isThere, isSpared] = [await exists(socket), await exists(spare)];
  if (!isThere && !isSpared) return null;
  await makePrivate(folder, user);
  let by = SPARE_FOLDER;
  try {
    if (!isThere) await link(spare, socket);
    if (!isSpared) await link(socket, spare);
  } catch (error) {
    if (!hasCode(error, ...NO_LINKS)) throw error;
    by = SOCKET_FOLDER;
  }
  return shortPath(state, by, SOCKET_PATH_BYTES_MAX - SOCKET_FILE_LONGEST.length) ?? socketDirFor(state);
}

/**
 * Before a sidecar connects to a Postgres whose socket an older sidecar put into the temporary directory: another user
 * could have made this directory, once it was cleaned up, and answer in the place of Postgres.
 * @throws if the directory is not private to Postgres' user.
 */
export async function checkSocketDir(path: string, user: OsUser): Promise<void> {
  const info = await lstat(path);
  if (!info.isDirectory() || (info.mode & 0o077) !== 0 || info.uid !== user.uid) throw notPrivate(path, user);
}

function notPrivate(path: string, user: OsUser): Error {
  return new CodedError(
    "socket_directory_not_private",
    `the socket directory ${path} has to be a directory of user ${user.name} with mode 0700; remove it`,
  );
}

/** Removes all of it after a clean stop. */
export async function removeSocketDir({ stateDir, port }: Pick<SocketOwner, "stateDir" | "port">): Promise<void> {
  await clearSockets(stateDir, port);
  for (const path of new Set([socketDirFor(stateDir), folderOf(stateDir)]))
    await rm(path, { recursive: true, force: true });
}

/** Removes the files of a killed Postgres: a stale lock file that names a living process blocks the next start. */
export async function clearSockets(stateDir: string, port: number): Promise<void> {
  const socket = socketFile(folderOf(stateDir), port);
  for (const path of [socket, `${socket}.lock`, socketFile(join(resolve(stateDir), SPARE_FOLDER), port)])
    await rm(path, { force: true });
}

const OWN_FILES = "/proc/self/fd";

/** The directories that this process holds open, by their paths. */
const held = new Map<string, number>();

/**
 * A folder of a directory, by a path that is short enough. If its own one is too long, the way leads over the open
 * directory, which this process alone can take: no other program can put another folder there.
 * @returns null if this system has no such way.
 */
function shortPath(directory: string, folder: string, bytesMax: number): string | null {
  const path = join(directory, folder);
  if (Buffer.byteLength(path) <= bytesMax) return path;
  if (!existsSync(OWN_FILES)) return null;
  return join(OWN_FILES, String(hold(directory)), folder);
}

function hold(directory: string): number {
  const before = held.get(directory);
  if (before !== undefined) {
    if (directoryKey(fstatSync(before)) === directoryKey(statSync(directory))) return before;
    closeSync(before);
  }
  const opened = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  held.set(directory, opened);
  return opened;
}
