/**
 * The child process that writes a clone to disk. Its synchronous writes must not block the sidecar's event loop.
 * Instructions arrive over the IPC pipe, so the password appears in neither the arguments nor the environment. The
 * child exits when the pipe closes, so a clone does not outlive its sidecar.
 */
import { logSignalAsJson } from "../../no_debugger.js";
import type { ChildMessage, StartBackup } from "./base_backup_protocol.js";

logSignalAsJson();
process.once("message", (message) => {
  void main(message as StartBackup);
});
process.once("disconnect", () => process.exit(1));

async function main(start: StartBackup): Promise<void> {
  const { copySource } = await import("./copy_source.js");
  becomeUser(start);
  const end = await copySource(start, (message) => void send(message));
  await send(end);
  process.exit(end.kind === "done" ? 0 : 1);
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

function send(message: ChildMessage): Promise<void> {
  return new Promise((done) => {
    if (process.send === undefined || !process.connected) done();
    else process.send(message, () => done());
  });
}
