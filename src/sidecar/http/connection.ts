/**
 * One HTTP client: a stream between its socket and node:http that limits how fast requests are parsed.
 *
 * Given a socket, node:http parses all pipelined requests of a 64 KiB read in one call, even if the first of them
 * closes the connection. A hundred clients can then block the event loop for longer than the leader's lease lasts. This
 * stream passes the input on in small slices, and only while no response is outstanding. The rest waits in the kernel.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate as nextIteration } from "node:timers/promises";

/** A request as the server passes it to the routes. */
export interface Request {
  readonly method: string;
  /** Path and query, as in the request line. */
  readonly url: string;
  /** The `Accept` header, if any. */
  readonly accept?: string;
  /** The header of HAProxy's `http-check send-state`, if any. */
  readonly haproxyState?: string | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly type: string;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface ConnectionLimits {
  /** Time allowed for the next complete request to arrive. */
  readonly requestMs: number;
  /** Time allowed for the client to read a complete response. */
  readonly responseMs: number;
  readonly requestsPerConnection: number;
}

export interface ConnectionOptions {
  readonly socket: Socket;
  readonly limits: ConnectionLimits;
  /** Never rejects. */
  readonly answer: (request: Request) => Promise<HttpResponse>;
  /** Called after each response has been sent. */
  readonly onResponseSent: () => void;
}

/** Limit for the request line and headers together. A health check needs about 200 bytes. */
const HEAD_BYTES_MAX = 8192;
/** How much further input is read and discarded after a request was rejected. */
const REFUSED_BYTES_MAX = 65_536;
/** Parsed per connection and event loop iteration: one typical request, or 15 of the shortest. */
const SLICE_BYTES = 256;
const ALLOWED_METHODS = "GET, HEAD, OPTIONS";
const REFUSALS = {
  400: "invalid HTTP/1.x request\n",
  405: "CONNECT is not supported: this endpoint is read-only\n",
  431: `request line and headers exceed ${HEAD_BYTES_MAX} bytes\n`,
} as const;

/** A node:http server that does not listen. It serves each `Connection` that is passed to its `connection` event. */
export function createProtocolServer(): Server {
  const connectionOf = (stream: Duplex) => stream as Connection;
  const respond = (request: IncomingMessage, response: ServerResponse) =>
    connectionOf(request.socket).respond(request, response);
  return (
    createServer({ maxHeaderSize: HEAD_BYTES_MAX, requireHostHeader: false }, respond)
      // Without these listeners node:http responds to an `Expect` header itself, outside the limits of the connection.
      .on("checkContinue", respond)
      .on("checkExpectation", respond)
      .on("connect", (_request, stream) => connectionOf(stream).refuse(405))
      .on("clientError", (error: NodeJS.ErrnoException, stream) =>
        connectionOf(stream).refuse(error.code === "HPE_HEADER_OVERFLOW" ? 431 : 400),
      )
  );
}

export class Connection extends Duplex {
  private readonly options: ConnectionOptions;
  private requestsLeft: number;
  /** Resolves when all requests parsed so far have been responded to. */
  private responses: Promise<void> = Promise.resolve();
  private refused = false;
  private deadlineTimer: NodeJS.Timeout | undefined;

  constructor(options: ConnectionOptions) {
    super();
    this.options = options;
    const { socket, limits } = options;
    this.requestsLeft = limits.requestsPerConnection;
    this.closeAfter(limits.requestMs);
    // A client may reset its connection at any time; Node destroys the socket then.
    socket.on("error", () => undefined);
    socket.once("close", () => this.destroy());
    this.forwardInput().catch(() => this.destroy());
  }

  /** A response is computed only after the previous one was sent, so that it cannot become stale in a queue. */
  respond(request: IncomingMessage, response: ServerResponse): void {
    if (request.httpVersionMajor !== 1) this.refuse(400);
    if (!this.refused) this.enqueue(() => this.sendResponse(request, response));
  }

  /** Rejects the request and closes the connection, because the start of the next request cannot be determined. */
  refuse(status: keyof typeof REFUSALS): void {
    if (this.refused) return;
    this.refused = true;
    const body = REFUSALS[status];
    const head = [
      `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
      "content-type: text/plain; charset=utf-8",
      `content-length: ${Buffer.byteLength(body)}`,
      "cache-control: no-store",
      `allow: ${ALLOWED_METHODS}`,
      "connection: close",
    ];
    this.enqueue(() => void this.options.socket.end(`${head.join("\r\n")}\r\n\r\n${body}`));
  }

  /** `forwardInput` controls the rate, so there is nothing to do on demand. */
  override _read(): void {}

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.options.socket.write(chunk, (error) => (error ? this.destroy() : done()));
  }

  override _final(done: () => void): void {
    this.options.socket.destroySoon();
    done();
  }

  override _destroy(_error: Error | null, done: () => void): void {
    clearTimeout(this.deadlineTimer);
    this.options.socket.destroy();
    done();
  }

  /** Replaces the previous deadline. Client activity does not extend it. */
  private closeAfter(ms: number): void {
    clearTimeout(this.deadlineTimer);
    if (!this.destroyed) this.deadlineTimer = setTimeout(() => this.destroy(), ms);
  }

  private enqueue(send: () => Promise<void> | void): void {
    this.responses = this.responses.then(() => (this.writable ? send() : undefined));
  }

  /** Rejects if the socket is reset or destroyed. */
  private async forwardInput(): Promise<void> {
    // Closing a socket with unread input makes the kernel reset the connection, and the client may lose the response.
    let discarded = 0;
    for await (const chunk of this.options.socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      let offset = 0;
      for (; offset < chunk.length && !this.refused; offset += SLICE_BYTES) {
        if (!this.writable) return;
        this.push(chunk.subarray(offset, offset + SLICE_BYTES));
        await nextIteration();
        await this.responses;
      }
      discarded += Math.max(0, chunk.length - offset);
      if (discarded > REFUSED_BYTES_MAX) return void this.destroy();
    }
    // node:http drops outstanding responses at the end of the input; there are none now.
    if (!this.refused) this.push(null);
  }

  private async sendResponse(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { limits, answer, onResponseSent } = this.options;
    const { method = "", url = "", headers } = request;
    clearTimeout(this.deadlineTimer);
    const result = await answer({
      method,
      url,
      accept: headers.accept ?? "",
      haproxyState: headers["x-haproxy-server-state"]?.toString(),
    });
    if (this.destroyed) return;
    this.requestsLeft -= 1;
    // No route reads a body, which may have any length: close the connection instead of reading it.
    const hasBody = headers["transfer-encoding"] !== undefined || (headers["content-length"] ?? "0") !== "0";
    const persistent = request.httpVersion === "1.1" && response.shouldKeepAlive;
    const last = !persistent || hasBody || this.requestsLeft <= 0 || result.status === 405;
    const body = method === "HEAD" || method === "OPTIONS" ? "" : result.body;
    response.setHeader("content-type", result.type);
    response.setHeader("content-length", Buffer.byteLength(body));
    response.setHeader("cache-control", "no-store");
    response.setHeader("connection", last ? "close" : "keep-alive");
    if (!last) response.setHeader("keep-alive", `timeout=${Math.floor(limits.requestMs / 1000)}`);
    if (result.status === 405) response.setHeader("allow", ALLOWED_METHODS);
    this.closeAfter(limits.responseMs);
    await new Promise((resolve) => response.once("close", resolve).writeHead(result.status, result.headers).end(body));
    this.closeAfter(limits.requestMs);
    onResponseSent();
  }
}
