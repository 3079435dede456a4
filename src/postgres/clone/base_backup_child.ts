/**
 * The child process that writes a clone to disk. Its synchronous writes must not block the sidecar's event loop.
 * Instructions arrive over the IPC pipe, so the password appears in neither the arguments nor the environment. The
 * child ends when the pipe closes, so a clone does not outlive its sidecar.
 *
 * It always ends by a signal, because Node.js can deadlock while it exits: https://github.com/nodejs/node/issues/54918
 */

import { limitHeapGrowth } from "../../platform/process/heap_growth.js";
import { logSignalAsJson } from "../../platform/process/no_debugger.js";
import type { ChildMessage, StartBackup } from "./base_backup_protocol.js";

logSignalAsJson();
limitHeapGrowth();
process.once("message", (message) => {
  void main(message as StartBackup);
});
process.once("disconnect", () => process.kill(process.pid, "SIGKILL"));

async function main(start: StartBackup): Promise<void> {
  const { copySource } = await import("./copy_source.js");
  becomeUser(start);
  // The sidecar kills this process when it receives the result.
  send(await copySource(start, send));
}

/**
 * Drops privileges first, so that files have the right owner and a damaged archive can write only where that user can.
 */
function becomeUser({ identity }: StartBackup): void {
  process.umask(0o077);
  if (identity === null) return;
  process.setgroups?.([identity.gid]);
  process.setgid?.(identity.gid);
  process.setuid?.(identity.uid);
}

/** Fails only if the pipe has closed, which ends the process. */
function send(message: ChildMessage): void {
  process.send?.(message, () => undefined);
}
