/**
 * Transfers ownership of a node's directories to the PostgreSQL OS user. Root never follows a link that this user could
 * have created, and never changes the owner of a file that this user could have placed there.
 */
import {
  closeSync,
  constants,
  existsSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
} from "node:fs";
import { join } from "node:path";
import { hasCode } from "../../../platform/errors.js";
import { isProtectedFrom, type UnprivilegedUser } from "../../../platform/path_safety.js";
import type { OsUser } from "../../../platform/process/os_user.js";
import { asUser } from "../../../platform/process/switch_user.js";
import { ROOT_OWNED_FILE_PATTERN } from "../../state_files/migrate.js";
import { STATE_FILE_NAME } from "../../state_files/state_file.js";

export interface NodeDirectories {
  readonly dataDir: string;
  readonly cluster: string;
  readonly node: string;
  readonly user: OsUser;
}

/** Other users can traverse the directory but not list it. */
const TRAVERSE_ONLY_MODE = 0o711;
const HEAD_BYTES = 4096;
const { O_RDONLY, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK } = constants;

/**
 * Creates data_dir and its state directory, and makes the user their owner, including files left by an older sidecar
 * that ran as root. If this cannot be done safely, no ownership changes, and the sidecar later fails with a permission
 * error.
 */
export function prepareNodeDirectories(options: NodeDirectories): void {
  const { dataDir, user } = options;
  const state = join(dataDir, "state");
  const groups = asUser(user, () => {
    mkdirIfPermitted(state);
    return process.getgroups?.() ?? [];
  });
  const unprivileged: UnprivilegedUser = { uid: user.uid, groups: [user.gid, ...groups] };
  if (isProtectedFrom(state, unprivileged)) mkdirAsRoot(state);
  if (!existsSync(state)) return;
  const outer = openSync(dataDir, O_RDONLY | O_DIRECTORY);
  const inner = openSync(join(descriptorPath(outer, dataDir), "state"), O_RDONLY | O_DIRECTORY);
  try {
    const stateDir = descriptorPath(inner, state);
    const isTrusted = isProtectedFrom(state, unprivileged) || containsNodeState(inner, stateDir, options);
    if (isTrusted && isRootControlled(outer)) fchownSync(outer, user.uid, user.gid);
    // After a downgrade and another upgrade, the user's directory contains files owned by root.
    if (!isRootControlled(inner)) chownSidecarFiles(stateDir, user);
    else if (isTrusted) {
      chownRootEntries(stateDir, user);
      fchownSync(inner, user.uid, user.gid);
    }
  } finally {
    closeSync(outer);
    closeSync(inner);
  }
}

/**
 * Gives the user a directory inside one that only root can write to. Elsewhere, the user creates it if that is possible.
 * @throws if the file system refuses.
 */
export function prepareUserDirectory(path: string, user: OsUser): void {
  const groups = asUser(user, () => process.getgroups?.() ?? []);
  if (!isProtectedFrom(path, { uid: user.uid, groups: [user.gid, ...groups] })) return;
  if (!existsSync(path)) mkdirAsRoot(path);
  const fd = openSync(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  try {
    if (!isRootControlled(fd) || readdirSync(path).length > 0) return;
    fchownSync(fd, user.uid, user.gid);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

function mkdirIfPermitted(path: string): void {
  try {
    mkdirSync(path, { recursive: true, mode: TRAVERSE_ONLY_MODE });
  } catch (error) {
    // The caller retries as root and reports any error.
    if (!hasCode(error, "EACCES", "EPERM")) throw error;
  }
}

function mkdirAsRoot(path: string): void {
  const umaskBefore = process.umask(0o022);
  try {
    mkdirSync(path, { recursive: true, mode: 0o755 });
  } finally {
    process.umask(umaskBefore);
  }
}

/**
 * Returns a path to the open directory that is not affected by later changes to `path`. Without /proc, returns `path`.
 */
function descriptorPath(fd: number, path: string): string {
  const open = `/proc/self/fd/${fd}`;
  return existsSync(open) ? open : path;
}

/** Whether only root can write to this directory. */
function isRootControlled(fd: number): boolean {
  const { uid, mode } = fstatSync(fd);
  return uid === 0 && (mode & 0o022) === 0;
}

/**
 * Whether the directory is root's and contains this node's state file, which proves that the path was not redirected.
 */
function containsNodeState(fd: number, stateDir: string, { cluster, node }: NodeDirectories): boolean {
  if (!isRootControlled(fd)) return false;
  const identity = `{"cluster":${JSON.stringify(cluster)},"node":${JSON.stringify(node)},`;
  return withFile(join(stateDir, STATE_FILE_NAME), (_, head) => head.split("\n")[1]?.startsWith(identity)) === true;
}

/** For a directory that only root can write to: transfers the entries owned by root, without recursion. */
function chownRootEntries(stateDir: string, { uid, gid }: OsUser): void {
  for (const name of readdirSync(stateDir)) {
    const path = join(stateDir, name);
    const info = lstatSync(path, { throwIfNoEntry: false });
    if (info?.uid !== 0 || !(info.isFile() || info.isDirectory())) continue;
    const fd = openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
    try {
      fchownSync(fd, uid, gid);
    } finally {
      closeSync(fd);
    }
  }
}

/**
 * For a directory of the user, who could have moved any file into it: transfers only files that a sidecar wrote as
 * root.
 */
function chownSidecarFiles(stateDir: string, { uid, gid }: OsUser): void {
  for (const name of readdirSync(stateDir)) {
    withFile(join(stateDir, name), (fd, head) => {
      const { uid: owner, nlink } = fstatSync(fd);
      if (owner === 0 && nlink === 1 && ROOT_OWNED_FILE_PATTERN.test(head)) fchownSync(fd, uid, gid);
    });
  }
}

/** Calls `inspect` with the open file and its first bytes, if the path is a regular file and not a symbolic link. */
function withFile<T>(path: string, inspect: (fd: number, head: string) => T): T | null {
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() !== true) return null;
  const fd = openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    if (!fstatSync(fd).isFile()) return null;
    const head = Buffer.alloc(HEAD_BYTES);
    return inspect(fd, head.toString("utf8", 0, readSync(fd, head, 0, HEAD_BYTES, 0)));
  } finally {
    closeSync(fd);
  }
}
