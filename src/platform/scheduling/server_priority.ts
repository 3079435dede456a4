/**
 * Raises the priority of the server processes that commits and the lease depend on: design/detection.md#overload.
 * The sidecar loses that privilege with root, so a helper keeps it. `LimitNICE` would give it to all of PostgreSQL.
 */
import type { SpawnOptions } from "node:child_process";
import type { Socket } from "node:net";
import { childEnvironment } from "../process/child_environment.js";
import { namedBashScript } from "../process/process_name.js";
import { startChild } from "../process/start_child.js";
import { cpuProtection } from "./priority.js";

/** Ten times the share of an ordinary backend. */
const NICE = "-10";
/** Exits if `renice` cannot be run. */
const HELPER = namedBashScript(
  "quorate-renice",
  `while read -r pid; do renice ${NICE} -p "$pid"; (( $? < 126 )) || exit; done`,
);
const ONLY_SYS_NICE = ["--clear-groups", "--inh-caps=+sys_nice", "--ambient-caps=+sys_nice", "--no-new-privs"];

/** The helper's input, one process ID per line. The helper exits at its end. */
let requests: Socket | null = null;

/** Must be called as root. Without `setpriv` or the capability, `canRaiseServerProcesses` becomes false. */
export function startPriorityHelper({ uid, gid }: { readonly uid: number; readonly gid: number }): void {
  if (cpuProtection() !== "raised") return;
  // `setpriv` cannot set the `argv0` of its command.
  const renice = ["bash", "--norc", "-p", "-c", 'exec -a "$0" bash "$@"', HELPER.name, ...HELPER.args];
  const args = [`--reuid=${uid}`, `--regid=${gid}`, ...ONLY_SYS_NICE, ...renice];
  const options: SpawnOptions = {
    cwd: "/",
    env: { ...childEnvironment(process.env), ...HELPER.env },
    // `renice` prints each change, and fails for a process that has exited.
    stdio: ["pipe", "ignore", "ignore"],
  };
  const ended = () => {
    requests = null;
  };
  const helper = startChild("setpriv", args, options, ended);
  if (helper === null) return;
  requests = (helper.stdin as Socket).on("error", ended).unref();
  helper.on("exit", ended).unref();
}

export function canRaiseServerProcesses(): boolean {
  return requests !== null;
}

export function raiseServerProcess(pid: number): void {
  // To `renice`, 0 means its own process.
  if (pid > 0) requests?.write(`${pid}\n`);
}
