/**
 * Lets a client that runs as root reach a socket in a directory of the PostgreSQL OS user, who could replace the socket
 * with a link to one that trusts root. The client connects to a socket that only root can reach, and each connection is
 * continued with the privileges of that user.
 */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { socketFile } from "../../../postgres/session/socket_dir.js";

export interface SocketRelay {
  /** The directory of the socket, with mode 0700. */
  readonly dir: string;
  close(): Promise<void>;
}

const PREFIX = "quorate-psql-";

/** @param connect opens a connection to the server. */
export async function startSocketRelay(port: number, connect: () => Socket): Promise<SocketRelay> {
  // /run is in memory, so it is usable when the disks are full.
  const dir = await mkdtemp(join("/run", PREFIX)).catch(() => mkdtemp(join(tmpdir(), PREFIX)));
  const sockets = new Set<Socket>();
  const forward = (from: Socket, to: Socket) => {
    sockets.add(from);
    // The other end reports a failure as a closed connection, after the server's last message.
    from.on("error", () => to.end()).on("close", () => sockets.delete(from));
    from.pipe(to);
  };
  const server = createServer((client) => {
    const upstream = connect();
    forward(client, upstream);
    forward(upstream, client);
  });
  const close = async () => {
    server.close();
    for (const socket of sockets) socket.destroy();
    await rm(dir, { recursive: true, force: true });
  };
  try {
    await once(server.listen(socketFile(dir, port)), "listening");
  } catch (error) {
    await close();
    throw error;
  }
  return { dir, close };
}
