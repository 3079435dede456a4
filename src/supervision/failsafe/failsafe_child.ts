/** The entry point of the failsafe process. */

import "../../platform/process/no_debugger.js";

import { logSignalAsJson } from "../../platform/process/no_debugger.js";
import { identify } from "../../platform/process/proc_table.js";
import { setProcessName } from "../../platform/process/process_name.js";
import { lockProgramCode } from "../../platform/scheduling/memory_lock.js";
import { PROOF_FD, ProofFile } from "../../postgres/watchdog_files/proof_file.js";
import { SystemClock } from "../../sidecar/event_loop/clock.js";
import type { Instructions, Report } from "./instructions.js";
import { READY_NAME, STARTING_NAME } from "./names.js";
import { ServerConnection } from "./process/connection.js";
import { ExitWatch } from "./process/exit_watch.js";
import { Failsafe } from "./process/failsafe.js";
import { createLog } from "./process/log.js";
import type { SocketHandle } from "./process/responder.js";

logSignalAsJson();
setProcessName(STARTING_NAME);

/** Sending fails only once the sidecar has exited, which `disconnect` reports. */
function report(message: Report): void {
  if (process.connected) process.send?.(message, undefined, {}, () => undefined);
}

process.once("message", (first: Instructions) => {
  // For the time without a sidecar. This needs the unit's LimitMEMLOCK.
  if (first.node.memoryLock !== undefined) report({ memoryLockError: lockProgramCode(first.node.memoryLock) });
  const [clock, proofs, self] = [new SystemClock(), new ProofFile(PROOF_FD), identify(process.pid)];
  const nowMs = () => clock.nowMs();
  const log = createLog(first.node);
  let isReady = false;
  const failsafe = new Failsafe(first, {
    nowMs,
    log,
    report,
    connect: (server) => new ServerConnection(first.node, server, (text) => log("warn", text)),
    writeProof: (proof) => proofs.write(proof, self),
    watchAfterExit: (options) => new ExitWatch({ ...options, nowMs, log }),
    announceReady: () => {
      if (!isReady) setProcessName(READY_NAME);
      isReady = true;
    },
    exit: () => process.exit(0),
  });
  process.on("message", (changes: Partial<Instructions>, socket) =>
    failsafe.receive(changes, socket as SocketHandle | undefined),
  );
  // A process that starts after the exit of its sidecar receives the event before the messages.
  if (process.connected) process.once("disconnect", () => failsafe.sidecarExited());
  else setImmediate(() => failsafe.sidecarExited());
});
