/** Accepts connections on the sidecar's HTTP socket, but only while the sidecar is silent. */

import { request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import type { AddressInfo, Server } from "node:net";
import { text } from "node:stream/consumers";
import { errorMessage } from "../../../platform/errors.js";
import { abortAfter, deadlineAfter, pollUntil } from "../../../platform/polling.js";
import type { HttpResponse, Request } from "../../../sidecar/http/connection.js";
import type { Https } from "../../../sidecar/http/https.js";
import { RequestScheduler } from "../../../sidecar/http/scheduling.js";
import { HttpServer } from "../../../sidecar/http/server.js";
import type { Log } from "./log.js";

/** A request that only the sidecar can answer waits this long for the end of a stall. */
const STALL_MS = 5_000;
const POLL_MS = 20;

/** A socket that Node.js has received without starting to listen on it. */
export type SocketHandle = Server;

export interface ResponderOptions {
  readonly https: () => Https | null;
  /** Null if only the sidecar can answer. */
  readonly answer: (request: Request) => HttpResponse | null;
  readonly unavailable: (request: Request) => HttpResponse;
  readonly hasSidecar: () => boolean;
  readonly log: Log;
}

export class Responder {
  private readonly scheduler = new RequestScheduler();
  private spare: SocketHandle | null = null;
  private server: HttpServer | null = null;

  constructor(private readonly options: ResponderOptions) {}

  get isAccepting(): boolean {
    return this.server !== null;
  }

  get hasSocket(): boolean {
    return this.server !== null || this.spare !== null;
  }

  /** Stops accepting. Node.js can do that only by closing the socket, so this needs another copy of it, or null. */
  replaceSocket(socket: SocketHandle | null): void {
    this.spare?.close();
    this.server?.stopListening();
    [this.spare, this.server] = [socket, null];
  }

  accept(): void {
    const { spare: open, scheduler } = this;
    const { https, log } = this.options;
    if (open === null) return;
    let address: AddressInfo | string | null = null;
    const server = new HttpServer({
      host: "",
      port: 0,
      open,
      https,
      scheduler,
      handleRequest: (request) => this.respond(request, address),
      log: { warn: (message) => log("warn", message), info: (message) => log("info", message) },
    });
    [this.spare, this.server] = [null, server];
    void server.start();
    address = server.socket?.address() ?? null;
  }

  private async respond(request: Request, address: AddressInfo | string | null): Promise<HttpResponse> {
    const { answer, unavailable, hasSidecar } = this.options;
    // A connection can be accepted before the next sidecar takes the port, and send its request afterwards.
    const response = this.isAccepting || !hasSidecar() ? answer(request) : null;
    if (response !== null) return response;
    await pollUntil(deadlineAfter(STALL_MS), POLL_MS, () => !this.isAccepting || !hasSidecar());
    if (this.isAccepting || !hasSidecar() || address === null || typeof address === "string")
      return unavailable(request);
    return this.forward(request, address).catch((error: unknown) => {
      this.options.log("warn", `could not pass an HTTP request on to the sidecar: ${errorMessage(error)}`);
      return unavailable(request);
    });
  }

  private forward({ method, url: path, accept, haproxyState }: Request, { address: host, port }: AddressInfo) {
    const headers = { accept, ...(haproxyState === undefined ? {} : { "x-haproxy-server-state": haproxyState }) };
    // This process holds the listening socket, so no other program can be at the address.
    const options = {
      // This socket also accepts IPv4, and a host with IPv6 disabled has no address ::1.
      host: host === "::" ? "127.0.0.1" : host,
      port,
      method,
      path,
      headers,
      agent: false,
      rejectUnauthorized: false,
      signal: abortAfter(STALL_MS),
    };
    const send = this.options.https()?.required === true ? requestHttps : requestHttp;
    return new Promise<HttpResponse>((resolve, reject) => {
      const outgoing = send(options, (incoming) => {
        const { "content-type": type = "", "content-length": _, connection: __, ...others } = incoming.headers;
        const kept = Object.fromEntries(Object.entries(others).map(([name, value]) => [name, String(value)]));
        text(incoming).then(
          (body) => resolve({ status: incoming.statusCode ?? 503, type, body, headers: kept }),
          reject,
        );
      });
      outgoing.on("error", reject).end();
    });
  }
}
