import { createServer, type Server, type Socket } from "node:net";
import type { ConnectionInjector } from "@grpc/grpc-js";
import { Mutex } from "../platform/mutex.js";
import { type ListenAddress, listenOn } from "./listening.js";
import { checkPeerUser, GONE } from "./local_user.js";

/** Keeps clients from exhausting the sidecar's file descriptors. 64 nodes and a few CLI commands need fewer. */
const CONNECTIONS_MAX = 256;
const TRUSTED = "trusted";
/** What grpc-js reports as the address of a closed connection. */
const UNKNOWN = "unknown";

/**
 * Returns an error if the client is limited to queries, and may neither act as a node nor run administrative commands.
 * @param peer the client address reported by grpc-js, as set by `labelWithUserCheck`.
 */
export function checkPeerLabel(peer = UNKNOWN): string | undefined {
  if (peer === TRUSTED) return undefined;
  return peer === UNKNOWN ? GONE : peer;
}

/** Accepts connections without TLS on behalf of grpc-js, which cannot identify the user of a client process. */
export class PlainListener {
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();
  /** A flood of connections must not fill the thread pool. */
  private readonly userChecks = new Mutex();

  /**
   * @param injector receives the accepted connections.
   * @param local whether the port is reachable only over loopback, so that clients can be identified by user.
   */
  constructor(
    private readonly injector: ConnectionInjector,
    private readonly local: boolean,
  ) {
    this.server = createServer({ noDelay: true }, (socket) => this.accept(socket));
  }

  /** Resolves with the bound port, which differs from the requested one only if that is 0. */
  async listen(listenAddress: ListenAddress): Promise<number> {
    const port = await listenOn(this.server, listenAddress);
    // Accept errors such as EMFILE are transient.
    this.server.on("error", () => undefined);
    return port;
  }

  /** Stops accepting connections, and resolves when all have ended. The gRPC server closes the existing ones. */
  close(): Promise<void> {
    return new Promise((resolve) => this.server.close(() => resolve()));
  }

  destroyConnections(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  private accept(socket: Socket): void {
    // An unhandled error event would terminate the process.
    socket.on("error", () => undefined);
    this.sockets.add(socket);
    socket.on("close", () => this.sockets.delete(socket));
    if (this.sockets.size > CONNECTIONS_MAX) connectionToEvict(this.sockets)?.destroy();
    if (this.local) this.admitLocal(socket).catch((error: Error) => socket.destroy(error));
    else this.injector.injectConnection(socket);
  }

  /** The gRPC server receives no byte of a connection before its user is known. */
  private async admitLocal(socket: Socket): Promise<void> {
    await this.userChecks.run(() => labelWithUserCheck(socket));
    if (socket.destroyed || !this.server.listening) socket.destroy();
    else this.injector.injectConnection(socket);
  }
}

/** Selects the oldest connection of the client (on loopback, the user) that has the most connections. */
function connectionToEvict(sockets: Iterable<Socket>): Socket | undefined {
  const byClient = new Map<string | undefined, Socket[]>();
  for (const socket of sockets) {
    const group = byClient.get(socket.remoteAddress);
    if (group === undefined) byClient.set(socket.remoteAddress, [socket]);
    else group.push(socket);
  }
  return [...byClient.values()].reduce((largest, group) => (group.length > largest.length ? group : largest), [])[0];
}

/**
 * Replaces the socket's remote address with the result of the user check, because the address is all that grpc-js
 * exposes about a call's connection. The real address is not a safe key: a disconnected client has none, and a new
 * client can reuse it.
 */
async function labelWithUserCheck(socket: Socket): Promise<void> {
  const result = (await checkPeerUser(socket)) ?? TRUSTED;
  Object.defineProperties(socket, { remoteAddress: { value: result }, remotePort: { value: undefined } });
}
