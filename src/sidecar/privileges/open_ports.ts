import { createServer, type Server } from "node:net";
import type { NodeConfig } from "../../config/cluster_config.js";
import { listenError, listenFirst, listenOn } from "../../transport/listening.js";
import { StartRefused } from "../state.js";

/** Listening servers, by port. Whoever serves the port takes the socket over. */
export type OpenPorts = ReadonlyMap<number, Server>;

/** Only root may open a lower port. */
export const UNPRIVILEGED = 1024;

/** Opens the ports of this node that its sidecar could not open later, as Postgres' user. */
export async function openPorts({ id, host, port, http }: NodeConfig, httpHost: string): Promise<OpenPorts> {
  const opened = new Map<number, Server>();
  if (port < UNPRIVILEGED) {
    const server = await open(host, port).catch((error: unknown) => {
      throw new StartRefused(listenError(error, host, port, id).message);
    });
    opened.set(port, server);
  }
  if (http.port !== null && http.port < UNPRIVILEGED) {
    // Without its HTTP port a sidecar serves all the same, and says why.
    const server = await open(httpHost, http.port).catch(() => null);
    if (server !== null) opened.set(http.port, server);
  }
  return opened;
}

/** Why the sidecar could not listen where its changed configuration says; null: it could. */
export async function portTrouble(now: NodeConfig, { id, host, port }: NodeConfig): Promise<string | null> {
  if (port === now.port) return null;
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
  await listenFirst({ host, port }, (place) => listenOn(server, place));
  return server;
}
