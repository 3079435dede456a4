import type { Server, Socket } from "node:net";
import { connect, createServer } from "node:net";
import { HOST } from "./test_peers.js";

/** A TCP proxy that can drop all traffic while connections stay open, as in a network partition. */
export interface BlackHole {
  readonly port: number;
  /** Drops all traffic on existing and new connections. */
  dropTraffic(): void;
  /** Forwards new connections again. Existing ones stay dead. */
  heal(): void;
  /** Stops reading from the sockets, so that the target's writes back up. */
  stall(): void;
  resume(): void;
  connections(): number;
  close(): Promise<void>;
}

export async function blackHole(targetPort: number): Promise<BlackHole> {
  const sockets = new Set<Socket>();
  const forwarding = new Set<Socket>();
  let dropping = false;
  let accepted = 0;
  const track = (socket: Socket): void => {
    sockets.add(socket);
    forwarding.add(socket);
    socket.on("error", () => {});
    socket.on("close", () => sockets.delete(socket));
  };
  const server: Server = createServer((client) => {
    accepted += 1;
    track(client);
    if (dropping) {
      forwarding.delete(client);
      client.resume();
      return;
    }
    const upstream = connect(targetPort, HOST);
    track(upstream);
    const forward = (from: Socket, to: Socket): void => {
      from.on("data", (bytes) => {
        if (forwarding.has(from)) to.write(bytes);
      });
      from.on("close", () => {
        if (forwarding.has(from)) to.destroy();
      });
    };
    forward(client, upstream);
    forward(upstream, client);
  });
  await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
  const bound = server.address();
  if (bound === null || typeof bound === "string") throw new Error("could not determine the listening port");
  return {
    port: bound.port,
    dropTraffic() {
      dropping = true;
      forwarding.clear();
    },
    heal() {
      dropping = false;
    },
    stall() {
      for (const socket of sockets) socket.pause();
    },
    resume() {
      for (const socket of sockets) socket.resume();
    },
    connections: () => accepted,
    close() {
      for (const socket of sockets) socket.destroy();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}
