/** How a process of root becomes an unprivileged user: for one look, or for good. */
import { userInfo } from "node:os";
import type { OsUser } from "./os_user.js";

type Who = Pick<OsUser, "name" | "uid" | "gid">;

/**
 * Calls `look` with the rights of this user, and then is root again. `look` must be synchronous, and no other work may
 * be under way: the rights belong to all threads of the process.
 */
export function asUser<T>({ name, uid, gid }: Who, look: () => T): T {
  const groups = process.getgroups?.() ?? [];
  const group = process.getegid?.() ?? 0;
  takeGroups(name, gid);
  process.setegid?.(gid);
  process.seteuid?.(uid);
  try {
    return look();
  } finally {
    process.seteuid?.(0);
    process.setegid?.(group);
    process.setgroups?.(groups);
  }
}

/** Becomes this user with all its groups, for good. @throws if this process could still become root. */
export function becomeForGood({ name, uid, gid }: Who): void {
  takeGroups(name, gid);
  process.setgid?.(gid);
  process.setuid?.(uid);
  if (process.getuid?.() !== uid || process.geteuid?.() !== uid || process.getegid?.() !== gid || canBeRoot())
    throw new Error(
      `this process became ${name}, and could still become root; take the capability CAP_SETUID from ${name}, or start it as ${name}`,
    );
  // The programs that Postgres runs, such as those of an archive, look for their files in the home of their user.
  const { homedir, username, shell } = userInfo();
  Object.assign(process.env, { HOME: homedir, USER: username, LOGNAME: username, SHELL: shell ?? "/bin/sh" });
}

/** Node has `initgroups`, and its types do not. */
function takeGroups(name: string, gid: number): void {
  (process as { initgroups?: (user: string, group: number) => void }).initgroups?.(name, gid);
}

function canBeRoot(): boolean {
  try {
    process.setuid?.(0);
    return true;
  } catch {
    return false;
  }
}
