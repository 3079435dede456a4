import { createServer, type Server } from "node:net";
import type { NodeConfig } from "../../../config/cluster_config.js";
import { Failure } from "../../../core/failure.js";
import { listenError, listenFirst, listenOn } from "../../../grpc/listening.js";

/** Listening servers by port. The component that serves a port takes over its socket. */
export type OpenPorts = ReadonlyMap<number, Server>;

/** Only root can listen on a lower port. */
export const FIRST_UNPRIVILEGED_PORT = 1024;

/** Opens the ports that the sidecar cannot open after dropping root privileges. */
export async function openPorts({ id, host, port, http }: NodeConfig, httpHost: string): Promise<OpenPorts> {
  const opened = new Map<number, Server>();
  if (port < FIRST_UNPRIVILEGED_PORT) {
    const server = await open(host, port).catch((error: unknown) => {
      throw new Failure("start_refused", listenError(error, host, port, id).message);
    });
    opened.set(port, server);
  }
  if (http.port !== null && http.port < FIRST_UNPRIVILEGED_PORT) {
    // The sidecar can run without its HTTP port, and logs the error when it tries again.
    const server = await open(httpHost, http.port).catch(() => null);
    if (server !== null) opened.set(http.port, server);
  }
  return opened;
}

/** Returns why the sidecar cannot listen on its newly configured port, or null if it can. */
export async function checkNewPort(current: NodeConfig, { id, host, port }: NodeConfig): Promise<string | null> {
  if (port === current.port) return null;
  try {
    const server = await open(host, port);
    await new Promise((done) => server.close(done));
    return null;
  } catch (error) {
    return listenError(error, host, port, id).message;
  }
}

async function open(host: string, port: number): Promise<Server> {
  const server = createServer((socket) => socket.destroy());
  await listenFirst({ host, port }, (address) => listenOn(server, address));
  return server;
}
