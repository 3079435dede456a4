import { createServer as createHttp2Server } from "node:http2";
import type { Socket } from "node:net";
import { createServer, type PeerCertificate, type Server, type TLSSocket } from "node:tls";
import { type ConnectionInjector, status } from "@grpc/grpc-js";
import { notOfCluster } from "../tls/identity.js";
import type { TlsSource } from "../tls/reloaded.js";
import { type ListenPlace, listenOn } from "./listening.js";
import { contextOptions, NO_TLS, verdictOn } from "./tls.js";

export interface TlsListenerOptions {
  readonly self: string;
  readonly cluster: string;
  readonly source: TlsSource;
  /** Takes the connections that are admitted. */
  readonly injector: ConnectionInjector;
  /** Called for each connection that is refused. */
  readonly refused: (address: string, reason: string) => void;
}

const HANDSHAKE_MS = 5_000;
/** Else strangers could take all descriptors of the sidecar. */
const UNPROVEN_MAX = 64;
/** How long a refused client may take to read the reason. */
const REFUSAL_MS = 1_000;

/**
 * Listens instead of the gRPC library, which tells neither the client nor the log why it refuses a connection. A client
 * without an accepted certificate gets one fixed answer: the reason.
 */
export class TlsListener {
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();
  /** Clients that have not shown an accepted certificate, by address and port, the oldest first. */
  private readonly unproven = new Map<string, Socket>();

  constructor(private readonly options: TlsListenerOptions) {
    const { source } = options;
    this.server = createServer({
      ...contextOptions(source.current()),
      requestCert: true,
      // `welcome` judges the certificate first: Node itself would cut the connection without a reason.
      rejectUnauthorized: false,
      ALPNProtocols: ["h2"],
      handshakeTimeout: HANDSHAKE_MS,
      noDelay: true,
    });
    source.changed(() => this.server.setSecureContext(contextOptions(source.current())));
    this.server.on("connection", (socket: Socket) => {
      const client = placeOf(socket);
      this.sockets.add(socket);
      this.unproven.set(client, socket);
      socket.on("close", () => {
        this.sockets.delete(socket);
        if (this.unproven.get(client) === socket) this.unproven.delete(client);
      });
      // A handshake takes some milliseconds, so it is not a node that has been here the longest.
      const [longest] = this.unproven.values();
      if (this.unproven.size > UNPROVEN_MAX) longest?.destroy();
    });
    this.server.on("secureConnection", (socket) => this.welcome(socket));
    this.server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => this.failed(error, socket));
  }

  /** Resolves with the port, which is the given one unless that is 0. */
  async listen(place: ListenPlace): Promise<number> {
    const port = await listenOn(this.server, place);
    // Too many open files, for instance: the next connection may work again.
    this.server.on("error", ({ message }) => this.options.refused("an unknown client", `no connection: ${message}`));
    return port;
  }

  /** Takes no more connections. The gRPC server ends those that were admitted. */
  close(): void {
    this.server.close();
  }

  /** Cuts all connections that are left, also those in the middle of a handshake. */
  cut(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  private welcome(socket: TLSSocket): void {
    // An error without a listener would end the process.
    socket.on("error", () => {});
    const reason = this.judge(socket);
    if (reason !== undefined) return this.refuse(socket, reason);
    this.unproven.delete(placeOf(socket));
    this.options.injector.injectConnection(socket);
  }

  private judge(socket: TLSSocket): string | undefined {
    // Null, against its type, if the connection has already ended.
    const shown: Partial<PeerCertificate> | null = socket.getPeerCertificate();
    const { subjectaltname, raw } = shown ?? {};
    if (raw === undefined) return "it shows no certificate; set `tls` in its configuration too";
    if (!socket.authorized) {
      const code = String(socket.authorizationError);
      return `its certificate ${verdictOn(code) ?? `is not accepted (${code})`}`;
    }
    const stranger = notOfCluster(subjectaltname, this.options.cluster);
    return stranger === undefined ? undefined : `its certificate ${stranger}`;
  }

  /** Answers every request with the reason, in headers alone, as gRPC does for a failed call. */
  private refuse(socket: TLSSocket, reason: string): void {
    this.options.refused(socket.remoteAddress ?? "an unknown address", reason);
    const cut = setTimeout(() => socket.destroy(), REFUSAL_MS).unref();
    socket.on("close", () => clearTimeout(cut));
    const answers = createHttp2Server();
    answers.on("sessionError", () => socket.destroy());
    answers.on("stream", (stream) => {
      stream.on("error", () => socket.destroy());
      stream.respond(
        {
          ":status": 200,
          "content-type": "application/grpc+proto",
          "grpc-status": String(status.UNAUTHENTICATED),
          "grpc-message": percentEncoded(`${this.options.self} refuses this end: ${reason}`),
        },
        { endStream: true },
      );
    });
    answers.emit("connection", socket);
  }

  private failed(error: NodeJS.ErrnoException, socket: TLSSocket): void {
    // A client that connects and leaves, as a port check does, was not refused.
    if (error.code === "ECONNRESET" || error.code === "EPIPE") return;
    const reason =
      error.code === "ERR_SSL_WRONG_VERSION_NUMBER" || error.code === "ERR_SSL_HTTP_REQUEST"
        ? NO_TLS
        : `the TLS handshake failed (${error.code ?? error.message})`;
    this.options.refused(socket.remoteAddress ?? "an unknown address", reason);
    socket.destroy();
  }
}

function placeOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`;
}

function percentEncoded(text: string): string {
  return text.replace(/[^\x20-\x24\x26-\x7e]/gu, (letter) => encodeURIComponent(letter));
}
