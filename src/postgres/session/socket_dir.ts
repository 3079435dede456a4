/**
 * Manages the server's Unix socket directory: design/server.md#unix-socket
 *
 * It is in the state directory, out of reach of temporary file cleaners. If that path is too long for a socket address
 * or contains a comma, a symbolic link in the temporary directory points to it. PostgreSQL needs the link only at
 * startup.
 */

import { createHash } from "node:crypto";
import { closeSync, constants, existsSync, fstatSync, openSync, realpathSync, statSync } from "node:fs";
import { link, lstat, mkdir, readlink, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Failure } from "../../core/failure.js";
import { hasCode } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { directoryKey } from "../data_directory/other_postgres.js";

/** sun_path has 104 bytes on macOS and 108 on Linux, including the terminating NUL. */
const SOCKET_PATH_BYTES_MAX = 103;
const SOCKET_FILE_LONGEST = "/.s.PGSQL.65535.lock";
const SOCKET_DIR = "socket";
/** Holds the second link to the socket. Like the socket directory, it has mode 0700. */
const SPARE_LINK_DIR = "postgres";
/** Errors from file systems that do not support hard links to sockets. */
const HARD_LINKS_UNSUPPORTED = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

export interface SocketOwner {
  readonly stateDir: string;
  readonly user: OsUser;
  readonly port: number;
}

/**
 * Returns the socket directory for PostgreSQL and its clients: the real path, or the symbolic link if that path is
 * unusable.
 */
export function socketDirFor(stateDir: string): string {
  const realDir = realSocketDir(stateDir);
  // PostgreSQL and libpq treat a comma as a list separator.
  const hasNoComma = !realDir.includes(",");
  if (hasNoComma && Buffer.byteLength(realDir + SOCKET_FILE_LONGEST) <= SOCKET_PATH_BYTES_MAX) return realDir;
  const name = createHash("sha256").update(resolve(stateDir)).digest("hex").slice(0, 16);
  return join(tmpdir(), `quorate-${name}`);
}

function realSocketDir(stateDir: string): string {
  return join(resolve(stateDir), SOCKET_DIR);
}

export function socketFile(dir: string, port: number): string {
  return join(dir, `.s.PGSQL.${port}`);
}

/**
 * Creates the directory with mode 0700 for PostgreSQL's OS user, since anyone with access is trusted as a superuser.
 * Also creates the link if needed. A link owned by another user is refused, since anyone can write to the temporary
 * directory.
 */
export async function makeSocketDir(stateDir: string, user: OsUser): Promise<string> {
  const dir = realSocketDir(stateDir);
  await makePrivate(dir, user);
  const address = socketDirFor(stateDir);
  if (address !== dir) await makeLink(address, dir, user);
  return dir;
}

async function makePrivate(path: string, user: OsUser): Promise<void> {
  try {
    await mkdir(path, { mode: 0o700 });
    return await chownToUser(user, path);
  } catch (error) {
    if (!hasCode(error, "EEXIST"))
      throw new Failure("SOCKET_DIR_FAILED", `could not create socket directory ${path}`, {
        hint: "check the owner of its parent directory",
        cause: error,
      });
  }
  const info = await lstat(path);
  const isPrivate = info.isDirectory() && (info.mode & 0o077) === 0;
  if (isPrivate && info.uid === user.uid) return;
  if (!isPrivate || info.uid !== process.geteuid?.()) throw notPrivateError(path, user);
  // A sidecar running as root was killed before it changed the owner. No other user can have had access.
  await chownToUser(user, path);
}

async function makeLink(address: string, dir: string, user: OsUser): Promise<void> {
  if (await exists(address)) {
    const info = await lstat(address);
    if (info.uid !== user.uid && info.uid !== process.geteuid?.())
      throw new Failure(
        "socket_link_not_owned",
        `could not set up the PostgreSQL socket: ${address} is owned by another user, but must be a symbolic link ` +
          `to ${dir} owned by ${user.name}`,
        { hint: "remove it" },
      );
    if (info.isSymbolicLink() && (await readlink(address)) === dir) return;
    // An older sidecar kept the socket itself there. It is not in use, since PostgreSQL is about to be started.
    await rm(address, { recursive: true });
  }
  await symlink(dir, address);
}

/**
 * A running server never recreates its socket. The sidecar therefore connects through a second hard link, and restores
 * whichever of the two was removed.
 * @returns the directory to connect through, or null if both links are gone.
 */
export async function holdSocket({ stateDir, user, port }: SocketOwner): Promise<string | null> {
  const state = resolve(stateDir);
  const dir = realSocketDir(state);
  const [socket, spare] = [socketFile(dir, port), socketFile(join(state, SPARE_LINK_DIR), port)];
  const [socketExists, spareExists] = [await exists(socket), await exists(spare)];
  if (!socketExists && !spareExists) return null;
  await makePrivate(dir, user);
  let subdirectory = SPARE_LINK_DIR;
  try {
    if (!socketExists) await link(spare, socket);
    if (!spareExists) await link(socket, spare);
  } catch (error) {
    if (!hasCode(error, ...HARD_LINKS_UNSUPPORTED)) throw error;
    subdirectory = SOCKET_DIR;
  }
  return shortPath(state, subdirectory, SOCKET_PATH_BYTES_MAX - SOCKET_FILE_LONGEST.length) ?? socketDirFor(state);
}

/**
 * The directories that contain the socket unless it was removed, in a form that a child process can pass to libpq.
 * Changes nothing. @throws if the state directory must be opened for that, and is missing or inaccessible.
 */
export function socketDirsForClient(stateDir: string): readonly string[] {
  const state = resolve(stateDir);
  const bytesMax = state.includes(",") ? 0 : SOCKET_PATH_BYTES_MAX - SOCKET_FILE_LONGEST.length;
  return [SOCKET_DIR, SPARE_LINK_DIR].map((dir) => {
    const path = shortPath(state, dir, bytesMax) ?? socketDirFor(state);
    return path.startsWith(PROC_SELF_FD) ? path.replace(PROC_SELF_FD, realpathSync(PROC_SELF_FD)) : path;
  });
}

function notPrivateError(path: string, user: OsUser): Error {
  return new Failure(
    "socket_directory_not_private",
    `socket directory ${path} must be a directory owned by user ${user.name} with mode 0700`,
    { hint: "remove it" },
  );
}

/** Removes the socket files, directory and link after a clean shutdown. */
export async function removeSocketDir({ stateDir, port }: Pick<SocketOwner, "stateDir" | "port">): Promise<void> {
  await clearSockets(stateDir, port);
  for (const path of new Set([socketDirFor(stateDir), realSocketDir(stateDir)]))
    await rm(path, { recursive: true, force: true });
}

/** Removes a killed server's socket files. A stale lock file blocks the next start if its PID has been reused. */
export async function clearSockets(stateDir: string, port: number): Promise<void> {
  const socket = socketFile(realSocketDir(stateDir), port);
  for (const path of [socket, `${socket}.lock`, socketFile(join(resolve(stateDir), SPARE_LINK_DIR), port)])
    await rm(path, { force: true });
}

const PROC_SELF_FD = "/proc/self/fd";

/** File descriptors of the directories that this process keeps open, by path. */
const openDirectories = new Map<string, number>();

/**
 * Returns a path to a subdirectory within the length limit. If the real path is too long, it goes through
 * /proc/self/fd, which no other process can redirect.
 * @returns null if /proc is unavailable.
 */
function shortPath(directory: string, dir: string, bytesMax: number): string | null {
  const path = join(directory, dir);
  if (Buffer.byteLength(path) <= bytesMax) return path;
  if (!existsSync(PROC_SELF_FD)) return null;
  return join(PROC_SELF_FD, String(directoryFd(directory)), dir);
}

function directoryFd(directory: string): number {
  const before = openDirectories.get(directory);
  if (before !== undefined) {
    if (directoryKey(fstatSync(before)) === directoryKey(statSync(directory))) return before;
    closeSync(before);
  }
  const opened = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  openDirectories.set(directory, opened);
  return opened;
}
