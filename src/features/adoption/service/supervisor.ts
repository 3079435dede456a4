/**
 * Detects a running process that would restart PostgreSQL as soon as it stops, such as pg_autoctl, runit, supervisord
 * or a loop in a script. Each of these is the postmaster's parent, so only parents that are known not to restart it are
 * accepted.
 */
import { readFile } from "node:fs/promises";
import { HAS_PROC, type Process, readProcess } from "../../../platform/process/proc_table.js";
import { readArguments } from "../../../platform/process/titles.js";

/** Terminal multiplexers only run what a user types. systemd units are checked separately. */
const NON_RESTARTING_PARENTS: ReadonlySet<string> = new Set(["systemd", "tmux: server", "screen"]);
/** These exit with their child, so their own parent is checked instead. */
const WRAPPER_COMMANDS: ReadonlySet<string> = new Set(["sudo", "su", "runuser", "doas"]);
const SHELLS: ReadonlySet<string> = new Set(["sh", "bash", "dash", "zsh", "ksh", "fish"]);
const INTERACTIVE_FLAG = /^(-[il]+|--login)$/;

export interface Supervisor {
  readonly pid: number;
  /** As shown by `ps`. */
  readonly command: string;
}

/** Returns null if none of the postmaster's ancestors would restart it. */
export async function findSupervisor(postmaster: number, attempts = 3): Promise<Supervisor | null> {
  if (!HAS_PROC || (await wasStartedByPgCtl(postmaster))) return null;
  let child = readProcess(postmaster);
  // When PID 1 exits, the container stops, and the container runtime restarts both.
  if (postmaster === 1) return { pid: 1, command: "the container runtime" };
  for (let childPid = postmaster, pid = child?.parent ?? 0; pid !== 0;) {
    const parent = readProcess(pid);
    // The parent has just exited, or the host hides other users' processes (`hidepid`).
    if (parent === null && attempts > 1) return findSupervisor(postmaster, attempts - 1);
    if (parent === null) return pid === 1 ? null : { pid, command: "a process that is not visible to the sidecar" };
    const args = (await readArguments(pid))?.filter((arg) => arg !== "") ?? [];
    if (
      NON_RESTARTING_PARENTS.has(parent.name) ||
      isInteractiveShell(parent, args) ||
      wasReparented(childPid, child, parent)
    )
      return null;
    if (!WRAPPER_COMMANDS.has(parent.name)) return { pid, command: args.join(" ").trim() || parent.name };
    [childPid, child, pid] = [pid, parent, parent.parent];
  }
  // Started by `docker exec`: the parent is outside the container.
  return null;
}

/**
 * A child stays in its creator's session unless it starts its own. A child in a different session than its parent was
 * therefore reparented after its creator exited, as with the helper process through which Patroni starts PostgreSQL.
 */
function wasReparented(pid: number, child: Process | null, parent: Process): boolean {
  return child !== null && child.session !== pid && child.session !== parent.session;
}

/** True for a shell that is not running a script. */
function isInteractiveShell({ name }: Process, args: readonly string[]): boolean {
  return SHELLS.has(name) && args.slice(1).every((arg) => INTERACTIVE_FLAG.test(arg));
}

/**
 * pg_ctl passes its own parent's PID to the postmaster and exits. The current parent, such as a container's init
 * process, has merely inherited the postmaster. Debian's pg_ctlcluster also uses pg_ctl.
 */
async function wasStartedByPgCtl(pid: number): Promise<boolean> {
  try {
    return (await readFile(`/proc/${pid}/environ`, "latin1"))
      .split("\0")
      .some((line) => line.startsWith("PG_GRANDPARENT_PID="));
  } catch {
    // Only the same user can read a process's environment. Fall back to checking the ancestors.
    return false;
  }
}
