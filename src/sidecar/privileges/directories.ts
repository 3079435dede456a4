/**
 * Gives the directories of a node to Postgres' user. Root follows no link that this user could have planted, and hands
 * over nothing that this user could have put there.
 */
import {
  closeSync,
  constants,
  existsSync,
  fchownSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
} from "node:fs";
import { join } from "node:path";
import { asUser } from "../../platform/become_user.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { STATE_FILE_NAME } from "../../store/state_file.js";
import { isOutOfReach, type Unprivileged } from "./out_of_reach.js";

export interface NodeDirectories {
  readonly dataDir: string;
  readonly cluster: string;
  readonly node: string;
  readonly user: OsUser;
}

/** Others may pass through, and may not look around. */
const PASSABLE = 0o711;
/** How the files begin that an earlier version wrote as root: the state, the lock, the passwords. */
const OWN_FILE = /^(QUORATE-STATE \d|\{"pid":\d+,"startTicks":|\{"(superuser|replication)Password":)/;
const HEAD_BYTES = 4096;
const { O_RDONLY, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK } = constants;

/**
 * Makes the data directory with the state directory in it, and gives both to the user. What root owned until now, since
 * an earlier version ran as root, is given as well. If root cannot do so safely, nothing is given: the sidecar then
 * finds, as this user, that it may not write there.
 */
export function giveDirectories(options: NodeDirectories): void {
  const { dataDir, user } = options;
  const state = join(dataDir, "state");
  const groups = asUser(user, () => {
    makeIfAllowed(state);
    return process.getgroups?.() ?? [];
  });
  const unprivileged: Unprivileged = { uid: user.uid, groups: [user.gid, ...groups] };
  if (isOutOfReach(state, unprivileged)) makeAsRoot(state);
  if (!existsSync(state)) return;
  const outer = openSync(dataDir, O_RDONLY | O_DIRECTORY);
  const inner = openSync(join(pathOf(outer, dataDir), "state"), O_RDONLY | O_DIRECTORY);
  try {
    const place = pathOf(inner, state);
    const sure = isOutOfReach(state, unprivileged) || isStateOf(inner, place, options);
    if (sure && isRoots(outer)) fchownSync(outer, user.uid, user.gid);
    // After a return to the earlier version and back, files of root lie in a directory of the user.
    if (!isRoots(inner)) giveOwnFiles(place, user);
    else if (sure) {
      giveEntries(place, user);
      fchownSync(inner, user.uid, user.gid);
    }
  } finally {
    closeSync(outer);
    closeSync(inner);
  }
}

function makeIfAllowed(path: string): void {
  try {
    mkdirSync(path, { recursive: true, mode: PASSABLE });
  } catch (error) {
    // Root tries next, and reports what is wrong.
    if (!hasCode(error, "EACCES", "EPERM")) throw error;
  }
}

function makeAsRoot(path: string): void {
  const umaskBefore = process.umask(0o022);
  try {
    mkdirSync(path, { recursive: true, mode: 0o755 });
  } finally {
    process.umask(umaskBefore);
  }
}

/** Leads to the directory that is open, whatever lies at its old path by now. Without /proc it is the old path. */
function pathOf(fd: number, path: string): string {
  const open = `/proc/self/fd/${fd}`;
  return existsSync(open) ? open : path;
}

/** Whether only root could write in this directory until now. */
function isRoots(fd: number): boolean {
  const { uid, mode } = fstatSync(fd);
  return uid === 0 && (mode & 0o022) === 0;
}

/** Whether root itself keeps the state of this very node there: proof enough that the path was not bent. */
function isStateOf(fd: number, place: string, { cluster, node }: NodeDirectories): boolean {
  if (!isRoots(fd)) return false;
  const identity = `{"cluster":${JSON.stringify(cluster)},"node":${JSON.stringify(node)},`;
  return withFile(join(place, STATE_FILE_NAME), (_, head) => head.split("\n")[1]?.startsWith(identity)) === true;
}

/** In a directory that only root could write: the files and directories that root owns there. Not what lies deeper. */
function giveEntries(place: string, { uid, gid }: OsUser): void {
  for (const name of readdirSync(place)) {
    const path = join(place, name);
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

/** In a directory of the user, who may have moved any file there: only what root wrote as a sidecar. */
function giveOwnFiles(place: string, { uid, gid }: OsUser): void {
  for (const name of readdirSync(place)) {
    withFile(join(place, name), (fd, head) => {
      const { uid: owner, nlink } = fstatSync(fd);
      if (owner === 0 && nlink === 1 && OWN_FILE.test(head)) fchownSync(fd, uid, gid);
    });
  }
}

/** Calls `look` with the open file and its beginning, if a regular file lies at this path, and no link. */
function withFile<T>(path: string, look: (fd: number, head: string) => T): T | null {
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() !== true) return null;
  const fd = openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    if (!fstatSync(fd).isFile()) return null;
    const head = Buffer.alloc(HEAD_BYTES);
    return look(fd, head.toString("utf8", 0, readSync(fd, head, 0, HEAD_BYTES, 0)));
  } finally {
    closeSync(fd);
  }
}
