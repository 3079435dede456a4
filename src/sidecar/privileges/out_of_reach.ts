/** Checks whether an unprivileged user could redirect a path that root is about to use. */
import { lstatSync, readlinkSync, type Stats } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** An unprivileged user and all of its groups. */
export interface Unprivileged {
  readonly uid: number;
  readonly groups: readonly number[];
}

const LINKS_MAX = 40;
const STICKY = 0o1000;

/**
 * Whether the user is unable to replace any directory or symbolic link in the path. A missing final part is safe if its
 * parent is.
 */
export function isOutOfReach(path: string, user: Unprivileged): boolean {
  const owns = (uid: number) => uid === user.uid;
  return reachedAt(path, { owns, mayWrite: (info) => mayWrite(info, user), takesFiles: true }) === null;
}

/** Returns the first path component at which a user other than root could redirect the path, or null. */
export function bentAt(path: string): string | null {
  return reachedAt(path, { owns: (uid) => uid !== 0, mayWrite: ({ mode }) => (mode & 0o022) !== 0, takesFiles: false });
}

interface Hands {
  readonly owns: (uid: number) => boolean;
  readonly mayWrite: (info: Stats) => boolean;
  /** Whether a final component that the untrusted user owns also counts as modifiable. */
  readonly takesFiles: boolean;
}

function reachedAt(path: string, { owns, mayWrite, takesFiles }: Hands): string | null {
  const ahead = parts(resolve(path));
  let at = "/";
  for (let links = 0; links < LINKS_MAX; ) {
    const directory = lstatSync(at);
    const shared = mayWrite(directory);
    if (owns(directory.uid) || (shared && (directory.mode & STICKY) === 0)) return at;
    const name = ahead.shift();
    if (name === undefined) return null;
    const next = name === ".." ? dirname(at) : join(at, name);
    const info = lstatSync(next, { throwIfNoEntry: false });
    if (info === undefined) return shared ? at : null;
    // In a shared directory such as /tmp, only entries owned by root cannot be replaced.
    if ((takesFiles && owns(info.uid)) || (shared && info.uid !== 0)) return next;
    if (info.isSymbolicLink()) {
      const target = readlinkSync(next);
      ahead.unshift(...parts(target));
      if (target.startsWith("/")) at = "/";
      links++;
    } else if (info.isDirectory()) at = next;
    // In a shared directory, anyone could have created a hard link to one of root's files.
    else return ahead.length === 0 && (info.nlink === 1 || !shared) ? null : next;
  }
  return path;
}

function parts(path: string): string[] {
  return path.split("/").filter((part) => part !== "" && part !== ".");
}

function mayWrite({ mode, gid }: Stats, { groups }: Unprivileged): boolean {
  return (mode & 0o002) !== 0 || ((mode & 0o020) !== 0 && groups.includes(gid));
}
