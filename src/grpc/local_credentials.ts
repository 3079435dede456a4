import type { Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { ChannelCredentials } from "@grpc/grpc-js";
import { checkPeerUser, GONE } from "./local_user.js";
import { UNTRUSTED_MARKER } from "./tls.js";

type Connector = ReturnType<ChannelCredentials["_createSecureConnector"]>;
type ConnectorArguments = Parameters<ChannelCredentials["_createSecureConnector"]>;

/** A running sidecar accepts a connection within about a millisecond. A frozen one may take minutes. */
const POLL_MS = { first: 1, last: 200 };
/** Matches the message of grpc-js for this case. */
const ENDED = "Failed to connect";

/**
 * Credentials for loopback without TLS, which send nothing until the owner of the process that accepted this specific
 * connection is verified. Another local user could listen on the port of a stopped sidecar and keep the accepted
 * connections after the sidecar restarts.
 */
export class LocalCredentials extends ChannelCredentials {
  private readonly plain = ChannelCredentials.createInsecure();

  /** @param sidecarUser a user to trust in addition to the current user and root. */
  constructor(private readonly sidecarUser?: number) {
    super();
  }

  override _isSecure(): boolean {
    return false;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(...args: ConnectorArguments): Connector {
    const connector = this.plain._createSecureConnector(...args);
    let waiting: Socket | null = null;
    return {
      ...connector,
      connect: async (socket) => {
        waiting = socket;
        const rejection = await checkUserOnceAccepted(socket, this.sidecarUser);
        waiting = null;
        if (rejection === GONE) throw new Error(ENDED);
        if (rejection !== undefined) throw new Error(`${UNTRUSTED_MARKER}${rejection}`);
        return connector.connect(socket);
      },
      destroy: () => waiting?.destroy(),
    };
  }
}

/** Polls, because until the server accepts the connection, /proc shows no process for it, just as for a closed one. */
async function checkUserOnceAccepted(socket: Socket, sidecarUser?: number): Promise<string | undefined> {
  // An unhandled error event would terminate the process.
  socket.on("error", () => undefined);
  for (let waitMs = POLL_MS.first; ; waitMs = Math.min(2 * waitMs, POLL_MS.last)) {
    // If data has arrived before the check, the connection has been accepted.
    const wasAccepted = socket.readableLength > 0;
    const rejection = await checkPeerUser(socket, sidecarUser);
    if (rejection !== GONE || socket.destroyed || wasAccepted) return rejection;
    await delay(waitMs, undefined, { ref: false });
  }
}
