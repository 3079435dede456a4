/**
 * The HTTP server limits what clients may cost; routes.ts makes the answers. It disconnects a client that is slow, silent or
 * idle for too long. A new client always gets in: when all connections are taken, the one that was answered the longest ago
 * is closed.
 */
import { createServer, type Server, type Socket } from "node:net";
import type { Answer, Request } from "./connection.js";
import { Connection, type ConnectionLimits, createProtocolServer } from "./connection.js";
import type { Turns } from "./scheduling.js";

export interface HttpServerOptions {
  readonly host: string;
  readonly port: number;
  /** A server that listens there already, and hands its socket over: root may have opened it. */
  readonly open?: Server | null;
  readonly turns: Turns;
  readonly answer: (request: Request) => Promise<Answer>;
  readonly log: { readonly warn: (text: string) => void; readonly info: (text: string) => void };
  readonly limits?: Partial<HttpLimits>;
}

export interface HttpLimits extends ConnectionLimits {
  readonly connectionsMax: number;
  /** Pause before another try if the port is taken, in ms. */
  readonly listenAgainMs: number;
}

/** Probes of some ten proxies and two Prometheus servers need a few dozen connections. */
export const HTTP_LIMITS: HttpLimits = {
  connectionsMax: 128,
  requestMs: 5000,
  answerMs: 10_000,
  requestsPerConnection: 100,
  listenAgainMs: 5000,
};

export class HttpServer {
  private readonly options: HttpServerOptions;
  private readonly limits: HttpLimits;
  private readonly server: Server;
  private readonly protocol = createProtocolServer();
  /** In the order of their last answers; a new client counts as answered. */
  private readonly clients = new Set<Socket>();
  /** Requests that are not answered yet, those of closed clients included. */
  private underWay = 0;
  private again: NodeJS.Timeout | null = null;
  private closed = false;

  constructor(options: HttpServerOptions) {
    this.options = options;
    this.limits = { ...HTTP_LIMITS, ...options.limits };
    // A client may end its side right after the request, and still wait for the answer.
    this.server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.accept(socket));
    // Such as no free file descriptors. Without this listener the error would end the sidecar, and with it Postgres.
    this.server.on("error", (error) => {
      if (this.server.listening) options.log.warn(`HTTP: a connection could not be taken: ${error.message}`);
    });
  }

  /** Null while it does not listen. */
  get port(): number | null {
    const address = this.server.address();
    return typeof address === "object" ? (address?.port ?? null) : null;
  }

  /**
   * Resolves after the first try, even if the port is taken: that is no reason to stop a database. It is logged, and tried
   * again.
   */
  async start(): Promise<void> {
    if (this.closed) return;
    const { host, port, log } = this.options;
    const fault = await this.listen();
    if (fault === null) {
      if (this.again !== null) log.info(`HTTP is served on ${host} port ${this.port} now`);
      this.again = null;
      return;
    }
    if (this.again === null)
      log.warn(
        `no HTTP on ${host} port ${port}: ${fault}; free the port or set http.port; the sidecar tries again every ${this.limits.listenAgainMs / 1000} s`,
      );
    this.again = setTimeout(() => void this.start(), this.limits.listenAgainMs).unref();
  }

  async close(): Promise<void> {
    this.closed = true;
    if (this.again !== null) clearTimeout(this.again);
    await new Promise<void>((resolve) => {
      this.server.close(() => resolve());
      for (const socket of this.clients) socket.destroy();
    });
  }

  private listen(): Promise<string | null> {
    return new Promise((resolve) => {
      const refused = (error: Error) => {
        // `listen` leaves it behind, and each later try adds another one.
        this.server.off("listening", listening);
        resolve(error.message);
      };
      this.server.once("error", refused);
      const listening = () => {
        this.server.off("error", refused);
        resolve(null);
      };
      const { host, port, open } = this.options;
      // Without a host Node takes all IPv4 addresses where the kernel has no IPv6.
      if (open == null) this.server.listen(host === "::" ? { port } : { host, port }, listening);
      else this.server.listen(open, listening);
    });
  }

  private accept(socket: Socket): void {
    const { clients, limits } = this;
    if (this.underWay >= 2 * limits.connectionsMax) {
      socket.destroy();
      return;
    }
    const [longestAgo] = clients;
    if (clients.size >= limits.connectionsMax && longestAgo !== undefined) {
      clients.delete(longestAgo);
      longestAgo.destroy();
    }
    clients.add(socket);
    socket.once("close", () => clients.delete(socket));
    const answered = () => {
      // Moves it to the end, unless it was closed meanwhile.
      if (clients.delete(socket)) clients.add(socket);
    };
    const connection = new Connection({ socket, limits, answered, answer: (request) => this.answer(request) });
    this.protocol.emit("connection", connection);
  }

  private async answer(request: Request): Promise<Answer> {
    this.underWay += 1;
    try {
      await this.options.turns.next();
      return await this.options.answer(request);
    } catch (error) {
      this.options.log.warn(`${request.method} ${request.url} could not be answered: ${String(error)}`);
      const body = "an error in Quorate; see the log of the sidecar\n";
      return { status: 500, type: "text/plain; charset=utf-8", body };
    } finally {
      this.underWay -= 1;
    }
  }
}
