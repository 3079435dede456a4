/** Switches a root process to an unprivileged user, temporarily or permanently. */

import { userInfo } from "node:os";
import { Failure } from "../../core/failure.js";
import type { OsUser } from "./os_user.js";

type UserIds = Pick<OsUser, "name" | "uid" | "gid">;

/**
 * Calls `action` with the privileges of this user, then switches back to root. `action` must be synchronous and no
 * other work may be in progress, because credentials apply to all threads of the process.
 */
export function asUser<T>({ name, uid, gid }: UserIds, action: () => T): T {
  const groups = process.getgroups?.() ?? [];
  const group = process.getegid?.() ?? 0;
  initGroups(name, gid);
  process.setegid?.(gid);
  process.seteuid?.(uid);
  try {
    return action();
  } finally {
    process.seteuid?.(0);
    process.setegid?.(group);
    process.setgroups?.(groups);
  }
}

/** Permanently switches to this user and its groups. @throws if the process could still regain root. */
export function switchUserPermanently({ name, uid, gid }: UserIds): void {
  initGroups(name, gid);
  process.setgid?.(gid);
  process.setuid?.(uid);
  if (process.getuid?.() !== uid || process.geteuid?.() !== uid || process.getegid?.() !== gid || canRegainRoot())
    throw new Failure(
      "SWITCH_USER_FAILED",
      `could not drop root privileges permanently: the process can still regain root after switching to user ${name}`,
      { hint: `remove the capability CAP_SETUID from ${name}, or start the process as ${name}` },
    );
  // Commands run by PostgreSQL, such as archive_command, look for their files in the user's home directory.
  const { homedir, username, shell } = userInfo();
  Object.assign(process.env, { HOME: homedir, USER: username, LOGNAME: username, SHELL: shell ?? "/bin/sh" });
}

/** Node.js has `initgroups`, but its type declarations omit it. */
function initGroups(name: string, gid: number): void {
  (process as { initgroups?: (user: string, group: number) => void }).initgroups?.(name, gid);
}

function canRegainRoot(): boolean {
  try {
    process.setuid?.(0);
    return true;
  } catch {
    return false;
  }
}
