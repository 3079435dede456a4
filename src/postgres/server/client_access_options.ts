import { addSidecarLines, type ClientAccessOptions } from "./client_access.js";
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

/** The server may still use an older sidecar's pg_hba.conf, which lists only the configured superuser. */
export async function allowSidecarRole({ running, user, session }: Instance): Promise<void> {
  // Those lines use `trust`, and no older sidecar can have started a server with a public socket.
  if (running.publicSockets.dirs.length > 0) return;
  if (await addSidecarLines(running.hbaFile, user)) await session.query("SELECT pg_reload_conf()");
}
