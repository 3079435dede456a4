import type { ClientAccessOptions } from "./client_access.js";
import type { Instance } from "./instance.js";
import type { SafeStartOptions } from "./start_options.js";

/** Builds the options for opening or closing client access on a running server. */
export function clientAccessOptions(
  instance: Instance,
  start: SafeStartOptions,
): Omit<ClientAccessOptions, "deadlineMs"> {
  const { running, user } = instance;
  return {
    hbaFile: running.hbaFile,
    hba: { ...start.hba, hasPublicSocket: running.publicSockets.dirs.length > 0 },
    user,
    postmasterPid: running.pid,
    target: { host: running.socketDir, port: start.port },
  };
}
