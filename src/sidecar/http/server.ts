/**
 * The HTTP server, which limits the resources that clients can use. Responses come from routes.ts. Slow and idle
 * clients are disconnected. At the connection limit, a new client replaces the least recently served one.
 */

import { createServer, type Server, type Socket } from "node:net";
import { withHint } from "../../core/failure.js";
import type { HttpResponse, Request } from "./connection.js";
import { Connection, type ConnectionLimits, createProtocolServer } from "./connection.js";
import { invalidLagWarning } from "./health.js";
import { acceptTls, answerProbeOnly, detectTls, type Https } from "./https.js";
import type { RequestScheduler } from "./scheduling.js";

export interface HttpServerOptions {
  readonly host: string;
  readonly port: number;
  /** An already listening server whose socket is taken over, for example one opened as root. */
  readonly open?: Server | null;
  /** The current settings, or null while HTTPS is disabled. */
  readonly https?: () => Https | null;
  readonly scheduler: RequestScheduler;
  readonly handleRequest: (request: Request) => Promise<HttpResponse>;
  readonly log: { readonly warn: (text: string) => void; readonly info: (text: string) => void };
  readonly limits?: Partial<HttpLimits>;
}

export interface HttpLimits extends ConnectionLimits {
  readonly connectionsMax: number;
  /** Delay before retrying if the port is in use. */
  readonly listenRetryMs: number;
}

/** About ten proxies and two Prometheus servers need a few dozen connections. */
export const HTTP_LIMITS: HttpLimits = {
  connectionsMax: 128,
  requestMs: 5000,
  responseMs: 10_000,
  requestsPerConnection: 100,
  listenRetryMs: 5000,
};

/** A load balancer repeats its check every few seconds. */
const WARNING_INTERVAL_MS = 3_600_000;

export class HttpServer {
  private readonly options: HttpServerOptions;
  private readonly limits: HttpLimits;
  private readonly server: Server;
  private readonly protocol = createProtocolServer();
  /** Least recently served first. A new client counts as just served. */
  private readonly clients = new Set<Socket>();
  /** Requests in progress, including those of disconnected clients. */
  private inFlight = 0;
  private retryTimer: NodeJS.Timeout | null = null;
  private closed = false;
  private warnedMs = Number.NEGATIVE_INFINITY;

  constructor(options: HttpServerOptions) {
    this.options = options;
    this.limits = { ...HTTP_LIMITS, ...options.limits };
    // A client may half-close the connection after its request and still wait for the response.
    this.server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.accept(socket));
    // For example, out of file descriptors. An unhandled error would terminate the sidecar, and PostgreSQL with it.
    this.server.on("error", (error) => {
      if (this.server.listening) options.log.warn(`could not accept HTTP connection: ${error.message}`);
    });
  }

  /** The listening socket, or null. */
  get socket(): Server | null {
    return this.server.listening ? this.server : null;
  }

  /** Null while not listening. */
  get port(): number | null {
    const address = this.server.address();
    return typeof address === "object" ? (address?.port ?? null) : null;
  }

  /**
   * Resolves after the first attempt even if the port is in use, which is no reason to stop a database. The failure is
   * logged and retried.
   */
  async start(): Promise<void> {
    if (this.closed) return;
    const { host, port, log } = this.options;
    const listenError = await this.listen();
    if (listenError === null) {
      if (this.retryTimer !== null) log.info(`listening for HTTP on ${host} port ${this.port}`);
      this.retryTimer = null;
      return;
    }
    if (this.retryTimer === null)
      log.warn(
        withHint(
          `could not listen for HTTP on ${host} port ${port}: ${listenError}; retrying every ` +
            `${this.limits.listenRetryMs / 1000} s. Health checks and metrics are unavailable until then`,
          "free the port or set http.port",
        ),
      );
    this.retryTimer = setTimeout(() => void this.start(), this.limits.listenRetryMs).unref();
  }

  /** Connected clients are still served. */
  stopListening(): void {
    this.closed = true;
    if (this.retryTimer !== null) clearTimeout(this.retryTimer);
    this.server.close();
  }

  async close(): Promise<void> {
    this.closed = true;
    if (this.retryTimer !== null) clearTimeout(this.retryTimer);
    await new Promise<void>((resolve) => {
      this.server.close(() => resolve());
      for (const socket of this.clients) socket.destroy();
    });
  }

  private listen(): Promise<string | null> {
    return new Promise((resolve) => {
      const onError = (error: Error) => {
        // A failed `listen` does not remove this listener, so retries would accumulate them.
        this.server.off("listening", listening);
        resolve(error.message);
      };
      this.server.once("error", onError);
      const listening = () => {
        this.server.off("error", onError);
        resolve(null);
      };
      const { host, port, open } = this.options;
      // Without a host, Node.js falls back to all IPv4 addresses if the kernel has no IPv6.
      if (open == null) this.server.listen(host === "::" ? { port } : { host, port }, listening);
      else this.server.listen(open, listening);
    });
  }

  private accept(socket: Socket): void {
    const { clients, limits } = this;
    if (this.inFlight >= 2 * limits.connectionsMax) {
      socket.destroy();
      return;
    }
    const [leastRecent] = clients;
    if (clients.size >= limits.connectionsMax && leastRecent !== undefined) {
      clients.delete(leastRecent);
      leastRecent.destroy();
    }
    clients.add(socket);
    socket.once("close", () => clients.delete(socket));
    const onResponseSent = () => {
      // Move the socket to the end of the set, unless it has been closed.
      if (clients.delete(socket)) clients.add(socket);
    };
    const answer = (request: Request) => this.handleRequest(request);
    const answerPlain = (request: Request) =>
      this.options.https?.()?.required ? answerProbeOnly(request, answer) : answer(request);
    const serve = (stream: Socket, answer: typeof answerPlain) =>
      this.protocol.emit("connection", new Connection({ socket: stream, limits, onResponseSent, answer }));
    const https = this.options.https?.() ?? null;
    if (https === null) serve(socket, answerPlain);
    else
      detectTls(socket, limits.requestMs, (isTls) => {
        if (!isTls) serve(socket, answerPlain);
        else if (https.certificate === null) socket.destroy();
        else serve(acceptTls(socket, https.certificate, this.options.scheduler), answer);
      });
  }

  private warnIfInvalid({ url }: Request): void {
    const warning = invalidLagWarning(url);
    if (warning === undefined || performance.now() - this.warnedMs < WARNING_INTERVAL_MS) return;
    this.warnedMs = performance.now();
    this.options.log.warn(warning);
  }

  private async handleRequest(request: Request): Promise<HttpResponse> {
    this.inFlight += 1;
    try {
      await this.options.scheduler.next();
      this.warnIfInvalid(request);
      return await this.options.handleRequest(request);
    } catch (error) {
      this.options.log.warn(`could not process HTTP request ${request.method} ${request.url}: ${String(error)}`);
      const body = "internal error; see the sidecar log\n";
      return { status: 500, type: "text/plain; charset=utf-8", body };
    } finally {
      this.inFlight -= 1;
    }
  }
}
