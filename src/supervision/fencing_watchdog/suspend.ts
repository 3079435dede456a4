/** Stops and continues the processes of a server, without any disk access: design/server.md#suspension */

import { deadlineAfter } from "../../platform/polling.js";
import { isRunning, isStopped, listChildren, type ProcessId, signal } from "../../platform/process/proc_table.js";

/** A postmaster that takes longer to stop is blocked in the kernel, and starts no process. */
const STOP_TIMEOUT_MS = 40;

/** @throws if processes may still be running, such as the orphans of a postmaster that has exited. */
export function suspendServer(postmaster: ProcessId | undefined): void {
  if (postmaster === undefined) throw new Error("the server's processes cannot be listed without /proc");
  const deadline = deadlineAfter(STOP_TIMEOUT_MS);
  signal(postmaster, "SIGSTOP");
  for (let isLast = false; !isLast;) {
    // A fork that is in progress completes before the postmaster stops.
    isLast = isStopped(postmaster) || deadline.hasPassed();
    for (const child of listChildren(postmaster.pid)) signal(child, "SIGSTOP");
  }
  if (!isRunning(postmaster)) throw new Error("the postmaster has exited");
}

export function resumeServer(postmaster: ProcessId | undefined): void {
  if (postmaster === undefined || !isRunning(postmaster)) return;
  for (const each of [...listChildren(postmaster.pid), postmaster]) signal(each, "SIGCONT");
}
