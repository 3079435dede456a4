/** Finds out whether a process works in a directory, without waiting for a file system on the event loop. */

import { type BigIntStats, closeSync, fstat, open, openSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { promisify } from "node:util";
import { Failure } from "../../core/failure.js";
import { hasCode } from "../errors.js";
import { Mutex } from "../mutex.js";
import { withTimeout } from "../polling.js";

/** Opens a name without calling its file system. Node.js does not export this flag of Linux. */
const O_PATH = 0o10000000;
/** How long a directory may take to respond before its last known identity is used. */
const KNOWN_TIMEOUT_MS = 500;
/** For a directory that has never responded. */
const UNKNOWN_TIMEOUT_MS = 30_000;

/** What the kernel reports about an open directory from memory. */
interface Location {
  /** Without symbolic links. */
  readonly path: string;
  readonly mountId: string | undefined;
  /** Since Linux 5.14. It is not unique, and can differ from `stats.ino`. */
  readonly inode: string | undefined;
}

export interface Directory extends Location {
  readonly stats: BigIntStats;
  /** Of the mount, as `MAJOR:MINOR`. */
  readonly device: string | undefined;
  /** If false, the other fields are those of the last response, and the directory must not be accessed. */
  readonly responds: boolean;
}

/** By path. The mutex lets a hung disk occupy only one thread of the pool. */
const directories = new Map<string, { readonly lookups: Mutex; last: Directory | null }>();

/**
 * Returns null if the directory does not exist.
 * @throws if it is inaccessible, or if its disk hangs or has failed and its identity is not known from an earlier call.
 */
export async function lookUpDirectory(path: string): Promise<Directory | null> {
  const entry = directories.getOrInsertComputed(path, () => ({ lookups: new Mutex(), last: null }));
  const lastKnown = (error: unknown): Directory => {
    if (entry.last === null) throw error;
    return { ...entry.last, responds: false };
  };
  let hasExpired = false;
  const lookup = entry.lookups.run(async () => {
    if (!hasExpired) entry.last = await inspect(path);
    return entry.last;
  });
  try {
    return await withTimeout(lookup, entry.last === null ? UNKNOWN_TIMEOUT_MS : KNOWN_TIMEOUT_MS, () => {
      hasExpired = true;
      return lastKnown(silentDiskError(path));
    });
  } catch (error) {
    // XFS fails every `stat` with EIO once it has shut down.
    if (hasCode(error, "EIO")) return lastKnown(error);
    throw error;
  }
}

function silentDiskError(path: string): Error {
  return new Failure("disk_silent", `could not list the processes of ${path}: its disk does not respond`, {
    hint: "check dmesg for storage errors",
  });
}

async function inspect(path: string): Promise<Directory | null> {
  let fd: number;
  try {
    fd = await promisify(open)(path, O_PATH);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
  try {
    const stats = await promisify(fstat)(fd, { bigint: true });
    const location = locationOf(fd);
    return { ...location, stats, device: deviceOf("self", location), responds: true };
  } finally {
    closeSync(fd);
  }
}

function locationOf(fd: number): Location {
  const info = readDescriptorInfo(fd);
  const [mountId, inode] = [/^mnt_id:\s*(\d+)/m.exec(info)?.[1], /^ino:\s*(\d+)/m.exec(info)?.[1]];
  return { path: readlinkSync(`/proc/self/fd/${fd}`), mountId, inode };
}

/** Empty before Linux 5.14 for a process that has dropped root privileges: only root can then read the file. */
function readDescriptorInfo(fd: number): string {
  try {
    return readFileSync(`/proc/self/fdinfo/${fd}`, "latin1");
  } catch (error) {
    if (hasCode(error, "EACCES")) return "";
    throw error;
  }
}

/** Undefined if the mount is unknown or has been detached. */
function deviceOf(pid: number | "self", { mountId }: Location): string | undefined {
  return new RegExp(`^${mountId} \\d+ (\\S+)`, "m").exec(readFileSync(`/proc/${pid}/mountinfo`, "latin1"))?.[1];
}

/**
 * Calls a file system only if `directory` has just responded, and the process reaches the same inode number through
 * another path or mount, as from a container.
 * @throws the system error if the process cannot be inspected; `disk_silent` if only the hung disk could decide.
 */
export function worksIn(pid: number, directory: Directory): boolean {
  const link = `/proc/${pid}/cwd`;
  const fd = openSync(link, O_PATH);
  let cwd: Location;
  try {
    cwd = locationOf(fd);
  } finally {
    closeSync(fd);
  }
  const hasSamePath = cwd.path === directory.path;
  if (hasSamePath && cwd.mountId !== undefined && cwd.mountId === directory.mountId) return true;
  if (cwd.inode !== directory.inode) return false;
  const device = deviceOf(pid, cwd);
  if (device !== undefined && directory.device !== undefined && device !== directory.device) return false;
  if (directory.responds) {
    const { dev, ino } = statSync(link, { bigint: true });
    return dev === directory.stats.dev && ino === directory.stats.ino;
  }
  if (hasSamePath || cwd.inode === undefined) return hasSamePath;
  throw silentDiskError(directory.path);
}
