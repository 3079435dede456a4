/** Checks whether an unprivileged user could redirect a path that root is about to use. */
import { lstatSync, readlinkSync, type Stats } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** An unprivileged user and all of its groups. */
export interface UnprivilegedUser {
  readonly uid: number;
  readonly groups: readonly number[];
}

const LINKS_MAX = 40;
const STICKY = 0o1000;

/**
 * Whether the user is unable to replace any directory or symbolic link in the path. A missing final part is safe if its
 * parent is.
 */
export function isProtectedFrom(path: string, user: UnprivilegedUser): boolean {
  const owns = (uid: number) => uid === user.uid;
  return (
    findModifiableComponent(path, { owns, mayWrite: (info) => mayWrite(info, user), includesOwnedFiles: true }) === null
  );
}

/** Returns the first path component at which a user other than root could redirect the path, or null. */
export function findUnsafeComponent(path: string): string | null {
  return findModifiableComponent(path, {
    owns: (uid) => uid !== 0,
    mayWrite: ({ mode }) => (mode & 0o022) !== 0,
    includesOwnedFiles: false,
  });
}

/** Returns the first path component that anyone but root and `trustedUid` could redirect or replace, or null. */
export function findUntrustedComponent(path: string, trustedUid: number): string | null {
  return findModifiableComponent(path, {
    owns: (uid) => uid !== 0 && uid !== trustedUid,
    mayWrite: ({ mode }) => (mode & 0o022) !== 0,
    includesOwnedFiles: true,
    trustedUid,
  });
}

interface UntrustedAccess {
  /** A user who is trusted like root. */
  readonly trustedUid?: number;
  readonly owns: (uid: number) => boolean;
  readonly mayWrite: (info: Stats) => boolean;
  /** Whether a final component that the untrusted user owns also counts as modifiable. */
  readonly includesOwnedFiles: boolean;
}

function findModifiableComponent(path: string, access: UntrustedAccess): string | null {
  const { owns, mayWrite, includesOwnedFiles, trustedUid } = access;
  const remaining = splitPath(resolve(path));
  let current = "/";
  for (let links = 0; links < LINKS_MAX;) {
    const directory = lstatSync(current);
    const shared = mayWrite(directory);
    if (owns(directory.uid) || (shared && (directory.mode & STICKY) === 0)) return current;
    const name = remaining.shift();
    if (name === undefined) return null;
    const next = name === ".." ? dirname(current) : join(current, name);
    const info = lstatSync(next, { throwIfNoEntry: false });
    if (info === undefined) return shared ? current : null;
    // In a shared directory such as /tmp, only entries owned by root cannot be replaced.
    if ((includesOwnedFiles && owns(info.uid)) || (shared && info.uid !== 0 && info.uid !== trustedUid)) return next;
    if (info.isSymbolicLink()) {
      const target = readlinkSync(next);
      remaining.unshift(...splitPath(target));
      if (target.startsWith("/")) current = "/";
      links++;
    } else if (info.isDirectory()) current = next;
    // In a shared directory, anyone could have created a hard link to one of root's files.
    else return remaining.length === 0 && (info.nlink === 1 || !shared) ? null : next;
  }
  return path;
}

function splitPath(path: string): string[] {
  return path.split("/").filter((part) => part !== "" && part !== ".");
}

function mayWrite({ mode, gid }: Stats, { groups }: UnprivilegedUser): boolean {
  return (mode & 0o002) !== 0 || ((mode & 0o020) !== 0 && groups.includes(gid));
}
