import { lstatSync, readlinkSync, type Stats } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** A user without rights, and every group that this user is in. */
export interface Unprivileged {
  readonly uid: number;
  readonly groups: readonly number[];
}

const LINKS_MAX = 40;
const STICKY = 0o1000;

/**
 * Whether this user has no say in where the path leads: can replace no directory and no link on the way. What is
 * missing at its end counts as out of reach if its directory is.
 */
export function isOutOfReach(path: string, user: Unprivileged): boolean {
  const owns = (uid: number) => uid === user.uid;
  return reachedAt(path, { owns, mayWrite: (info) => mayWrite(info, user), takesFiles: true }) === null;
}

/** The first place on the way at which anybody but root could make the path lead elsewhere; null: there is none. */
export function bentAt(path: string): string | null {
  return reachedAt(path, { owns: (uid) => uid !== 0, mayWrite: ({ mode }) => (mode & 0o022) !== 0, takesFiles: false });
}

interface Hands {
  readonly owns: (uid: number) => boolean;
  readonly mayWrite: (info: Stats) => boolean;
  /** Whether a file of theirs at the end of the path is in their reach as well. */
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
    // In a directory that many may write to, such as /tmp, only root's own entries are certain to stay.
    if ((takesFiles && owns(info.uid)) || (shared && info.uid !== 0)) return next;
    if (info.isSymbolicLink()) {
      const target = readlinkSync(next);
      ahead.unshift(...parts(target));
      if (target.startsWith("/")) at = "/";
      links++;
    } else if (info.isDirectory()) at = next;
    // There, a second name for a file of root's could have been made by anybody.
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
