/**
 * Finds out whether a running program would start Postgres again as soon as it stops: pg_autoctl, runit, supervisord, a loop
 * in a script. Each of them is the parent of the postmaster. Only parents that are known to let it rest pass.
 */
import { readFileSync } from "node:fs";
import { HAS_PROC, type Process, processOf } from "../../platform/proc_table.js";

/** They run what a person types, and a unit of systemd has a check of its own. */
const LETS_IT_REST: ReadonlySet<string> = new Set(["systemd", "tmux: server", "screen"]);
/** They wait for one program and end with it: their own parent decides. */
const WAITS: ReadonlySet<string> = new Set(["sudo", "su", "runuser", "doas"]);
const SHELLS: ReadonlySet<string> = new Set(["sh", "bash", "dash", "zsh", "ksh", "fish"]);
const WITHOUT_SCRIPT = /^(-[il]+|--login)$/;

export interface Supervisor {
  readonly pid: number;
  /** As `ps` shows it. */
  readonly command: string;
}

/** Null: nothing that runs would start it again, as far as its parents tell. */
export function supervisorOf(postmaster: number, looks = 3): Supervisor | null {
  if (!HAS_PROC || wasStartedByPgCtl(postmaster)) return null;
  let child = processOf(postmaster);
  // The main process of a container ends it, and the container's manager starts both again.
  if (postmaster === 1) return { pid: 1, command: "the manager of its container" };
  for (let childPid = postmaster, pid = child?.parent ?? 0; pid !== 0; ) {
    const parent = processOf(pid);
    // It has just ended, or the host hides the processes of other users (`hidepid`).
    if (parent === null && looks > 1) return supervisorOf(postmaster, looks - 1);
    if (parent === null) return pid === 1 ? null : { pid, command: "a program that this host hides from the sidecar" };
    if (LETS_IT_REST.has(parent.name) || isPerson(parent) || wasInherited(childPid, child, parent)) return null;
    if (!WAITS.has(parent.name)) return { pid, command: parent.args.join(" ").trim() || parent.name };
    [childPid, child, pid] = [pid, parent, parent.parent];
  }
  // `docker exec` has started it: the parent is outside of the container.
  return null;
}

/**
 * A child is in the session of the program that made it, unless it has begun one of its own. In another session than its parent,
 * it was left by a program that has ended, such as the one by which Patroni starts Postgres.
 */
function wasInherited(pid: number, child: Process | null, parent: Process): boolean {
  return child !== null && child.session !== pid && child.session !== parent.session;
}

/** A shell that runs no script. */
function isPerson({ name, args }: Process): boolean {
  return SHELLS.has(name) && args.slice(1).every((arg) => WITHOUT_SCRIPT.test(arg));
}

/**
 * pg_ctl names its own parent to the postmaster, and ends. The present parent has only inherited it, as the first process of a
 * container does. Debian's pg_ctlcluster calls pg_ctl.
 */
function wasStartedByPgCtl(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/environ`, "latin1")
      .split("\0")
      .some((line) => line.startsWith("PG_GRANDPARENT_PID="));
  } catch {
    // The kernel shows it to the same user alone. Then the parents decide.
    return false;
  }
}
