import { createServer as createHttp2Server, type ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { createServer, type PeerCertificate, type Server, type TLSSocket } from "node:tls";
import { type ConnectionInjector, status } from "@grpc/grpc-js";
import type { TlsSource } from "../platform/tls/certificate_reloader.js";
import { describeClusterMismatch } from "../platform/tls/identity.js";
import { type ListenAddress, listenOn } from "./listening.js";
import { contextOptions, describeVerifyError, NO_TLS } from "./tls.js";

export interface TlsListenerOptions {
  readonly self: string;
  readonly cluster: string;
  readonly source: TlsSource;
  /** Receives the authenticated connections. */
  readonly injector: ConnectionInjector;
  /** Called for each rejected connection. */
  readonly refused: (address: string, reason: string) => void;
}

const HANDSHAKE_MS = 5_000;
/** Keeps unauthenticated clients from exhausting the sidecar's file descriptors. */
const UNAUTHENTICATED_MAX = 64;
/** Time allowed for a rejected client to read the reason. */
const REFUSAL_MS = 1_000;

/**
 * Accepts TLS connections on behalf of grpc-js, which reports the reason for a rejection neither to the client nor to
 * the log. A client without a valid certificate receives only that reason.
 */
export class TlsListener {
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();
  /** Clients that have not yet presented a valid certificate, keyed by address and port, oldest first. */
  private readonly unauthenticated = new Map<string, Socket>();

  constructor(private readonly options: TlsListenerOptions) {
    const { source } = options;
    this.server = createServer({
      ...contextOptions(source.current()),
      requestCert: true,
      // `accept` verifies the certificate instead, because Node.js would close the connection without a reason.
      rejectUnauthorized: false,
      ALPNProtocols: ["h2"],
      handshakeTimeout: HANDSHAKE_MS,
      noDelay: true,
    });
    source.changed(() => this.server.setSecureContext(contextOptions(source.current())));
    this.server.on("connection", (socket: Socket) => {
      const client = remoteEndpoint(socket);
      this.sockets.add(socket);
      this.unauthenticated.set(client, socket);
      socket.on("close", () => {
        this.sockets.delete(socket);
        if (this.unauthenticated.get(client) === socket) this.unauthenticated.delete(client);
      });
      // A node completes its handshake within milliseconds, so the oldest connection is unlikely to be one.
      const [oldest] = this.unauthenticated.values();
      if (this.unauthenticated.size > UNAUTHENTICATED_MAX) oldest?.destroy();
    });
    this.server.on("secureConnection", (socket) => this.accept(socket));
    this.server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => this.failed(error, socket));
  }

  /** Resolves with the bound port, which differs from the requested one only if that is 0. */
  async listen(listenAddress: ListenAddress): Promise<number> {
    const port = await listenOn(this.server, listenAddress);
    // Accept errors such as EMFILE are transient.
    this.server.on("error", ({ message }) =>
      this.options.refused("an unknown client", `could not accept the connection: ${message}`),
    );
    return port;
  }

  /** Stops accepting connections, and resolves when all have ended. The gRPC server closes the authenticated ones. */
  close(): Promise<void> {
    return new Promise((resolve) => this.server.close(() => resolve()));
  }

  /** Destroys all remaining connections, including those still in the handshake. */
  destroyConnections(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  private accept(socket: TLSSocket): void {
    // An unhandled error event would terminate the process.
    socket.on("error", () => {});
    const reason = this.verifyClient(socket);
    if (reason !== undefined) return this.refuse(socket, reason);
    this.unauthenticated.delete(remoteEndpoint(socket));
    this.options.injector.injectConnection(socket);
  }

  private verifyClient(socket: TLSSocket): string | undefined {
    // Despite its type, this is null if the connection has already closed.
    const certificate: Partial<PeerCertificate> | null = socket.getPeerCertificate();
    const { subjectaltname, raw } = certificate ?? {};
    if (raw === undefined) return "the client presented no certificate; set `tls` in its configuration too";
    if (!socket.authorized) {
      const code = String(socket.authorizationError);
      return `the client certificate ${describeVerifyError(code) ?? `was rejected (${code})`}`;
    }
    const mismatch = describeClusterMismatch(subjectaltname, this.options.cluster);
    return mismatch === undefined ? undefined : `the client certificate ${mismatch}`;
  }

  /** Responds to every request with the reason, as a gRPC trailers-only response. */
  private refuse(socket: TLSSocket, reason: string): void {
    this.options.refused(socket.remoteAddress ?? "an unknown address", reason);
    const destroyConnections = setTimeout(() => socket.destroy(), REFUSAL_MS).unref();
    socket.on("close", () => clearTimeout(destroyConnections));
    const responder = createHttp2Server();
    responder.on("sessionError", () => socket.destroy());
    responder.on("stream", (stream: ServerHttp2Stream) => {
      stream.on("error", () => socket.destroy());
      stream.respond(
        {
          ":status": 200,
          "content-type": "application/grpc+proto",
          "grpc-status": String(status.UNAUTHENTICATED),
          "grpc-message": percentEncoded(`${this.options.self} rejected the connection: ${reason}`),
        },
        { endStream: true },
      );
    });
    responder.emit("connection", socket);
  }

  private failed(error: NodeJS.ErrnoException, socket: TLSSocket): void {
    // A client that only connects and disconnects, such as a port check, has not been rejected.
    if (error.code === "ECONNRESET" || error.code === "EPIPE") return;
    const reason =
      error.code === "ERR_SSL_WRONG_VERSION_NUMBER" || error.code === "ERR_SSL_HTTP_REQUEST"
        ? NO_TLS
        : `TLS handshake failed (${error.code ?? error.message})`;
    this.options.refused(socket.remoteAddress ?? "an unknown address", reason);
    socket.destroy();
  }
}

function remoteEndpoint({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`;
}

function percentEncoded(text: string): string {
  return text.replace(/[^\x20-\x24\x26-\x7e]/gu, (char) => encodeURIComponent(char));
}
